/**
 * The embedded server as a `LocalVault`. A stopped server runs in this process while it is held. Read-only work gets an
 * in-memory copy of the store instead, so no port is opened.
 */
import { existsSync } from 'node:fs'
import { CommandError } from '../../../base/findings/failure.ts'
import { waitUntil } from '../../../base/system/wait-until.ts'
import { afterConsent, embeddedEndpoint, type Endpoint, endpointOf, notRunning } from '../endpoint.ts'
import type { HeldWork, HoldOptions, LocalVault, StopOptions } from '../local-vault-type.ts'
import { checkEmbeddedStore, findEmbeddedLoss } from './missing-store.ts'
import { findRun, type OpenHub, shown } from '../open-hub.ts'
import { requireUnmovedStore } from '../service/earlier-store.ts'
import { addressAt, atAnyPort, settlePort } from './ports.ts'
import { findRunning } from './running.ts'
import { isAlive } from '../../../base/system/proc.ts'
import { asTemporary } from './temporary-server.ts'
import { inTurn, isOthersTurn } from './turn.ts'
import { plenum } from '../../../base/findings/command-line.ts'

const STOP_MS = 15_000

export interface StoppedServer {
  readonly pid: number
  /** The folder that contains the server's data. */
  readonly data: string
}

export const EMBEDDED_VAULT: LocalVault<StoppedServer> = {
  kind: 'embedded',
  find,
  // Only `plenum up` leaves this server running.
  start: (hub) => endpointOf(hub, {}),
  hold,
  stop,
  findLoss: findEmbeddedLoss,
  checkStore: checkEmbeddedStore,
}

async function find(hub: OpenHub): Promise<Endpoint | undefined> {
  const running = await findRunning(hub.run)
  return running && afterConsent(hub, embeddedEndpoint(running))
}

async function hold<T>(options: HoldOptions, work: HeldWork<T>): Promise<T> {
  const { hub, observer, readOnly = false } = options
  requireUnmovedStore(hub)
  // If another command holds the store's lock, that command may stop the server at any moment. Do not rely on the
  // server in that case.
  const running = isOthersTurn(hub) ? undefined : await find(hub)
  if (running !== undefined) return work(running)
  if (!isOthersTurn(hub)) requireStore(options)
  if (readOnly) return holdInProcess(options, work)
  // Check for a missing store before taking the lock, because taking the lock recreates the store's parent folders.
  if (findEmbeddedLoss(hub)?.isError === true) checkEmbeddedStore(hub, observer)
  return inTurn(hub, options, async () => {
    const started = await find(hub)
    return started === undefined ? holdInProcess(options, work) : work(started)
  })
}

export async function holdInProcess<T>(options: HoldOptions, work: HeldWork<T>): Promise<T> {
  const embedded = await startInProcess(options)
  try {
    return await embedded.asRoot((root) => work(embedded.endpoint, root))
  } finally {
    await embedded.close()
  }
}

async function startInProcess({ hub, port, observer, readOnly = false }: HoldOptions) {
  const { serveInMemoryCopy, startEmbedded } = await import('./embedded.ts')
  if (readOnly) return serveInMemoryCopy(hub, observer)
  const usual = await settlePort(hub, undefined, observer)
  const startAt = async (at: number) => asTemporary(hub, await startEmbedded(hub, at, observer))
  const embedded = await (port === undefined ? atAnyPort(usual, startAt) : startAt(port))
  return { ...embedded, endpoint: { ...embedded.endpoint, airflowAddress: addressAt(usual) } }
}

/**
 * Throws if `needsStore` is set and the embedded store does not exist. This catches a pipeline that forgot `-e`, which
 * would otherwise succeed against a new, empty store that nobody reads.
 */
function requireStore({ hub: open, needsStore, observer }: HoldOptions): void {
  if (needsStore === undefined || existsSync(open.run.vault) || open.environment !== open.stores.first) return
  const isNamed = open.hub.store !== undefined
  const others = [...open.hub.environments].filter(([, { kind }]) => kind === 'remote').map(([name]) => `-e ${name}`)
  if (needsStore === 'unless-new' && isNamed && others.length === 0) return
  checkEmbeddedStore(open, observer)
  const { message, hint } = notRunning(open)
  const hints = [
    isNamed
      ? `nothing is stored on this machine yet: start with ${plenum('add')}, ${plenum('run')} or ${plenum('up')}`
      : hint,
    ...(others.length === 0 ? [] : [`to use another environment, pass ${others.join(' or ')}`]),
  ]
  throw new CommandError('embedded-not-running', message, { hint: hints.join('\n') })
}

async function stop(options: StopOptions): Promise<StoppedServer | undefined> {
  const folder = findRun(options)
  const running = await findRunning(folder)
  if (running === undefined) return undefined
  const server = { pid: running.pid, data: folder.vault }
  if (options.dryRun === true) return server
  process.kill(running.pid, 'SIGTERM')
  if (!(await waitUntil({ waitMs: STOP_MS, intervalMs: 50 }, () => !isAlive(running.pid))))
    throw new CommandError('down-timeout', `process ${running.pid} did not stop within ${STOP_MS / 1000} s`, {
      hint: `check ${shown(folder.serverLog)}, or force it to stop with \`kill -9 ${running.pid}\` (no acknowledged write is lost)`,
    })
  return server
}
