/**
 * The result of an import as plain data: which entries are in Vault, and whether their clients can read them back.
 * Pure.
 */
import type { ImportedEntry } from '../../sources/read/index.ts'
import type { ArrivalFinding } from '../../core/verify/index.ts'
import type { ApplyResult } from '../../core/apply/result.ts'
import type { LeftAlone } from '../../core/reconcile/up-report.ts'

export interface ImportOutcome {
  readonly applied: ApplyResult
  /** The entries that the plan skipped because they have drifted or are blocked. */
  readonly leftAlone: readonly LeftAlone[]
  /** The result of reading back each imported entry with the role that normally reads it, such as Airflow's. */
  readonly proof: readonly ArrivalFinding[]
}

/**
 * Returns the entries that have the source's value in Vault after the plan was applied. Excludes entries that were
 * rejected, skipped, or not written because of an interruption.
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

/**
 * Returns the roles that Plenum could not log in with from this machine. For these roles, Plenum verified the entries
 * with the user's token instead.
 */
export function untriedReaders(proof: readonly ArrivalFinding[]): string[] {
  return [...new Set(proof.flatMap(({ untriedRole }) => untriedRole ?? []))]
}

/**
 * Checks whether every selected entry is in Vault and was read back correctly. If a role cannot log in from this
 * machine, a successful read with the user's own token is sufficient.
 */
export function isImported({ applied, leftAlone, proof }: ImportOutcome): boolean {
  return applied.notDone.length === 0 && leftAlone.length === 0 && isReadBackEqual(proof)
}

export function isReadBackEqual(proof: readonly ArrivalFinding[]): boolean {
  return proof.every(({ outcome }) => outcome.kind === 'equal')
}
