/**
 * Reports why a rotation cannot retire the old value yet. The rotation also waits if Plenum cannot tell whether the old
 * value is still in use.
 */
import { type AuditRecord, isOfNamespace, lossesOf, readAuditLogs, Timeline } from '../../core/audit-log/index.ts'
import { accessOf, hasExternalLogin } from '../../hub/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import { openAuditLogs } from '../../core/audit-log/find.ts'
import type { Session } from '../../core/entries/find.ts'
import type { RotateOptions } from './outcome.ts'
import { Readers } from './model/readers.ts'
import type { OpenRotation } from '../../core/rotation/record.ts'
import { IN_GRACE } from '../../core/rotation/waits.ts'
import { plenum } from '../../base/findings/command-line.ts'

interface Waiting {
  readonly open: OpenRotation
  readonly graceMs: number
  /** When the old value was written to Vault, or 0 if unknown. */
  readonly oldSince: number
  readonly sessions: () => Promise<string | undefined>
  /** Whether a revoked host or person could read the old value. */
  readonly isExposed: () => Promise<boolean>
  /** The names under `env_vars` that carry the rotated value. */
  readonly envVars: readonly string[]
  /** The reasons that the last run found, perhaps on another machine. */
  readonly recorded: readonly string[]
}

/**
 * Returns the reasons to wait, or an empty list if the old value can be retired. The audit log is checked last, because
 * it may be large.
 */
export async function reasonsToWait(
  session: Session,
  { open, graceMs, oldSince, sessions, isExposed, envVars, recorded }: Waiting,
  { afterMs = Infinity, auditLog }: RotateOptions,
): Promise<string[]> {
  const waited = Math.max(0, Date.now() - open.since)
  if (waited >= afterMs) return []
  if (waited < graceMs) return [`${IN_GRACE} ${new Date(open.since + Math.min(graceMs, afterMs)).toISOString()}`]
  // An open session or a lagging reader may be the thief.
  if (await isExposed()) return []
  const openSessions = await sessions()
  if (openSessions !== undefined) return [openSessions]
  // In the audit log, a task's new lookup looks like a restart of the worker that still passes on the old value.
  if (envVars.length > 0)
    return [
      `running programs keep the old ${envVars.join(', ')}: restart them until ${plenum('status')} names none. This wait ends only with --after or retire_after`,
    ]
  const { logs, writers } = await openAuditLogs(session, auditLog, session.signal)
  if (logs.length === 0) return [...recorded.filter((one) => one.endsWith(BEHIND)), NO_LOG]
  const { roles } = accessOf(session.hub, session.target)
  const policies = roles.flatMap((role) =>
    ['airflow', 'shared', 'team', 'project'].includes(role.purpose.kind) ? role.policies : [],
  )
  const readers = new Readers(session.hub, open.written, policies, roles.some(hasExternalLogin))
  const timeline = new Timeline()
  const losses: string[] = []
  for (const log of logs) {
    const see = (record: AuditRecord): void => {
      timeline.add(log.name, record)
      if (isOfNamespace(record, session.endpoint.namespace)) readers.see(record)
    }
    losses.push(...lossesOf([log], (await readAuditLogs([log], see, { signal: session.signal })).damaged))
  }
  if (writers.isActiveOnly) losses.push(...timeline.gaps(writers, oldSince).map(({ text }) => text))
  if (losses.length > 0) return losses.map((loss) => `cannot determine which clients still use the old value: ${loss}`)
  const behind = !writers.isActiveOnly && writers.missing > 0 ? undefined : readers.behind(oldSince)
  return behind?.map((reader) => `${visible(reader)} ${BEHIND}`) ?? [NO_LOG]
}

const BEHIND = 'has not read the new value'
const NO_LOG =
  'cannot determine which clients still use the old value without the current audit log of every Vault node (--audit-log)'
