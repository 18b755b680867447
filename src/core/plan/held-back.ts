/** Turns a write that would take a value back into drift, and blocks one that takes a secret from a sample file. Pure. */
import { idOf } from './address.ts'
import type { ActualEntry, Blocked, Change, Drift, Hold, Return, Verdict } from './plan.ts'

export const SAMPLE_HINT = 'set the real value in the environment, or in a file that comes earlier in env_files'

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
  const { returns, samples, refusal } = hold
  if (refusal !== undefined) return { kind: 'blocked', blocked: { kind, address, ...refusal } }
  if (samples.length > 0)
    return { kind: 'blocked', blocked: { kind, address, text: samplesText(samples), hint: SAMPLE_HINT } }
  if (overwrite) return { kind: 'change', change: { ...verdict.change, returns } }
  const changedAt = actual?.changedAt ?? 0
  return { kind: 'drift', drift: { kind, address, reason: 'goes-back', version: cas, changedAt, fields, returns } }
}

/** An entry stays while the one that takes its place is held back. */
export function heldDeletions(deletions: readonly Change[], drifted: readonly Drift[]): Blocked[] {
  const successors = new Map(
    drifted.flatMap(({ address, returns = [] }) => returns.map(({ of }) => [of, address] as const)),
  )
  return deletions.flatMap(({ kind, address }) => {
    const successor = successors.get(address)
    if (successor === undefined) return []
    const text = `no longer declared, and not deleted while ${idOf(successor)} is held back`
    return { kind, address, text, hint: '`plenum rename` gives an entry a new id, and keeps its value' }
  })
}

export function samplesText(samples: Hold['samples']): string {
  const from = samples.map(({ field, source }) => `${field} comes from ${source}`).join('; ')
  return `${from}: a sample file never replaces a secret`
}

/** `password goes back to the value of version 3, from BROKER_PASSWORD in .env` */
export function returnsText(returns: readonly Return[]): string {
  return returns
    .map(({ field, reason, version, of, source }) => {
      const revoked = reason === 'revoked' ? 'revoked ' : ''
      const value = version === null ? `a ${reason} value` : `the ${revoked}value of version ${version}`
      return `${field} goes back to ${value}${of === undefined ? '' : ` of ${idOf(of)}`}${source === undefined ? '' : `, from ${source}`}`
    })
    .join('; ')
}

export function returnsHint(returns: readonly Return[]): string {
  if (returns.some(({ isAfterDeletion }) => isAfterDeletion))
    return 'the newest version is deleted, and may have another value: `plenum restore` brings it back, --overwrite writes this one'
  return returns.every(({ reason }) => reason === 'set')
    ? 'these files lack a change that `plenum set` made: commit or pull it, or undo it with --overwrite'
    : 'update that source, or go back on purpose with `plenum restore` or --overwrite'
}
