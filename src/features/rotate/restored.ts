/** Marks restored entries as untested, also where the backup predates a move or a rename. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { entryFoldersOf } from '../../core/apply/locate.ts'
import { declaredEntry, isLive, undeclaredEntry } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { type DeclaredEntry, isCopy, isMarked, isMarkedForOther, readLoginMark } from '../../hub/index.ts'
import { listAllSecrets, readSecretVersions } from '../../vault/index.ts'
import { recordLogin } from '../../core/rotation/login.ts'

/** @throws {CommandError | VaultError} */
export async function markRestored(session: Session, entries: readonly DeclaredEntry[]): Promise<void> {
  const { client, mount, signal } = session
  const elsewhere = await mapBounded(entries, client.pace, async (declared) => {
    const stored = await readSecretVersions(client, mount, declared.path, signal)
    if (!isLive(stored) || isCopy(stored?.customMetadata ?? {})) return [declared]
    await recordLogin(session, declaredEntry(declared, stored), 'untested')
    return []
  })
  await markAtFormerPaths(session, elsewhere.flat())
}

/** The apply or rename that moves an entry to its declared path takes the mark along. */
async function markAtFormerPaths(session: Session, entries: readonly DeclaredEntry[]): Promise<void> {
  const { hub, client, mount, signal } = session
  const declared = new Set(hub.entries.map(({ path }) => path))
  for (const { kind, folder } of entryFoldersOf(hub)) {
    const ids = entries.flatMap((one) => (one.kind === kind ? one.id : []))
    if (ids.length === 0) continue
    const names = await listAllSecrets(client, mount, folder, { concurrency: client.pace, signal })
    const paths = names.map((name) => `${folder}/${name}`).filter((path) => !declared.has(path))
    await mapBounded(paths, client.pace, async (path) => {
      const stored = await readSecretVersions(client, mount, path, signal)
      if (stored === undefined || !isLive(stored)) return
      const marks = stored.customMetadata
      if (isMarkedForOther(marks, hub.name)) return
      if (readLoginMark(marks) === undefined && !(isMarked(marks) && ids.some((id) => path.endsWith(`/${id}`)))) return
      for (const entry of undeclaredEntry(hub, path, stored)) await recordLogin(session, entry, 'untested')
    })
  }
}
