/** Records the values of revoked entries, and finds where those values are still stored. */
import { unlessDenied } from '../../core/apply/index.ts'
import { type Entry, isLive, versionOf } from '../../core/entries/entry.ts'
import { fieldTitle } from '../../core/entries/env-vars.ts'
import type { Session } from '../../core/entries/find.ts'
import { readInventory } from '../../core/entries/inventory.ts'
import { variablePlaces } from '../../core/entries/variable-places.ts'
import { recordRevoked, RevokedValues } from '../../core/replaced/index.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { describeReference, fieldsOf } from '../../hub/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { readSecret } from '../../vault/index.ts'
import type { Scope } from './scope.ts'
import { plenum } from '../../base/findings/command-line.ts'

export const valuesNotRecorded = (): string =>
  `this token is not allowed to record which values were revoked. Once a revoked value drops out of the entry's version history, ${plenum('apply')} could write it to Vault again`

/**
 * Records which values were revoked, so that `plenum apply` refuses to write them again. Returns false if the token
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
  return (await unlessDenied(() => recordRevoked(session, versioned))) !== 'hidden'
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
 * that this token can read. `except` names the entries and projects to skip, such as `connection:broker` or
 * `project:trading`.
 * @throws {CommandError | VaultError}
 */
export async function fieldsWithRevokedValues(session: Session, except: readonly string[] = []): Promise<string[]> {
  const { client, mount, signal } = session
  const revoked = new RevokedValues(session)
  const isLeftOut = ({ kind, id, project }: Entry): boolean =>
    except.includes(`${kind}:${id}`) || except.includes(`project:${project}`)
  const entries = (await readInventory(session)).filter((entry) => isLive(entry.stored) && !isLeftOut(entry))
  const found = await mapBounded(entries, client.pace, async (entry) => {
    const read = await unlessDenied(() => readSecret(client, mount, entry.path, { exactNumbers: true, signal }))
    const fields = read !== 'hidden' && read.kind === 'found' ? fieldsOf(entry, read.data) : new Map()
    const names: string[] = []
    for (const field of fields.keys()) if (await revoked.has(entry, fields, field)) names.push(fieldTitle(entry, field))
    return names
  })
  return found.flat()
}
