/** The monitor's audit log check. It follows the logs across log rotations, and fails if the logs may be incomplete. */
import { statSync } from 'node:fs'
import {
  type AuditPosition,
  type AuditRecord,
  isOfNamespace,
  lossesOf,
  readAuditLogs,
  Timeline,
} from '../../core/audit-log/index.ts'
import { accessOf } from '../../hub/index.ts'
import { ForwardedLogins } from './model/forwarded-logins.ts'
import { createLookupClassifier } from './model/lookups.ts'
import { RoleLogins } from './model/role-logins.ts'
import { addTo, Tally } from './model/tally.ts'
import { openAuditLogs } from '../../core/audit-log/find.ts'
import { isHeartbeat } from '../../core/audit-log/writers.ts'
import { locateVault } from '../../core/runtime/endpoint.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { Checked, Sample } from '../../core/health/metrics.ts'
import { servedNamespace } from '../../core/runtime/ignored-namespace.ts'

interface AuditCheckOptions {
  readonly auditLog: readonly string[] | undefined
  readonly windowMs: number
  /**
   * The longest expected time between audit records. The monitor's regular requests are logged too, so a longer gap
   * means that the log is not being written.
   */
  readonly silenceMs: number
}

export function auditCheck({
  auditLog,
  windowMs,
  silenceMs,
}: AuditCheckOptions): (hub: OpenHub, signal: AbortSignal) => Promise<Checked> {
  const tally = new Tally()
  const timeline = new Timeline(silenceMs)
  const logins = new ForwardedLogins()
  const roles = new RoleLogins()
  let from: AuditPosition = {}
  let newest = 0
  /** The unreadable lines of each log. They count until the log is rotated, or all its new lines are readable. */
  const damage = new Map<string, string[]>()
  return async (hub, signal) => {
    const namespace = hub.target.kind === 'remote' ? await servedNamespace(await locateVault(hub)) : undefined
    const { logs, writers } = await openAuditLogs(hub, auditLog, signal)
    const since = Date.now() - windowMs
    const recent = logs.map((log) => ({
      ...log,
      files: log.files.filter((file) => file === log.name || statSync(file).mtimeMs >= since),
    }))
    const access = accessOf(hub.hub, hub.target)
    roles.watch(access)
    const classify = createLookupClassifier(hub.hub, access, (record) => roles.roleOf(record))
    // Count the new records separately, and add them to the total only after all logs have been read. Otherwise, a
    // retry after a failed read would count some records twice.
    const pass = new Map<string, Sample>()
    const count = (record: AuditRecord): void => {
      const seen = classify(record)
      tally.add(record, seen)
      roles.add(record)
      if (seen.total !== undefined) addTo(pass, seen.total)
    }
    const hasStandbyLogs = !writers.isActiveOnly && logs.length > 1
    let last: number | undefined
    const visit = (record: AuditRecord): void => {
      if (isHeartbeat(record) || !isOfNamespace(record, namespace)) return
      last = Math.max(last ?? 0, record.time)
      // Records from before the window also identify roles, which matters after a restart.
      roles.learn(record)
      if (record.time >= since && !(hasStandbyLogs && logins.holds(record))) count(record)
    }
    const readings = []
    for (const log of recent) {
      const see = (record: AuditRecord): void => {
        timeline.add(log.name, record)
        visit(record)
      }
      const reading = await readAuditLogs([log], see, { from, signal })
      readings.push(reading)
      // Report unreadable lines, but not missing rotated files. A missing file's date is unknown, and is most likely
      // before the monitor's time window.
      const isRotated = Object.keys(reading.position).some((file) => !(file in from))
      if (isRotated || reading.records + reading.damaged.length > 0) damage.set(log.name, lossesOf([], reading.damaged))
    }
    const now = Date.now()
    for (const record of logins.refused(now)) count(record)
    tally.addTotals(pass.values())
    from = Object.fromEntries(readings.flatMap(({ position }) => Object.entries(position)))
    newest = last ?? newest
    const gaps = logs.flatMap(({ name }) => damage.get(name) ?? [])
    if (writers.isActiveOnly) gaps.push(...timeline.gaps(writers, since).map(({ text }) => text))
    if (!writers.isActiveOnly && writers.missing > 0)
      gaps.push(
        `audit logs are available for only ${logs.length} of ${writers.nodes} nodes: specify every node's log with --audit-log`,
      )
    else if (newest < now - silenceMs) gaps.push("the audit logs do not contain the monitor's own recent requests")
    const { rejected, samples } = roles.judge(since)
    // Rejections that raise the critical alert do not also raise the warning.
    const classifyRest = (record: AuditRecord) =>
      rejected.includes(roles.roleOf(record) ?? '') ? {} : classify(record)
    return { samples: [...tally.samples(hub.hub, classifyRest, since, now), ...samples], gaps }
  }
}
