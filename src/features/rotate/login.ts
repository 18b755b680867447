/** Reads and records what is known about an entry's login at its provider. Needs no value. */
import { type LoginState, loginMark, readLoginMark, type RotationRule } from '../../hub/index.ts'
import { type Entry, isLive, versionOf } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { withStore } from '../../core/entries/write.ts'
import { requireUnchanged, writeMarks } from '../../core/store/index.ts'

/** Null if there is no provider or no value, or if the entry was never rotated or tested. */
export function loginStateOf(entry: Entry, { by }: RotationRule, rotatedAt: number | null): LoginState | null {
  const { stored } = entry
  if (by === 'generate' || stored === undefined || !isLive(stored)) return null
  const mark = readLoginMark(stored.customMetadata)
  if (mark !== undefined) return mark.version === versionOf(entry) ? mark.state : 'untested'
  if (rotatedAt === null) return null
  // Earlier releases wrote no mark.
  return stored.versions.at(-1)?.createdAt === rotatedAt ? 'works' : 'untested'
}

/** MySQL and MariaDB can count failed logins, so a timer must not repeat one. */
export function mayLockAccount({ by, login }: { by: RotationRule['by']; login: LoginState | null }): boolean {
  return by === 'mysql' && login === 'stale'
}

/** @throws {CommandError | VaultError} 'entry-race' if `version` is no longer the newest */
export async function recordLogin(
  session: Session,
  entry: Entry,
  state: LoginState,
  version: number = versionOf(entry),
): Promise<void> {
  if (entry.declared?.rotate?.by === 'generate') return
  await withStore(session, entry, async (kv) => {
    const seen = await requireUnchanged(kv, { path: entry.path, version })
    await writeMarks(kv, seen, (present) => ({ ...present, ...loginMark(state, version) }))
  })
}
