/** Runs a function that needs the hub's Vault. A Vault on this machine is held for the duration of the call. */
import type { VaultClient } from '../../vault/index.ts'
import type { OpenHub } from './open-hub.ts'
import { type Endpoint, endpointOf } from './endpoint.ts'
import { checkNamespace } from './ignored-namespace.ts'
import { connect, type Job, usesMachineLogin, usesOwnRole } from './connect.ts'
import { localVaultOf } from './local-vault.ts'
import type { HoldOptions } from './local-vault-type.ts'
import { hasWritten, noteWritten } from './written.ts'
import { withClient } from '../../vault/with-client.ts'
import { checkEnvironment, type Connected, type Intent } from './check-environment.ts'
import { refreshEnvFiles } from './refresh-env.ts'
import { inEnvironment } from '../../base/system/selection.ts'

export interface VaultWork<T> extends HoldOptions {
  /** A running Vault that the caller has already located. */
  readonly endpoint?: Endpoint | undefined
  /** Runs before `work`, if this command started the embedded server or writes with the service's machine login. */
  readonly prepare?: ((client: VaultClient) => Promise<void>) | undefined
  /** The role to log in as if the server is already running. Default: the operator. */
  readonly as?: Job | undefined
  /** Replaces `connect` as the way to create a client when the server is already running. */
  readonly enter?: ((endpoint: Endpoint) => VaultClient | undefined) | undefined
  /** The environment to read the `VAULT_*` variables from. Default: the hub's environment variables. */
  readonly env?: NodeJS.ProcessEnv
  readonly work: (endpoint: Endpoint, client: VaultClient) => Promise<T>
}

export function withVault<T>(options: VaultWork<T>): Promise<T> {
  return inEnvironment(options.hub.environment, () => openSession(options))
}

async function openSession<T>(options: VaultWork<T>): Promise<T> {
  const { hub, env, as, intent, prepare, readOnly = false } = options
  // Never start a server for a visitor, because `work` would run with a root token instead of the visitor's.
  if (hub.visitor !== undefined || options.endpoint !== undefined) return onRunning(options)
  const local = localVaultOf(hub, env)
  if (local === undefined) return onRunning(options)
  return local.hold(options, async (endpoint, root) => {
    if (root !== undefined) {
      await prepare?.(root)
      return doWork(options, endpoint, root)
    }
    const work: VaultWork<T>['work'] = async (_, client) => {
      const writes = !readOnly && intent !== 'read'
      if (writes && as === undefined && usesMachineLogin(hub, endpoint, env)) await prepare?.(client)
      return options.work(endpoint, client)
    }
    return onRunning({ ...options, endpoint, work })
  })
}

export function usesEmbedded(hub: OpenHub): boolean {
  return localVaultOf(hub)?.kind === 'embedded'
}

export function usesService(hub: OpenHub): boolean {
  return localVaultOf(hub)?.kind === 'service'
}

export function usesLocalVault(hub: OpenHub): boolean {
  return localVaultOf(hub) !== undefined
}

async function onRunning<T>(options: VaultWork<T>): Promise<T> {
  const { hub, as, enter, env, observer, signal, readOnly = false, intent = readOnly ? 'read' : 'write' } = options
  const endpoint = options.endpoint ?? (await endpointOf(hub, env))
  const client = enter?.(endpoint) ?? connect(hub, { as: as ?? 'operator', endpoint, env })
  return withClient(client, async () => {
    await checkVault({ ...hub, endpoint, client, observer, signal }, intent, as)
    return doWork(options, endpoint, client)
  })
}

/** The checks that open every session. Call it directly only for a client that `withVault` cannot own. */
export async function checkVault(session: Connected, intent: Intent, as?: Job): Promise<void> {
  const { endpoint, client, observer } = session
  await checkNamespace(session, endpoint, client, observer)
  // A job's own credentials were issued for this environment, and `connect` sends them to no other server.
  if (as === undefined || !usesOwnRole(session, as, endpoint)) await checkEnvironment(session, intent)
}

async function doWork<T>({ hub, work, observer }: VaultWork<T>, endpoint: Endpoint, client: VaultClient): Promise<T> {
  // Before a service has a store, reads use an empty embedded one.
  const local = hub.target.kind === 'service' ? 'the OpenBao service' : 'the embedded store'
  const address = endpoint.kind === 'embedded' && endpoint.connection.local !== undefined ? local : endpoint.address
  observer.tell({ kind: 'connected', environment: hub.environment, address })
  try {
    return await work(endpoint, client)
  } finally {
    await noteWritten(hub.hub, client, observer)
    if (hasWritten(client)) await refreshEnvFiles(hub, client, observer)
  }
}
