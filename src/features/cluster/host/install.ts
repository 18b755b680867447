/** Executes the plan of `plenum server install`, and checks that the server responds with its certificate. */
import { existsSync } from 'node:fs'
import { CommandError } from '../../../base/findings/failure.ts'
import { waitUntil } from '../../../base/system/wait-until.ts'
import { readText } from '../../../core/cluster/folder.ts'
import { hostPathsOf } from '../../../core/cluster/host-paths.ts'
import { isSame, servedCertificate } from '../../../core/cluster/served-certificate.ts'
import { type Observer, warn } from '../../../core/runtime/observer.ts'
import { runSystem } from '../../../core/systemd/host.ts'
import { install } from '../../../core/systemd/installation.ts'
import { AUDIT_GROUP, UNSEAL_SHARES_FILE } from '../../../core/systemd/installed-server.ts'
import { type SealStatus, VaultError } from '../../../vault/index.ts'
import { withClient } from '../../../vault/with-client.ts'
import { type LocalNode, localSealStatus, openLocalNode, requireLocalNode } from './local-node.ts'
import type { ServerPlan } from './plan.ts'

const START_MS = 120_000
const UNSEAL_MS = 60_000

/** Returns the server's seal status. @throws {CommandError} after undoing the installation */
export async function installServer(plan: ServerPlan, observer: Observer, signal: AbortSignal): Promise<SealStatus> {
  const { local, seal } = await install(plan.installation, async () => {
    const started = requireLocalNode()
    const status = await awaitResponse(started, signal)
    await shareOldLogs(started)
    return { local: started, seal: status }
  })
  const served = await servedCertificate(plan.address, { ca: readText(local.folder.caFile) })
  if (!isSame(served, readText(local.settings.listener.certificate)))
    warn(
      observer,
      `the server runs, but ${plan.address} does not reach it from this host`,
      'check that the name resolves to this host, and that no firewall blocks the port',
    )
  return seal
}

async function awaitResponse(local: LocalNode, signal: AbortSignal): Promise<SealStatus> {
  const { unit, folder } = local
  const hasCrashed = async () =>
    (await runSystem('systemctl', 'show', '--value', '-p', 'SubState', unit)).trim() !== 'running'
  return withClient(openLocalNode(local), async (client) => {
    const read = () => localSealStatus(client, signal)
    const { seal } = await waitUntil(
      { waitMs: START_MS, signal },
      async () => ({ seal: await read(), isDead: await hasCrashed() }),
      (seen) => seen.isDead || !(seen.seal instanceof VaultError) || seen.seal.code === 'vault-tls',
    )
    if (seal instanceof VaultError)
      throw new CommandError('install-failed', `${unit} does not respond over TLS: ${seal.message}`, {
        hint: `see \`journalctl -u ${unit}\``,
      })
    if (!seal.initialized || (folder.seal.kind === 'shamir' && !existsSync(UNSEAL_SHARES_FILE))) return seal
    const later = await waitUntil(
      { waitMs: UNSEAL_MS, signal },
      read,
      (one) => !(one instanceof VaultError) && !one.sealed,
    )
    return later instanceof VaultError ? seal : later
  })
}

/** New logs inherit the folder's group. The server owns the folder, so links in it are not followed. */
async function shareOldLogs({ folder }: LocalNode): Promise<void> {
  const logs = [
    `${hostPathsOf(folder.server).logs}/`,
    '-maxdepth',
    '1',
    '-type',
    'f',
    '-name',
    '*.log*',
    '-user',
    folder.server,
  ]
  await runSystem('find', ...logs, '-exec', 'chgrp', '--no-dereference', AUDIT_GROUP, '{}', '+')
  await runSystem('systemctl', 'start', 'plenum-audit.service')
}
