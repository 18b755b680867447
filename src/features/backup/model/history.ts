/**
 * Decides which versions of a backed-up entry to write on top of the entry's versions in Vault. The decision depends
 * only on the values. A second run therefore finishes an interrupted restore, and further runs do nothing. Pure.
 */
interface Digested {
  /** Undefined for a deleted version. */
  readonly digest: string | undefined
}

/**
 * Returns the backup's versions to write: first the older versions whose values Vault no longer has, and then the
 * newest version. All lists are sorted oldest first.
 */
export function versionsToWrite<One extends Digested>(saved: readonly One[], present: readonly Digested[]): One[] {
  const unmatched = present.map(({ digest }) => digest)
  const lost = saved.slice(0, -1).filter(({ digest }) => {
    const at = unmatched.indexOf(digest)
    if (at !== -1) unmatched.splice(at, 1)
    return at === -1
  })
  const isCurrent = lost.length === 0 && present.at(-1)?.digest === saved.at(-1)?.digest
  return isCurrent ? [] : [...lost, ...saved.slice(-1)]
}
