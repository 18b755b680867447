/** Records the values of revoked entries, and finds where those values are still stored. */
import { unlessDenied } from '../../core/apply/index.ts'
import { type Entry, isLive, versionOf } from '../../core/entries/entry.ts'
import { fieldTitle } from '../../core/entries/env-vars.ts'
import type { Session } from '../../core/entries/find.ts'
import { readInventory } from '../../core/entries/inventory.ts'
import { variablePlaces } from '../../core/entries/variable-places.ts'
import { withStore } from '../../core/entries/write.ts'
import { recordRevoked, RevokedValues } from '../../core/replaced/index.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { writeMarks } from '../../core/store/index.ts'
import { REVOKED_VERSION } from '../../hub/formats/marks.ts'
import { describeReference, fieldsOf } from '../../hub/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { readSecret } from '../../vault/index.ts'
import type { RevokedField } from '../../vault/kv-mount.ts'
import type { Scope } from './scope.ts'
import { plenum } from '../../base/findings/command-line.ts'

export const valuesNotRecorded = (): string =>
  `this token is not allowed to record which values were revoked. Once a revoked value drops out of the entry's version history, ${plenum('apply')} could write it to Vault again`

/**
 * Records which values were revoked, so that no command writes them again. Returns false if the token
 * lacks permission.
 * @throws {CommandError | VaultError}
 */
export async function rememberValues(
  session: Session,
  { of, owned, deleted }: Pick<Scope, 'of' | 'owned' | 'deleted'>,
): Promise<boolean> {
  const versioned = [...owned, ...deleted].map((entry) => ({
    ...entry,
    version: versionOf(entry),
    isNamed: of === `${entry.kind}:${entry.id}`,
  }))
  const record = async (): Promise<void> => {
    await recordRevoked(session, versioned)
    const revoked = new RevokedValues(session)
    await mapBounded([...owned, ...deleted], session.client.pace, async (entry) => {
      const isSuspect = !isLive(entry.stored) || (await revokedFieldsOf(session, revoked, entry)).length > 0
      if (isSuspect) await markRevoked(session, entry, true)
    })
  }
  return (await unlessDenied(record)) !== 'hidden'
}

/** Sets or clears the mark that keeps the entry's present versions from being undeleted. */
export async function markRevoked(session: Session, entry: Entry, isRevoked: boolean): Promise<void> {
  if (versionOf(entry) === 0) return
  await withStore(session, entry, async (kv, { path, version }) =>
    writeMarks(kv, await kv.readState(path), ({ [REVOKED_VERSION]: _old, ...rest }) =>
      isRevoked ? { ...rest, [REVOKED_VERSION]: String(version) } : rest,
    ),
  )
}

/**
 * Lists the environment variables and files that the entry's fields come from. They still contain the old value after
 * it is replaced in Vault.
 */
export function sourcesToUpdate(open: OpenHub, entry: Entry): string[] {
  return [...(entry.declared?.fields ?? [])].flatMap(([field, one]) => {
    if (one.kind === 'env')
      return `${visible(field)} comes from ${one.name} in ${variablePlaces(open, entry, one.name)}`
    return one.kind === 'file' ? `${visible(field)} comes from ${describeReference(one, open.hub)}` : []
  })
}

/**
 * Lists the fields that still contain a revoked value, such as `password of connection broker`. Searches the entries
 * that this token can read. `isWanted` gets the names that revoke an entry, such as `connection:broker` and
 * `project:trading`.
 * @throws {CommandError | VaultError}
 */
export async function fieldsWithRevokedValues(
  session: Session,
  isWanted: (names: readonly string[]) => boolean = () => true,
): Promise<string[]> {
  const revoked = new RevokedValues(session)
  const entries = (await readInventory(session)).filter(
    ({ kind, id, project, stored }) => isLive(stored) && isWanted([`${kind}:${id}`, `project:${project}`]),
  )
  const found = await mapBounded(entries, session.client.pace, async (entry) =>
    (await revokedFieldsOf(session, revoked, entry)).map(({ field }) => fieldTitle(entry, field)),
  )
  return [...new Set(found.flat())]
}

/** Includes the teams' copies, which keep the old value if a command was interrupted. */
export async function revokedFieldsOf(
  { client, mount, signal }: Session,
  revoked: RevokedValues,
  entry: Entry,
): Promise<RevokedField[]> {
  const fields: RevokedField[] = []
  for (const path of [entry.path, ...(entry.copies ?? [])]) {
    const read = await unlessDenied(() => readSecret(client, mount, path, { exactNumbers: true, signal }))
    if (read === 'hidden' || read.kind !== 'found') continue
    fields.push(...(await revoked.fieldsIn(entry, fieldsOf(entry, read.data))))
  }
  return fields
}
