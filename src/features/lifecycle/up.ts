/**
 * The work of `plenum up`: starts the embedded server in this process if the environment has one, and makes the hub
 * ready on its Vault.
 */
import { CommandError } from '../../base/findings/failure.ts'
import type { ResolvedEntry } from '../../hub/index.ts'
import { resolveIncluded } from '../../core/reconcile/left-out.ts'
import { containerAddress } from '../../core/runtime/container-listener.ts'
import { checkStore, findMissingStore, rememberStore } from '../../core/runtime/missing-store.ts'
import { forgetStarter } from '../../core/runtime/on-demand.ts'
import { makeReady } from './prepare-hub.ts'
import { type Observer, type OperationOptions, warn } from '../../core/runtime/observer.ts'
import type { Approve } from '../../core/reconcile/plan-and-apply.ts'
import { callFor, type OpenHub } from '../../core/runtime/open-hub.ts'
import { portFor, settlePort } from '../../core/runtime/ports.ts'
import { embeddedEndpoint, type Endpoint, endpointOf } from '../../core/runtime/endpoint.ts'
import { findRunning } from '../../core/runtime/running.ts'
import type { RunningServer } from '../../core/runtime/server-file.ts'
import type { UpReport } from '../../core/reconcile/up-report.ts'
import { connect } from '../../core/runtime/connect.ts'
import { isTemporary } from '../../core/runtime/temporary-server.ts'
import { inTurn } from '../../core/runtime/turn.ts'
import { withClient } from '../../vault/with-client.ts'

/** Where a hub is brought up. */
export type UpPlace =
  /** On a Vault that runs already. `running` is set if that is the embedded server of another process. */
  | { readonly kind: 'there'; readonly endpoint: Endpoint; readonly running: RunningServer | undefined }
  /** On an embedded server that has to be started, at this port. */
  | { readonly kind: 'here'; readonly port: number }

/**
 * Finds out where to bring the hub up, and starts nothing. `port` is for the embedded server. Default: see `core/runtime/ports.ts`.
 */
export async function placeToBringUp(
  hub: OpenHub,
  { port, observer }: { readonly port?: number | undefined; readonly observer: Observer },
): Promise<UpPlace> {
  if (hub.target.kind === 'remote') return { kind: 'there', endpoint: await endpointOf(hub), running: undefined }
  if (hub.env.get('VAULT_ADDR'))
    warn(
      observer,
      'VAULT_ADDR is set: `up` starts its own server anyway, but other commands use VAULT_ADDR',
      'unset VAULT_ADDR to use the embedded server everywhere',
    )
  const running = await findRunning(hub.run)
  if (running !== undefined && isTemporary(hub))
    throw new CommandError(
      'store-locked',
      `the embedded server was started for one command (process ${running.pid}), and stops when that ends`,
      { hint: `let that command end, then run \`${callFor('up', hub)}\` again` },
    )
  forgetStarter(hub, 'run')
  if (running !== undefined) rememberStore(hub, running.storeId, observer)
  if (running !== undefined) return { kind: 'there', endpoint: embeddedEndpoint(running), running }
  const settled = await settlePort(hub, port, observer)
  const listen = await containerAddress(hub.target, settled)
  if (listen !== undefined && !listen.startsWith('127.'))
    warn(
      observer,
      `the server also listens on ${listen}: everybody who reaches that address can connect, not only your containers`,
      'it has TLS and asks for credentials; keep the port closed to other machines in your firewall',
    )
  else if (listen !== undefined && hub.target.listen === undefined && process.platform === 'linux')
    warn(
      observer,
      `Docker's bridge was not found, so the server listens for containers on ${listen}, which only Docker Desktop reaches`,
      'start Docker and then the server again, or set `listen` in plenum.yaml to an address that containers reach',
    )
  return { kind: 'here', port: settled }
}

export interface UpOptions extends OperationOptions {
  readonly overwrite?: boolean | undefined
  readonly atOnce?: boolean | undefined
}

/** Undefined if the plan was not approved. The embedded server needs no approval. @throws {CommandError | VaultError} */
export async function bringUpThere(
  hub: OpenHub,
  endpoint: Endpoint,
  { overwrite = false, atOnce, observer, signal, approve }: UpOptions & { readonly approve: Approve },
): Promise<UpReport | undefined> {
  const resolved = resolveIncluded(hub)
  return withClient(connect(hub, { as: 'operator', endpoint }), (client) =>
    makeReady(hub, { resolved, endpoint, client, overwrite, atOnce, observer, signal, approve }),
  )
}

export interface StartedHub {
  readonly report: UpReport
  /** Opens the audit log again, after log rotation has moved the file. */
  reopenAudit(): void
  /** Stops the server. The data stays. */
  close(): Promise<void>
}

/**
 * Starts the server, which runs until `close` is called. The plan is carried out without a question, because nobody
 * else uses this server yet.
 */
export async function bringUpHere(
  hub: OpenHub,
  port: number,
  { overwrite = false, atOnce, observer, signal }: UpOptions,
): Promise<StartedHub> {
  // Done before anything is started, to find references that lead nowhere.
  const resolved: readonly ResolvedEntry[] = resolveIncluded(hub)
  // Imported here, because a process that only starts a detached one needs neither the server nor its store.
  const { startEmbedded } = await import('../../core/runtime/embedded.ts')
  // The port for containers follows from the server's own, so that one has to be known.
  const own = hub.target.containers === true ? await portFor(hub, port) : port
  const listen = await containerAddress(hub.target, own)
  // Before the turn creates folders in place of a store that has vanished.
  if (findMissingStore(hub)?.isError === true) checkStore(hub, observer)
  // `plenum ui` may have the store open, and gives it up for a command that waits.
  const embedded = await inTurn(hub, { observer, signal }, () => startEmbedded(hub, own, observer, listen))
  try {
    const { endpoint } = embedded
    const report = await embedded.asRoot((client) =>
      makeReady(hub, { resolved, endpoint, client, overwrite, atOnce, observer, signal, approve: async () => true }),
    )
    if (report === undefined) throw new Error('a plan that nobody is asked about was not approved')
    return { report, reopenAudit: () => embedded.reopenAudit(), close: () => embedded.close() }
  } catch (error) {
    await embedded.close()
    throw error
  }
}
