/**
 * Decides whether Airflow has let go of a replaced secret-id. Each function gives a reason to keep it, or none. Pure.
 *
 * Silence proves nothing: an idle scheduler holds the old one for weeks, while tasks at its address use the new one. So
 * the processes must show a restart, and the audit log that there were no others. No time of the server is compared
 * with one of this machine.
 */
import type { SecretIdInfo } from '../../vault/index.ts'
import type { AirflowProcess } from './processes.ts'
import type { Uses } from './uses.ts'

export function processGap(
  processes: readonly AirflowProcess[],
  folder: string,
  writtenAt: number,
): string | undefined {
  const older = processes.filter(({ startedAt }) => startedAt <= writtenAt).map(({ pid }) => pid)
  if (older.length > 0)
    return `Airflow has not restarted (process ${older.slice(0, 5).join(', ')}${older.length > 5 ? ', …' : ''})`
  return processes.some((one) => one.reads(folder))
    ? undefined
    : 'no process of Airflow is seen to read the new one on this machine'
}

export interface Succession {
  readonly role: string
  readonly old: Pick<SecretIdInfo, 'createdAt' | 'metadata'>
  readonly current: Pick<SecretIdInfo, 'metadata'>
}

/** `here` are the addresses of this machine. */
export function auditLogGap(
  uses: Uses,
  { role, old, current }: Succession,
  here: readonly string[],
): string | undefined {
  if (uses.since === undefined) return 'no audit log here says who has used it'
  if (!uses.isWhole || uses.since > old.createdAt) return 'the audit logs here do not cover its whole life'
  const [before, after] = [uses.of(role, old.metadata), uses.of(role, current.metadata)]
  const far = [...(before?.addresses ?? [])].find((address) => !here.includes(address))
  if (far !== undefined) return `it was used from ${far || 'an unknown address'}, where Plenum sees no restart`
  if (after === undefined) return 'nobody has used the new one yet'
  return before !== undefined && before.last >= after.last ? 'it was used later than the new one' : undefined
}
