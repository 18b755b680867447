/**
 * Stops a plan from making certain writes. A write that would revert a field, or drop one that must be kept, is reported
 * as drift. A write that takes a secret from a sample file is blocked. Pure.
 */
import { idOf } from './address.ts'
import type { ActualEntry, Blocked, Change, Drift, Hold, RevertedField, Verdict } from './plan.ts'
import { plenum } from '../../base/findings/command-line.ts'

const SAMPLE_HINT = 'set the real value in the environment, or in a file that comes earlier in env_files'

export function heldBack(
  verdict: Verdict,
  actual: ActualEntry | undefined,
  hold: Hold | undefined,
  overwrite: boolean,
): Verdict {
  if (verdict.kind === 'drift' && hold !== undefined && hold.returns.length > 0)
    return { kind: 'drift', drift: { ...verdict.drift, returns: hold.returns } }
  if (hold === undefined || verdict.kind !== 'change') return verdict
  const { kind, address, cas, fields } = verdict.change
  const { returns, samples, refusal, recovery, removal: held } = hold
  if (held !== undefined)
    return {
      kind: 'drift',
      drift: { kind, address, reason: 'removal', version: cas, changedAt: 0, fields, held, returns },
    }
  if (refusal !== undefined) return { kind: 'blocked', blocked: { kind, address, ...refusal } }
  if (samples.length > 0)
    return { kind: 'blocked', blocked: { kind, address, text: samplesText(samples), hint: SAMPLE_HINT } }
  const change = { ...verdict.change, ...(recovery && { recovery }) }
  if (returns.length === 0) return { kind: 'change', change }
  if (overwrite && !hasRevoked(returns)) return { kind: 'change', change: { ...change, returns } }
  const changedAt = actual?.changedAt ?? 0
  return { kind: 'drift', drift: { kind, address, reason: 'goes-back', version: cas, changedAt, fields, returns } }
}

/**
 * When an entry's ID changes in plenum.yaml, the plan deletes the old entry and creates a new one. This function blocks
 * the deletion if the new entry cannot be written.
 */
export function heldDeletions(deletions: readonly Change[], drifted: readonly Drift[]): Blocked[] {
  const successors = new Map(
    drifted.flatMap(({ address, returns = [] }) => returns.map(({ of }) => [of, address] as const)),
  )
  return deletions.flatMap(({ kind, address }) => {
    const successor = successors.get(address)
    if (successor === undefined) return []
    const text = `this entry is no longer declared, but is kept until its replacement, ${idOf(successor)}, can be written`
    return { kind, address, text, hint: `run ${plenum('rename')} to change an entry's ID and keep its value` }
  })
}

export function samplesText(samples: Hold['samples']): string {
  const from = samples.map(({ field, source }) => `${field} comes from ${source}`).join('; ')
  return `${from}: a sample file's value is not written to this environment`
}

/**
 * Describes the reverted fields, for example `password would revert to the value of version 3, from BROKER_PASSWORD in
 * .env`.
 */
export function revertsText(returns: readonly RevertedField[]): string {
  return returns
    .map(({ field, reason, version, of, source }) => {
      const revoked = reason === 'revoked' ? 'revoked ' : ''
      const value = version === null ? `a ${reason} value` : `the ${revoked}value of version ${version}`
      return `${field} would revert to ${value}${of === undefined ? '' : ` of ${idOf(of)}`}${source ? `, from ${source}` : ''}`
    })
    .join('; ')
}

export function hasRevoked(returns: readonly RevertedField[]): boolean {
  return returns.some(({ reason }) => reason === 'revoked')
}

export function revertsHint(returns: readonly RevertedField[]): string {
  if (hasRevoked(returns))
    return `replace the value at its source. If the revocation was a false alarm, run ${plenum('revoke NAME --accept')}`
  if (returns.some(({ isAfterDeletion }) => isAfterDeletion))
    return `the newest version in Vault is deleted, and may differ from the declared value. Run ${plenum('restore')} to recover that version, or pass --overwrite to write the declared value`
  return returns.every(({ reason }) => reason === 'set')
    ? `your files are missing a change made with ${plenum('set')}: commit or pull that change, or pass --overwrite to undo it`
    : `update the value at its source. To revert to the old value on purpose, run ${plenum('restore')} or pass --overwrite`
}
