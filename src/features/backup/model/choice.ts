/** Decides when a restore must not choose among the backups of several stores, and lists them for the user. Pure. */
import { isoMinute } from '../../../base/text/time.ts'
import type { Backup } from '../../../core/backups/stored.ts'

const SHOWN_PER_ORIGIN = 3

/** What `origin` is the ID of. */
export function originNoun({ server }: Pick<Backup, 'server'>): string {
  return server === 'plenum' ? 'store' : 'cluster'
}

/**
 * Why the running store may be one that replaced a lost one, so that its backups are not what a restore is after.
 * `all` has the newest first. An embedded store is created without a question, so it is enough that it came later.
 */
export function doubtAbout(
  running: string,
  all: readonly Pick<Backup, 'server' | 'origin' | 'declared'>[],
): string | undefined {
  const newest = all.find(({ origin }) => origin === running)
  if (newest === undefined) return 'none of the running one'
  if ((newest.declared?.missing ?? 0) > 0) return 'the newest of the running one lacks declared entries'
  if (newest.server === 'plenum' && all.at(-1)?.origin !== running) return 'the running one is not the first of them'
  return undefined
}

/** One line for each of the newest backups of every origin. */
export function choicesOf(all: readonly Backup[], running: string | undefined): string[] {
  const counts = new Map<string, number>()
  return all.flatMap((one) => {
    const { name, takenAt, origin, declared } = one
    const count = (counts.get(origin) ?? 0) + 1
    counts.set(origin, count)
    if (count > SHOWN_PER_ORIGIN) return []
    const entries =
      declared === undefined
        ? 'entries not counted'
        : `${declared.total - declared.missing} of ${declared.total} declared entries`
    const of = `${originNoun(one)} ${origin.slice(0, 8)}${origin === running ? ' (running)' : ''}`
    return `${name}  ${isoMinute(takenAt)}  ${entries}  ${of}`
  })
}
