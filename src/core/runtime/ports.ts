/**
 * Chooses the port of an environment's embedded server: the one that the caller names, else the one that Airflow knows,
 * else 8200 for the hub's first environment and a free port above it for each other one.
 *
 * Invariant: an address that Airflow knows does not change unasked. If another program uses that port, the server does
 * not start.
 */
import { randomInt } from 'node:crypto'
import { existsSync } from 'node:fs'
import { createServer } from 'node:net'
import { isMainThread } from 'node:worker_threads'
import { embeddedOf, type OpenHub, runOf } from './open-hub.ts'
import { writePrivateFile } from '../../base/system/private-files.ts'
import type { RunFolder } from './run-folder.ts'
import { type Observer, warn } from './observer.ts'
import { MAX_RECORD_SIZE, readStoredFile } from '../../base/text/index.ts'

const DEFAULT_PORT = 8200
const LAST_PORT = 65_535

/** Linux gives outgoing connections ports from 32768, macOS from 49152, and Kubernetes has its node ports from 30000. */
const LASTING = { first: 14_000, count: 16_000 } as const

/** The process id keeps commands that start at the same moment from choosing the same port. */
let offset = isMainThread ? process.pid % LASTING.count : randomInt(LASTING.count)

/**
 * The port for a server that is about to start. Warns if the environment shared another one's server until now, because
 * its address changes.
 */
export async function settlePort(hub: OpenHub, named: number | undefined, observer: Observer): Promise<number> {
  const port = await portFor(hub, named)
  const { first, copies } = hub.stores
  if (copies.includes(hub.environment))
    warn(
      observer,
      `${hub.environment} shared the server of ${first} until now; it gets its own at ${addressAt(port)}, with a copy of all secrets`,
      `\`plenum up -e ${hub.environment}\` tells its Airflow, which has to be started again then; whatever else reads its secrets needs the new address`,
    )
  return port
}

export function addressAt(port: number): string {
  return `http://127.0.0.1:${port}`
}

/** `named` is the port that the caller wants, if any; 0 stands for any free one. */
export async function portFor(hub: OpenHub, named?: number): Promise<number> {
  if (named === 0) return lastingPorts(1)
  const known = named ?? readPort(hub.run)
  if (known !== undefined) return known
  const { first } = hub.stores
  if (hub.environment === first) return DEFAULT_PORT
  // Ports of the hub's other environments are left out, even if their servers are down at the moment.
  const others = new Set(embeddedOf(hub.hub).map((name) => readPort(runOf(hub, name))))
  for (let port = DEFAULT_PORT + 1; port <= LAST_PORT; port += 1) {
    if (!others.has(port) && (await canListen(port))) return port
  }
  return 0
}

/** For a server that runs during one command only. It prefers `port`, but nobody depends on its address. */
export async function atAnyPort<T>(port: number, start: (port: number) => Promise<T>): Promise<T> {
  try {
    return await start(port)
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'listen-port-taken')) throw error
    return start(await lastingPorts(1))
  }
}

/** Saves the port of this address. Called when the address is written to Airflow's settings. */
export function rememberPort(folder: RunFolder, address: string): void {
  // `URL.port` is empty for the default port of http, which is 80.
  writePrivateFile(folder.portFile, `${new URL(address).port || 80}\n`)
}

/** Undefined if the file holds anything but a valid port. */
export function readPort({ portFile }: RunFolder): number | undefined {
  if (!existsSync(portFile)) return undefined
  const text = readStoredFile(portFile, MAX_RECORD_SIZE).toString().trim()
  return /^[1-9]\d{0,4}$/.test(text) && Number(text) <= LAST_PORT ? Number(text) : undefined
}

/**
 * The first of `count` free ports in a row, for a server that starts later or again. The system's own choice would not
 * do: any outgoing connection may get that port while the server is down.
 */
export function lastingPorts(count: number): Promise<number> {
  const from = LASTING.first + offset
  offset = randomInt(LASTING.count)
  return freePorts(count, from)
}

/** The first of `count` free ports in a row, at `from` or above. */
export async function freePorts(count: number, from: number): Promise<number> {
  const free = await Promise.all(Array.from({ length: count }, (_, index) => canListen(from + index)))
  return free.every(Boolean) ? from : freePorts(count, from + count)
}

export function canListen(port: number, host = '127.0.0.1'): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = createServer()
    probe.once('error', () => resolve(false))
    probe.listen({ host, port }, () => probe.close(() => resolve(true)))
  })
}
