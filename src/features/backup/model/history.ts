/**
 * Decides which versions of an entry to copy from a backup into Vault. The decision compares only values, so it is safe
 * to repeat: a second run finishes an interrupted restore, and further runs do nothing. Pure.
 */
interface Digested {
  /** Undefined for a deleted version. */
  readonly digest: string | undefined
}

/**
 * Returns the versions to copy from the backup: the older versions whose values Vault has lost, and then the newest
 * version. Returns an empty list if Vault is already up to date. All lists are sorted oldest first.
 */
export function versionsToWrite<One extends Digested>(all: readonly One[], present: readonly Digested[]): One[] {
  // Tasks would briefly read an older version, so a live entry gets none, unless an interrupted restore began it.
  const isLive = present.at(-1)?.digest !== undefined
  const isBegun = present.every(({ digest }, at) => digest === all[at]?.digest)
  const saved = isLive && !isBegun ? all.slice(-1) : all
  const unmatched = present.map(({ digest }) => digest)
  const lost = saved.slice(0, -1).filter(({ digest }) => {
    const at = unmatched.indexOf(digest)
    if (at !== -1) unmatched.splice(at, 1)
    return at === -1
  })
  const isCurrent = lost.length === 0 && present.at(-1)?.digest === saved.at(-1)?.digest
  return isCurrent ? [] : [...lost, ...saved.slice(-1)]
}
