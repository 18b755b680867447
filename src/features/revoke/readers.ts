/**
 * Uses the audit logs to find who has read a set of entries. Includes reads of older versions, and of copies shared
 * with other teams.
 */
import { isOfNamespace } from '../../core/audit-log/index.ts'
import { readHubLogs, STALE_LOG_MS } from '../../core/audit-log/find.ts'
import type { Entry } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { warn } from '../../core/runtime/observer.ts'
import { dataPaths } from '../../core/incidents/reach.ts'
import { servedNamespace } from '../../core/runtime/ignored-namespace.ts'

export interface EntryReads {
  readonly entry: string
  readonly who: string
  readonly address: string
  readonly reads: number
  /** The time of the most recent read, in Unix ms. */
  readonly last: number
}

export interface ReadsFound {
  /** The reads that were found. Undefined means unknown: no audit log could be read. */
  readonly readers: readonly EntryReads[] | undefined
  /** Reasons why the list of reads may be incomplete. Each one is also reported as a warning. */
  readonly logGaps: readonly string[]
}

export async function readersOf(
  session: Session,
  entries: readonly Entry[],
  auditLogs: readonly string[] | undefined,
  since: number,
): Promise<ReadsFound> {
  const { observer, signal, endpoint } = session
  const names = new Map(
    entries.flatMap((one) => dataPaths(session, one).map((path) => [path, `${one.kind}:${one.id}`])),
  )
  const namespace = await servedNamespace(endpoint)
  const found = new Map<string, EntryReads>()
  const read = await readHubLogs(
    session,
    auditLogs,
    (record) => {
      const { time, operation, outcome, path } = record
      const entry = names.get(path)
      if (entry === undefined || operation !== 'read' || outcome !== 'ok' || !isOfNamespace(record, namespace)) return
      const { kind, name, address } = record.who
      const who = `${kind} ${name}`
      const key = `${entry}\n${who}\n${address}`
      const { reads = 0, last = 0 } = found.get(key) ?? {}
      found.set(key, { entry, who, address, reads: reads + 1, last: Math.max(last, time) })
    },
    { since, signal },
  )
  const logGaps = [...read.gaps]
  if (read.since !== undefined) {
    if (read.since > since) logGaps.push(`an audit log only goes back to ${new Date(read.since).toISOString()}`)
    if (read.until < Date.now() - STALE_LOG_MS)
      logGaps.push(`the audit logs end at ${new Date(read.until).toISOString()}`)
  }
  for (const gap of logGaps) warn(observer, `the list of reads may be incomplete: ${gap}`)
  const readers = [...found].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, reads]) => reads)
  return { readers: read.since === undefined ? undefined : readers, logGaps }
}
