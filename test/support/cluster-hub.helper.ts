/** A hub on new cluster nodes, with three key holders: `a` and `b` use age, and `c` uses PGP. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { generateKey } from 'openpgp'
import { vi } from 'vitest'
import type { ConfigOptions } from '../../src/features/cluster/configure.ts'
import { environmentText } from '../../src/core/cluster/folder.ts'
import { endpointOf, openClient } from '../../src/core/runtime/endpoint.ts'
import { describeFailure } from '../../src/base/findings/failure.ts'
import { silent } from '../../src/core/runtime/observer.ts'
import { type OpenHub, openHub } from '../../src/core/runtime/open-hub.ts'
import type { Identities } from '../../src/base/encryption/index.ts'
import { sensitive } from '../../src/base/sensitive/index.ts'
import type { HardenOptions } from '../../src/features/cluster/keys/harden.ts'
import type { InitOptions } from '../../src/features/cluster/keys/init.ts'
import type { ShareOptions } from '../../src/features/cluster/keys/unseal.ts'
import type { TokenProvider, VaultClient } from '../../src/vault/index.ts'
import { agreeing } from './people.helper.ts'
import { runPlenum } from './plenum.helper.ts'
import { type Nodes, startNodes } from './nodes.helper.ts'
import { tokensFor } from '../../src/core/runtime/connect.ts'
import { withClient } from '../../src/vault/with-client.ts'

export const PASSWORD = 'canary-password-of-admin'

export interface KeyedCluster {
  readonly hub: OpenHub
  readonly nodes: Nodes
  at(path: string): string
  identities(...holders: string[]): Identities
  /** Returns options that work for every operation. */
  how(): InitOptions & HardenOptions & ShareOptions & { readonly identities: Identities }
  ask<T>(work: (client: VaultClient) => Promise<T>, tokens?: TokenProvider): Promise<T>
  /** Runs `plenum cluster WORDS`. */
  run(words: string, input?: string): Promise<{ status: number | null; stdout: string; stderr: string }>
  /** Restarts a node, optionally changing one of its files first. */
  restart(name: string, change?: (old: string) => string, file?: string): Promise<void>
  /** Returns whether any file or command output contains `secret`. */
  hasLeaked(secret: string): boolean
  stop(): Promise<void>
}

export async function keyedCluster(count: 1 | 3, options: Partial<ConfigOptions> = {}): Promise<KeyedCluster> {
  const home = mkdtempSync(join(tmpdir(), 'plenum-keys-'))
  const at = (...names: string[]): string => join(home, ...names)
  vi.stubEnv('HOME', home)
  vi.stubEnv('XDG_CONFIG_HOME', at('config'))
  for (const name of ['VAULT_TOKEN', 'VAULT_ADDR']) vi.stubEnv(name, undefined)
  const where = { hub: home, environment: 'prod' }
  const text =
    'version: 1\nhub: keys\nairflow: { version: "3.3", provider: "4.8" }\nprojects:\n  shop:\n    variables:\n      shop_key: { env: SHOP_KEY }\n'
  writeFileSync(at('plenum.yaml'), text)
  const nodes = await startNodes(count, { ...options, hub: home })
  writeFileSync(at('plenum.yaml'), `${text}${environmentText(nodes.folder, where)}\n`)
  for (const name of ['a', 'b']) {
    const identity = await generateX25519Identity()
    writeFileSync(at(`${name}.key`), identity)
    writeFileSync(at(`${name}.pub`), await identityToRecipient(identity))
  }
  const pgp = await generateKey({ userIDs: [{ name: 'safe' }] })
  writeFileSync(at('c.key'), pgp.privateKey)
  writeFileSync(at('c.pub'), pgp.publicKey)
  const hub = openHub(where, silent, 'unchecked')
  const identities = (...names: string[]) => ({ files: names.map((name) => at(`${name}.key`)) })
  const printed: string[] = []
  return {
    at,
    hub,
    nodes,
    identities,
    how: () => ({
      ...agreeing(),
      holders: ['a', 'b', 'c'].map((name) => at(`${name}.pub`)),
      handOut: () => undefined,
      identities: identities('a'),
      shares: identities('b', 'c'),
      admin: 'admin',
      password: () => Promise.resolve(sensitive(PASSWORD)),
    }),
    async ask<T>(work: (client: VaultClient) => Promise<T>, tokens?: TokenProvider): Promise<T> {
      const endpoint = await endpointOf(hub)
      return withClient(openClient(endpoint, tokens ?? tokensFor(hub, { as: 'operator', endpoint })), work)
    },
    async run(words: string, input = '') {
      const ran = await runPlenum(
        [...(words.startsWith('login') ? [] : ['cluster']), ...words.split(' '), '-e', 'prod'],
        {
          cwd: home,
          env: process.env,
          input,
        },
      )
      printed.push(ran.stdout, ran.stderr)
      return ran
    },
    async restart(name: string, change = (old: string) => old, file = 'server.hcl'): Promise<void> {
      const path = join(nodes.folder.path, name, file)
      await nodes.kill(name)
      writeFileSync(path, change(readFileSync(path, 'utf8')))
      await nodes.start(name)
    },
    hasLeaked(secret: string): boolean {
      const files = readdirSync(home, { recursive: true, withFileTypes: true }).filter((one) => one.isFile())
      return (
        printed.join().includes(secret) ||
        files.some((one) => readFileSync(join(one.parentPath, one.name)).includes(secret))
      )
    },
    async stop(): Promise<void> {
      await nodes.stop()
      vi.unstubAllEnvs()
      rmSync(home, { recursive: true, force: true })
    },
  }
}

/** Returns a `code: message` line for each problem that `work` fails with, or `none` if it succeeds. */
export function failureOf(work: Promise<unknown>): Promise<string> {
  return work.then(
    () => 'none',
    (error: unknown) =>
      describeFailure(error)
        .problems.map(({ code, message }) => `${code}: ${message}`)
        .join('\n'),
  )
}
