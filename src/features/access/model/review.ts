/**
 * Scans the audit logs in a single pass. Finds which grants were used and who read what, and looks for signs that the
 * logs are incomplete.
 */
import {
  type AuditLog,
  type AuditRecord,
  findLogs,
  isOfNamespace,
  type LogWriters,
  lossesOf,
  readAuditLogs,
  Timeline,
} from '../../../core/audit-log/index.ts'
import { Coverage, type ReviewPeriod } from './coverage.ts'
import type { Granted } from './holders.ts'
import { Usage } from './usage.ts'

export interface EntryReads {
  readonly who: string
  readonly path: string
  reads: number
  denied: number
  /** Unix milliseconds. */
  first: number
  last: number
}

interface Survey extends ReviewPeriod {
  readonly logs: readonly AuditLog[]
  readonly writers: LogWriters
  /** Only reads under this path, in `namespace`, are counted. */
  readonly below: string
  readonly namespace: string | undefined
  /** The accessors of this Vault's mounts, used to distinguish its logs from another environment's. */
  readonly accessors: ReadonlySet<string>
  readonly signal: AbortSignal
  readonly progress: (bytes: number) => void
}

export interface Surveyed {
  readonly requests: number
  /** Why the logs do not cover the period. Empty if they do. */
  readonly gaps: readonly string[]
  readonly reads: readonly EntryReads[]
  /**
   * The number of read requests that were omitted from `reads` because that list reached its size limit. These requests
   * still count as uses of a grant.
   */
  readonly readsLeftOut: number
}

const MAX_ROWS = 50_000

export async function surveyLogs(granted: Granted, survey: Survey): Promise<Surveyed & { readonly usage: Usage }> {
  const { logs, writers, since, below, namespace, accessors, signal, progress } = survey
  const usage = new Usage(granted, survey.until)
  const reads = new Map<string, EntryReads>()
  const { isActiveOnly, missing, nodes } = writers
  const gaps = !isActiveOnly && missing > 0 ? [`found audit logs for only ${logs.length} of the ${nodes} nodes`] : []
  const union = new Coverage()
  const timeline = new Timeline(survey.maxSilence)
  let requests = 0
  let readsLeftOut = 0

  function countRead({ who: { kind, name }, path, time, outcome, isProbe }: AuditRecord): void {
    const who = name === '' ? 'unknown' : `${kind} ${name}${isProbe ? ' (marked as monitor)' : ''}`
    const key = `${who}\n${path}`
    const known = reads.get(key)
    const row = known ?? { who, path, reads: 0, denied: 0, first: time, last: time }
    if (known === undefined && reads.size === MAX_ROWS) readsLeftOut += 1
    else if (known === undefined) reads.set(key, row)
    row[outcome === 'ok' ? 'reads' : 'denied'] += 1
    row.first = Math.min(row.first, time)
    row.last = Math.max(row.last, time)
  }

  for (const found of logs) {
    // Locate the log again, because it may have been rotated while the earlier logs were being read.
    const [log = found] = findLogs(found.name)
    const coverage = isActiveOnly ? union : new Coverage()
    const faults = new Set<string>()
    const mounts = new Set<'own' | 'other'>()
    const visit = (record: AuditRecord) => {
      const { time, operation, path, outcome, mountAccessor } = record
      coverage.add(time)
      if (isActiveOnly) timeline.add(log.name, record)
      if (time < since) return
      requests += 1
      usage.add(record)
      if (mountAccessor) mounts.add(accessors.has(mountAccessor) ? 'own' : 'other')
      if (operation === 'delete' && outcome === 'ok' && path.startsWith('sys/audit/'))
        faults.add('shows that an audit device was disabled')
      const isRead = operation === 'read' && (outcome === 'ok' || outcome === 'denied')
      if (isRead && path.startsWith(below) && isOfNamespace(record, namespace)) countRead(record)
    }
    const { damaged } = await readAuditLogs([log], visit, { signal, progress })
    if (mounts.has('other') && !mounts.has('own')) faults.add("does not refer to any of this Vault's mounts")
    gaps.push(
      ...[...(isActiveOnly ? [] : coverage.gaps(survey)), ...faults].map((text) => `${log.name} ${text}`),
      ...lossesOf([log], damaged),
    )
  }
  if (isActiveOnly) {
    const name = logs.length === 1 ? logs[0]?.name : 'the combined audit log'
    gaps.push(
      ...union.gaps(survey).map((text) => `${name} ${text}`),
      ...timeline.gaps(writers, since).map(({ text }) => text),
    )
  }
  const sorted = [...reads.keys()].sort().flatMap((key) => reads.get(key) ?? [])
  return { usage, requests, gaps, reads: sorted, readsLeftOut }
}
