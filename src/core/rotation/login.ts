/**
 * Reads and writes the result of an entry's last test: whether the database or service accepted the entry's value. The
 * value itself is not read.
 */
import { type LoginState, loginMark, readLoginMark, type RotationRule } from '../../hub/index.ts'
import { type Entry, isLive, versionOf } from '../entries/entry.ts'
import type { Session } from '../entries/find.ts'
import { withStore } from '../entries/write.ts'
import { requireUnchanged, writeMarks } from '../store/index.ts'

/**
 * Returns the recorded result of testing an entry's value. Returns null if there is no database or service to test
 * against, if the entry has no value, or if it was never rotated or tested.
 */
export function loginStateOf(entry: Entry, { by }: RotationRule, rotatedAt: number | null): LoginState | null {
  const { stored } = entry
  if (by === 'generate' || stored === undefined || !isLive(stored)) return null
  const mark = readLoginMark(stored.customMetadata)
  if (mark !== undefined) return mark.version === versionOf(entry) ? mark.state : 'untested'
  return rotatedAt === null ? null : 'untested'
}

/**
 * Whether retrying the login could lock the account. MySQL and MariaDB can lock an account after several failed logins,
 * so scheduled runs must not retry a rejected password.
 */
export function mayLockAccount({ by, login }: { by: RotationRule['by']; login: LoginState | null }): boolean {
  return by === 'mysql' && login === 'stale'
}

/**
 * Stores a test result in the entry's metadata.
 * @throws {CommandError | VaultError} 'entry-race' if `version` is no longer the latest
 */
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
