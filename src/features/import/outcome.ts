/**
 * The result of an import as plain data: which objects are in Vault, and whether each one arrives at its reader. Pure.
 */
import type { ImportedEntry } from '../../sources/read/index.ts'
import type { ArrivalFinding } from '../../core/verify/index.ts'
import type { ApplyResult } from '../../core/apply/result.ts'
import type { LeftAlone } from '../../core/reconcile/up-report.ts'

export interface ImportOutcome {
  readonly applied: ApplyResult
  /** What the plan did not touch, because it drifted or is blocked. */
  readonly leftAlone: readonly LeftAlone[]
  /** For each object that is in Vault after the import, whether it arrives at its reader. */
  readonly proof: readonly ArrivalFinding[]
}

/**
 * The entries that Vault has with the value of the source, after the plan was applied: all that were not refused, left
 * alone or interrupted.
 */
export function arrivedEntries(
  entries: readonly ImportedEntry[],
  { applied, leftAlone, planned }: { readonly planned: readonly string[] } & Omit<ImportOutcome, 'proof'>,
): ImportedEntry[] {
  const done = new Set(applied.done.map(({ address }) => address))
  const waiting = new Set(planned.filter((address) => !done.has(address)))
  const alone = new Set(leftAlone.map(({ address }) => address))
  return entries.filter(({ kind, id }) => !waiting.has(`${kind}:${id}`) && !alone.has(`${kind}:${id}`))
}

/** The readers that cannot log in from this machine. Their entries were read back with the user's own login. */
export function untriedReaders(proof: readonly ArrivalFinding[]): string[] {
  return [...new Set(proof.flatMap(({ untriedRole }) => untriedRole ?? []))]
}

/** Whether every selected object is in Vault and arrives at its reader, unless that is one of `untriedReaders`. */
export function isImported({ applied, leftAlone, proof }: ImportOutcome): boolean {
  return applied.notDone.length === 0 && leftAlone.length === 0 && isProved(proof)
}

export function isProved(proof: readonly ArrivalFinding[]): boolean {
  return proof.every(({ outcome }) => outcome.kind === 'equal')
}
