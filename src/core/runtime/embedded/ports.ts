/**
 * Chooses the port of an environment's embedded server. The port specified by the caller takes precedence, followed by
 * the port in Airflow's settings. The default is 8200 for the hub's first environment, and a free port above 8200 for
 * the others.
 *
 * Invariant: the port in Airflow's settings changes only if the user asks. If another program is using that port, the
 * server does not start. The exception is a server that starts on demand, for `plenum up` in a terminal.
 */
import { randomInt } from 'node:crypto'
import { createServer } from 'node:net'
import { isMainThread } from 'node:worker_threads'
import { embeddedOf, type OpenHub, runOf } from '../open-hub.ts'
import { writePrivateFile } from '../../../base/system/private-files.ts'
import type { RunFolder } from '../run-folder.ts'
import { type Observer, warn } from '../observer.ts'
import { MAX_RECORD_SIZE, readStoredText } from '../../../base/text/index.ts'
import { plenum } from '../../../base/findings/command-line.ts'

const DEFAULT_PORT = 8200
const LAST_PORT = 65_535

/**
 * A port range that the system does not assign automatically. Ephemeral ports start at 32768 on Linux and 49152 on
 * macOS, and Kubernetes node ports start at 30000.
 */
const STABLE_PORT_RANGE = { first: 14_000, count: 16_000 } as const

/** Derived from the process ID, so that commands started at the same time choose different ports. */
let offset = isMainThread ? process.pid % STABLE_PORT_RANGE.count : randomInt(STABLE_PORT_RANGE.count)

/**
 * Returns the port for a server that is about to start. Warns about the new address if the environment is moving from a
 * shared server to its own.
 */
export async function settlePort(hub: OpenHub, named: number | undefined, observer: Observer): Promise<number> {
  const port = await portFor(hub, named)
  const { first, copies } = hub.stores
  if (copies.includes(hub.environment))
    warn(
      observer,
      `environment ${hub.environment} used to share a server with environment ${first}. Now ${hub.environment} gets its own server at ${addressAt(port)}, with a copy of all secrets`,
      `run ${plenum('up', hub.environment)} to update Airflow's settings, then restart Airflow; give the new address to any other clients of this environment`,
    )
  return port
}

export function addressAt(port: number): string {
  return `http://127.0.0.1:${port}`
}

/** Returns the port for the environment's server. `named` is the requested port, if any, and 0 means any free port. */
export async function portFor(hub: OpenHub, named?: number): Promise<number> {
  if (named === 0) return findStablePorts(1)
  const known = named ?? readPort(hub.run)
  if (known !== undefined) return known
  const { first } = hub.stores
  if (hub.environment === first) return DEFAULT_PORT
  // Skip the ports of the hub's other environments, even if their servers are not running.
  const others = new Set(embeddedOf(hub.hub).map((name) => readPort(runOf(hub, name))))
  for (let port = DEFAULT_PORT + 1; port <= LAST_PORT; port += 1) {
    if (!others.has(port) && (await canListen(port))) return port
  }
  return 0
}

/** Starts a server on `port`, or on another port if that one is taken. For a server whose address nothing uses yet. */
export async function atAnyPort<T>(port: number, start: (port: number) => Promise<T>): Promise<T> {
  try {
    return await start(port)
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'listen-port-taken')) throw error
    return start(await findStablePorts(1))
  }
}

/** Saves the port of this address. Called when the address is written to Airflow's settings. */
export function rememberPort(folder: RunFolder, address: string): void {
  // `URL.port` is empty for the default port of http, which is 80.
  writePrivateFile(folder.portFile, `${new URL(address).port || 80}\n`)
}

/** Reads the saved port. Returns undefined if the file is missing or does not contain a valid port. */
export function readPort({ portFile }: RunFolder): number | undefined {
  const text = readStoredText(portFile, MAX_RECORD_SIZE)?.trim() ?? ''
  return /^[1-9]\d{0,4}$/.test(text) && Number(text) <= LAST_PORT ? Number(text) : undefined
}

/**
 * Returns the first of `count` consecutive free ports, for a server that starts later or restarts. An ephemeral port
 * would not work, because an outgoing connection could take it while the server is down.
 */
export function findStablePorts(count: number): Promise<number> {
  const from = STABLE_PORT_RANGE.first + offset
  offset = randomInt(STABLE_PORT_RANGE.count)
  return freePorts(count, from)
}

/** Returns the first of `count` consecutive free ports, starting the search at `from`. */
export async function freePorts(count: number, from: number): Promise<number> {
  const free = await Promise.all(Array.from({ length: count }, (_, index) => canListen(from + index)))
  return free.every(Boolean) ? from : freePorts(count, from + count)
}

export function canListen(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = createServer()
    probe.once('error', () => resolve(false))
    probe.listen({ host: '127.0.0.1', port }, () => probe.close(() => resolve(true)))
  })
}
