/**
 * `plenum server`: runs the embedded server on loopback, without a hub. Like Vault, it starts sealed. With --dev it
 * starts unsealed, stores data only in memory, and prints its unseal key and root token.
 */
import { mkdirSync } from 'node:fs'
import { resolve } from 'node:path'
import { requireUnix } from '../../../base/system/platform.ts'
import { sensitive, type Sensitive } from '../../../base/sensitive/index.ts'
import { type EmbeddedServer, type LocalServer, type ServerOptions, startServer } from '../../../server/index.ts'
import { enableSecretsEngine, revokeSelf, staticToken, VaultClient } from '../../../vault/index.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { keepHeapModest } from '../../../terminal/heap.ts'
import { watchInterruption } from '../../../terminal/interrupt.ts'
import { writeTo } from '../../../terminal/io.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { userLockoutOf } from '../../../core/runtime/embedded/user-lockout.ts'
import type { ServerFlags } from './options.ts'
import { withClient } from '../../../vault/with-client.ts'

const DEFAULT_PORT = 8200

interface DevSecrets {
  /** Base64-encoded. */
  readonly unsealKey: string
  readonly rootToken: Sensitive<string>
}

export async function server(options: ServerFlags, screen: Screen): Promise<number> {
  keepHeapModest()
  const storage = storageOf(options)
  const auditFolders = options.auditFolder === undefined ? [] : [resolve(options.auditFolder)]
  for (const folder of auditFolders) mkdirSync(folder, { recursive: true, mode: 0o700 })
  let secrets: DevSecrets | undefined
  let running: EmbeddedServer | undefined
  const interruption = watchInterruption(process, () => running?.core.reopenAudit())
  try {
    running = await startServer({
      storage,
      port: options.port ?? DEFAULT_PORT,
      auditFolders,
      userLockout: userLockoutOf(options.processEnv),
      auditPlace: { stdout: (text) => writeTo(screen.io.stdout, text) },
      // Initialise a dev server before it accepts connections. The first client then finds the server ready, and no one
      // else can initialise it first.
      beforeListen: async (core, local) => {
        if (options.dev !== true) return
        const { keys, rootToken } = await core.initialize({ shares: 1, threshold: 1 })
        for (const share of keys) await core.unsealWithKey(share)
        secrets = {
          unsealKey: Buffer.concat(keys).toString('base64'),
          rootToken: await setUpDevServer(local, sensitive(rootToken), options.devRootTokenId),
        }
      },
      report: (event) => screen.tell({ kind: 'server', event }),
    })
    if (secrets === undefined) reportSealedServer(running, screen)
    else reportDevServer(running, secrets, screen)
    await interruption.arrived
    return 0
  } finally {
    await running?.close()
    interruption.release()
  }
}

function storageOf({ data, dev = false }: ServerFlags): ServerOptions['storage'] {
  if (dev === (data !== undefined))
    throw new CommandError(
      'server-storage',
      dev ? '--data cannot be used with --dev, which runs in memory' : 'no storage is specified for the server',
      { hint: 'pass either --data FOLDER, or --dev for a temporary in-memory server', status: 2 },
    )
  if (data === undefined) return { kind: 'memory' }
  requireUnix('a server with a store on disk')
  return { kind: 'lmdb', folder: resolve(data) }
}

function reportSealedServer({ address, core: { initialized } }: EmbeddedServer, screen: Screen): void {
  screen.print(`Api Address: ${address}`)
  screen.document({ address, initialized, sealed: true })
  const next = initialized
    ? 'unseal it with `vault operator unseal`'
    : 'initialise it with `vault operator init`, then unseal it'
  screen.say(`the server is sealed: export VAULT_ADDR=${address} and ${next}. Press Ctrl-C to stop it (data is kept).`)
}

/** Printing the secrets is the purpose of `--dev`. The labels are Vault's, which scripts look for. */
function reportDevServer({ address }: EmbeddedServer, { unsealKey, rootToken }: DevSecrets, screen: Screen): void {
  screen.print(`Api Address: ${address}\nUnseal Key: ${unsealKey}\nRoot Token: ${rootToken.reveal()}`)
  screen.document({ address, unsealKey, token: rootToken.reveal(), dev: true })
  screen.say('the server is unsealed, and runs in memory. Press Ctrl-C to stop it and discard all data.')
}

/** A placeholder address that is never connected to. Requests go directly to the in-process server. */
const IN_PROCESS = 'http://127.0.0.1'

/**
 * Sets up the server like `vault server -dev`: mounts KV version 2 at `secret/` and, if requested, creates a
 * root token with the given ID. Returns the root token.
 */
async function setUpDevServer(
  local: LocalServer,
  first: Sensitive<string>,
  wantedToken: string | undefined,
): Promise<Sensitive<string>> {
  return withClient(new VaultClient({ address: IN_PROCESS, local, tokens: staticToken(first) }), async (client) => {
    await enableSecretsEngine(client, 'secret', { type: 'kv', options: { version: '2' } })
    if (wantedToken === undefined) return first
    const token = sensitive(wantedToken)
    const body = token.map((id) => ({ id, policies: ['root'], no_parent: true }))
    await client.request('POST', 'auth/token/create', { body })
    await revokeSelf(client)
    return token
  })
}
