/**
 * Decides whether Airflow has stopped using its old secret ID after a renewal. Each function returns a reason to keep
 * the old secret ID, or undefined. Pure.
 *
 * A lack of recent use proves nothing. An idle scheduler can hold the old secret ID for weeks, while tasks on the same
 * host use the new one. Plenum therefore requires two kinds of evidence. Airflow's processes on this machine must have
 * restarted, and the audit log must show that there were no other clients.
 *
 * Vault's timestamps are never compared with this machine's clock.
 */
import type { SecretIdInfo } from '../../vault/index.ts'
import type { AirflowProcess } from './processes.ts'
import type { Uses } from '../../core/credentials/uses.ts'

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
    : 'no Airflow process on this machine appears to use the new secret ID'
}

export interface Succession {
  readonly role: string
  readonly old: Pick<SecretIdInfo, 'createdAt' | 'metadata'>
  readonly current: Pick<SecretIdInfo, 'metadata'>
}

/**
 * Returns undefined if the audit logs prove that the old secret ID is no longer used. Otherwise returns the reason to
 * keep that secret ID. `here` lists this machine's addresses.
 */
export function auditLogGap(
  uses: Uses,
  { role, old, current }: Succession,
  here: readonly string[],
): string | undefined {
  if (uses.since === undefined) return 'no audit log is available to show who has used the old secret ID'
  if (!uses.isWhole || uses.since > old.createdAt)
    return 'the available audit logs do not cover the whole time since the old secret ID was issued'
  const [before, after] = [uses.of(role, old.metadata), uses.of(role, current.metadata)]
  const far = [...(before?.addresses ?? [])].find((address) => !here.includes(address))
  if (far !== undefined)
    return `a client at ${far || 'an unknown address'} used the old secret ID, and Plenum cannot tell whether that client has restarted`
  if (after === undefined) return 'the new secret ID has not been used yet'
  return before !== undefined && before.last >= after.last
    ? 'the old secret ID was used more recently than the new one'
    : undefined
}
