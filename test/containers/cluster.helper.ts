/** Follows docs/operate/cluster.md with short lifetimes, on the server that `PLENUM_TEST_CLUSTER` names. */
import { expect } from 'vitest'
import { type Block, blocksIn, follow, pagePart } from './guide.helper.ts'
import type { Host } from './hosts.helper.ts'
import { firstLogin } from './production.helper.ts'

const SERVER = process.env['PLENUM_TEST_CLUSTER'] === 'openbao' ? 'openbao' : 'vault'
export const LIFETIME = '3m'

/** Applies the guide's section on HashiCorp Vault. */
export function forServer({ language, text }: Block): Block {
  if (SERVER === 'openbao') return { language, text }
  const changed = text.replace('--server openbao', '--server vault').replaceAll(/bao-(?=\d)/g, 'vault-')
  return { language, text: changed.replaceAll('monitor invite', '$& --auto-unseal --identity ~/plenum.key') }
}

export const PAGE = 'operate/cluster.md'
export const GUIDE = blocksIn(pagePart(PAGE, { to: '## Maintain the cluster' })).map(forServer)
export const withLifetimes = (command: string): string =>
  command
    .replace('cluster config', `$& --certificate-lifetime ${LIFETIME}`)
    .replace(/\w+ invite/, `$& --lifetime ${LIFETIME}`)

export const NODE_HOSTS = Object.fromEntries(
  [1, 2, 3].map((n) => [`${SERVER === 'vault' ? 'vault' : 'bao'}-${n}`, [SERVER, 'backups'] as const]),
)

/** The host `vault` is the load balancer. */
export const CLUSTER_HOSTS = {
  laptop: ['operator'],
  vault: ['haproxy'],
  airflow: ['airflow'],
  db: ['postgres'],
  ...NODE_HOSTS,
} as const

/** `settings` are added to plenum.yaml. */
export async function installCluster(laptop: Host, settings: unknown): Promise<void> {
  const transcript = await follow(laptop, GUIDE, { command: withLifetimes, settings, answer: firstLogin })
  expect(transcript).not.toMatch(/canary|plenum-invitation-/)
}
