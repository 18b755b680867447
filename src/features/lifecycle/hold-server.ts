/**
 * Keeps the embedded server available during one `plenum run`. Uses the running server, or starts one in this process.
 * The OpenBao service stays running afterwards, if a compose file could start it.
 *
 * Invariant: if the server runs in another process and stops, this process starts a new server at the same address.
 * Several `plenum run` commands can therefore share the server and exit in any order.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { describeFailure } from '../../base/findings/failure.ts'
import { resolveIncluded } from '../../core/reconcile/left-out.ts'
import type { UpReport } from '../../core/reconcile/up-report.ts'
import { type Embedded, startEmbedded } from '../../core/runtime/embedded/embedded.ts'
import { embeddedEndpoint, type Endpoint } from '../../core/runtime/endpoint.ts'
import { type Observer, type OperationOptions, warn } from '../../core/runtime/observer.ts'
import { type OpenHub, reopenHub } from '../../core/runtime/open-hub.ts'
import { addressAt, atAnyPort, settlePort } from '../../core/runtime/embedded/ports.ts'
import { findRunning } from '../../core/runtime/embedded/running.ts'
import { isAlive } from '../../base/system/proc.ts'
import type { RunningServer } from '../../core/runtime/embedded/server-file.ts'
import { asTemporary, isHandoverRequested } from '../../core/runtime/embedded/temporary-server.ts'
import { keepOnDemand } from '../../core/runtime/embedded/on-demand.ts'
import { inTurn } from '../../core/runtime/embedded/turn.ts'
import type { VaultClient } from '../../vault/index.ts'
import { type PreparationPreview, prepareOwnHub, previewPreparation } from './prepare-hub.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { requireLocalAllowed } from '../../core/runtime/local-vault.ts'
import { requireCurrentWiring } from '../../core/runtime/old-wiring.ts'

export interface HeldServer {
  readonly endpoint: Endpoint
  readonly report: UpReport
  /** Runs code that opens its own session, which would otherwise wait for this command's turn at the store to end. */
  readonly within?: <T>(work: () => T) => T
  /** Stops the server if it runs in this process. */
  release(): Promise<void>
}

/**
 * How often to check that the server is alive. A stopped server must be restarted quickly, because Airflow's backend
 * retries a refused connection for only 0.6 s.
 */
const WATCH_MS = 25

const STARTUP = { overwrite: false, keepsEntries: true, skipsAdvice: true, skipsIndex: true } as const

/** Returns what `holdServer` would change in Vault. @throws {CommandError | VaultError} */
export function previewHold(hub: OpenHub, { observer, signal }: OperationOptions): Promise<PreparationPreview> {
  const resolved = resolveIncluded(hub)
  return withVault({
    hub,
    observer,
    signal,
    readOnly: true,
    work: (endpoint, client) => previewPreparation(hub, { ...STARTUP, resolved, endpoint, client, observer, signal }),
  })
}

/**
 * Makes the server available and applies plenum.yaml as `up` does, but without deleting entries or fields.
 * @throws {CommandError | VaultError}
 */
export async function holdServer(hub: OpenHub, options: OperationOptions): Promise<HeldServer> {
  const { observer, signal } = options
  requireLocalAllowed(hub)
  requireCurrentWiring(hub)
  const resolved = resolveIncluded(hub)
  const prepare = (endpoint: Endpoint, client: VaultClient): Promise<UpReport> =>
    prepareOwnHub(hub, { ...STARTUP, resolved, endpoint, client, observer, signal })
  if (hub.target.kind === 'service') return holdService(hub, options, prepare)
  return inTurn(hub, options, async () => {
    const running = await findRunning(hub.run)
    const usual = await settlePort(hub, undefined, observer)
    if (running !== undefined) {
      const endpoint = { ...embeddedEndpoint(running), airflowAddress: addressAt(usual) }
      const report = await withVault({ hub, endpoint, observer, signal, work: prepare })
      return { endpoint, report, release: standBy(hub, running.address, running, observer) }
    }
    const own = await atAnyPort(usual, (port) => start(hub, port, observer))
    try {
      const endpoint = { ...own.endpoint, airflowAddress: addressAt(usual) }
      keepOnDemand(hub)
      const report = await own.asRoot((client) => prepare(endpoint, client))
      return { endpoint, report, release: standBy(hub, endpoint.address, own, observer) }
    } catch (error) {
      await own.close()
      throw error
    }
  })
}

/**
 * Applies and verifies again on this machine's Vault, after missing entries were entered. Other entries may copy
 * their values. Returns one report for both passes.
 * @throws {CommandError | VaultError}
 */
export async function prepareAgain(hub: OpenHub, first: UpReport, options: OperationOptions): Promise<UpReport> {
  const held = await holdServer(reopenHub(hub, 'by-project'), options)
  await held.release()
  const { report } = held
  const apply = { ...report.apply, done: [...first.apply.done, ...report.apply.done] }
  return {
    ...report,
    vault: first.vault,
    service: first.service,
    compose: first.compose,
    credentials: first.credentials,
    apply,
  }
}

/** The session stays open until `release`, because the service may be in a temporary container that ends with it. */
function holdService(
  hub: OpenHub,
  { observer, signal }: OperationOptions,
  prepare: (endpoint: Endpoint, client: VaultClient) => Promise<UpReport>,
): Promise<HeldServer> {
  return new Promise((resolve, reject) => {
    const session: Promise<void> = withVault({
      hub,
      env: {},
      observer,
      signal,
      async work(endpoint, client) {
        const report = await prepare(endpoint, client)
        await new Promise<void>((end) => {
          const release = (): Promise<void> => {
            end()
            return session
          }
          resolve({ endpoint, report, release, within: AsyncLocalStorage.snapshot() })
        })
      },
    })
    session.catch(reject)
  })
}

/**
 * Keeps a server at `address`: replaces one whose process exits, and hands this process's own over to `plenum up`. The
 * returned function stops the watcher and this process's server.
 */
function standBy(
  hub: OpenHub,
  address: string,
  first: RunningServer | Embedded,
  observer: Observer,
): () => Promise<void> {
  const watch = new AbortController()
  const takeOver = async (): Promise<Embedded | undefined> => {
    let server = first
    for (; !watch.signal.aborted; await sleep(WATCH_MS)) {
      if ('pid' in server ? isAlive(server.pid) : !isHandoverRequested(hub)) continue
      if (!('pid' in server)) await server.close()
      server = await inTurn(
        hub,
        { observer },
        async () => (await findRunning(hub.run)) ?? start(hub, Number(new URL(address).port), observer),
      )
      if ('pid' in server && server.address !== address)
        throw new Error(`the server is now running at ${server.address}`)
    }
    return 'pid' in server ? undefined : server
  }
  const taken = takeOver().catch((error: unknown) => {
    const why = describeFailure(error).problems.map(({ message }) => message)
    const text = `the embedded server at ${address} has stopped, so Airflow's lookups will fail: ${why.join('; ')}`
    warn(observer, text, 'stop this command and start it again')
    return undefined
  })
  return async () => {
    watch.abort()
    await (await taken)?.close()
  }
}

async function start(hub: OpenHub, port: number, observer: Observer): Promise<Embedded> {
  return asTemporary(hub, await startEmbedded(hub, port, observer))
}
