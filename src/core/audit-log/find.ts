/** Finds a hub's audit logs: those that the user names, else the embedded server's, else those in the cluster's folder. */
import { readdirSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import {
  type AuditLog,
  type AuditRecord,
  findLogs,
  type LogWriters,
  lossesOf,
  readAuditLogs,
  Timeline,
} from './index.ts'
import { readClusterFolder } from '../cluster/folder.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { isHeartbeat, probeNodes } from './writers.ts'

interface HubLogs {
  /** Empty if this machine has none. */
  readonly logs: readonly AuditLog[]
  /** How many nodes the cluster's folder has. Undefined without that folder. */
  readonly nodes: number | undefined
  /** How many nodes are known to have written no log. */
  readonly idle: number
}

/** `given` are the values of `--audit-log`. @throws {CommandError} if one of them leads to no log. */
export function findAuditLogs(hub: OpenHub, given: readonly string[] = []): HubLogs {
  const isEmbedded = hub.target.kind === 'embedded'
  const cluster = isEmbedded ? undefined : readClusterFolder({ hub: hub.hub.file, environment: hub.environment })
  const folders = cluster?.nodes.map(({ name }) => join(cluster.path, name)) ?? []
  const logOf = (folder: string): string => join(folder, 'logs', 'audit.log')
  const own = isEmbedded ? [hub.run.auditLog] : folders.map(logOf)
  const empty = given.filter((path) => namesIn(path)?.every((name) => name === 'server.log'))
  const named = empty.length === given.length ? given : given.filter((path) => !empty.includes(path))
  const logs = given.length > 0 ? named.flatMap(requireLogs) : own.flatMap(findLogs)
  // `cluster config` creates empty folders, so a missing log says something only about a node that runs here.
  const idleHere = folders.filter((one) => namesIn(join(one, 'data'))?.length && findLogs(logOf(one)).length === 0)
  return {
    logs: [...new Map(logs.map((log) => [log.name, log])).values()],
    nodes: cluster?.nodes.length,
    idle: Math.max(idleHere.length, new Set(empty.map((path) => resolve(path))).size),
  }
}

/** Undefined if this is no folder, or one that only the node's user may read. */
function namesIn(path: string): string[] | undefined {
  try {
    return statSync(path).isDirectory() ? readdirSync(path) : undefined
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'EACCES'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined
    throw error
  }
}

/** Like `findAuditLogs`, and asks the server how these logs have to be judged. */
export async function openAuditLogs(
  hub: OpenHub,
  given: readonly string[] | undefined,
  signal: AbortSignal,
): Promise<{ readonly logs: readonly AuditLog[]; readonly writers: LogWriters }> {
  const { logs, nodes: described, idle } = findAuditLogs(hub, given)
  const roles = logs.length === 0 ? [] : await probeNodes(hub, signal)
  const isActiveOnly = roles.length > 0 && roles.every(({ standbysForward }) => standbysForward)
  const declared = isActiveOnly && hub.target.kind === 'remote' ? 1 + hub.target.otherAddresses.length : 1
  const nodes = Math.max(described ?? declared, logs.length + idle)
  const takeovers = roles.flatMap(({ activeSince }) => activeSince ?? [])
  const activeSince = takeovers.length === 0 ? undefined : Math.max(...takeovers)
  const missing = nodes - logs.length - (isActiveOnly ? idle : 0)
  return { logs, writers: { isActiveOnly, activeSince, nodes, missing } }
}

/** A log that ends longer ago is an old copy, or no longer written. */
export const STALE_LOG_MS = 3_600_000

interface LogsRead {
  /** Unix ms. The logs reach back so far. Undefined if none has a record, or the reading failed. */
  readonly since: number | undefined
  /** The time of the newest record, or 0. */
  readonly until: number
  /** How many nodes the logs account for. */
  readonly count: number
  /** Why requests may be missing. */
  readonly gaps: readonly string[]
}

/**
 * For commands that have other work to report: a file that cannot be read is a gap, and no failure.
 * Without `options.since`, a possible failover to a node without a log is no gap either: the logs reach back to it.
 * @throws {CommandError} as `findAuditLogs` does
 */
export async function readHubLogs(
  hub: OpenHub,
  given: readonly string[] | undefined,
  visit: (record: AuditRecord) => void,
  options: { readonly since?: number; readonly signal: AbortSignal },
): Promise<LogsRead> {
  const gaps: string[] = []
  const firsts: number[] = []
  const timeline = new Timeline()
  let until = 0
  try {
    const { logs, writers } = await openAuditLogs(hub, given, options.signal)
    const { isActiveOnly, missing, nodes } = writers
    if (!isActiveOnly && logs.length > 0 && missing > 0)
      gaps.push(`only ${logs.length} of ${nodes} nodes have a log here`)
    for (const found of logs) {
      const [log = found] = findLogs(found.name)
      const see = (record: AuditRecord): void => {
        timeline.add(log.name, record)
        if (!isHeartbeat(record)) until = Math.max(until, record.time)
        if (record.time >= (options.since ?? 0)) visit(record)
      }
      const { first, damaged } = await readAuditLogs([log], see, { signal: options.signal })
      if (first !== undefined) firsts.push(first)
      else if (!isActiveOnly) gaps.push(`${log.name} has no request`)
      gaps.push(...lossesOf([log], damaged))
    }
    if (firsts.length === 0) {
      if (isActiveOnly) gaps.push('no audit log has a request')
      return { since: undefined, until, count: 0, gaps }
    }
    if (!isActiveOnly) return { since: Math.max(...firsts), until, count: firsts.length, gaps }
    const breaks = timeline.gaps(writers, options.since ?? 0)
    const past = options.since === undefined ? breaks.filter((one) => one.until < Infinity) : []
    gaps.push(...breaks.filter((one) => !past.includes(one)).map(({ text }) => text))
    const since = past.reduce((latest, one) => Math.max(latest, one.until), Math.min(...firsts))
    return { since, until, count: nodes, gaps }
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error)) throw error
    return { since: undefined, until: 0, count: 0, gaps: [error.message] }
  }
}

function requireLogs(path: string): AuditLog[] {
  const logs = findLogs(path)
  if (logs.length > 0) return logs
  throw new CommandError('access-no-log', `there is no audit log at ${path}`, {
    hint: 'give --audit-log a file, or a folder whose logs have "audit" in their names',
    status: 2,
  })
}
