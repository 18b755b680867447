/**
 * Decides which versions of a backed-up entry are written on top of the present ones. It looks at values alone, so a
 * second run finishes one that was cut off, and after that finds nothing to do. Pure.
 */
interface Digested {
  /** Undefined for a deleted version. */
  readonly digest: string | undefined
}

/** The older versions whose values Vault no longer has, then the backup's newest. Lists begin with the oldest. */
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
