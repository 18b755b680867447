/**
 * Adapts an entry's versions to what plenum.yaml declares for the target environment.
 *
 * Invariant: running `plenum apply` in the target right after a promotion does not change the entry's value.
 * Environment-specific fields therefore get the target's value in every copied version. A field is environment-specific
 * if either environment overrides it, or if the target's configuration gives it a different value.
 */
import { randomBytes } from 'node:crypto'
import { entryData, entryFoldersOf, sourceField } from '../../core/apply/index.ts'
import {
  assembleData,
  type DeclaredEntry,
  fieldsOf,
  flattenData,
  isOverridden,
  type ResolvedField,
  resolveEntry,
} from '../../hub/index.ts'
import type { SecretData } from '../../vault/index.ts'
import { differences, type Values } from '../../core/entries/content.ts'
import type { Version } from './versions-to-copy.ts'
import type { Side } from './side.ts'
import { fieldsKeptByRule } from '../../hub/rotation-methods.ts'

interface Shaping {
  readonly to: Side
  /** The entry's declaration for the target. `inSource` is its declaration for the source. */
  readonly declared: DeclaredEntry
  readonly inSource: DeclaredEntry | undefined
  /** The entry's current data in the target. */
  readonly present: SecretData | undefined
  /** Returns the latest data that this promotion will write to `path`. Used to resolve references to other entries. */
  readonly coming: (path: string) => SecretData | undefined
}

export interface Shaped {
  readonly versions: readonly Version[]
  /** The fields that do not come from the source. */
  readonly own: readonly string[]
}

/**
 * Adapts `versions` to the target's declaration. If `versions` is empty, builds the entry from its declaration alone.
 * @throws {ApplyError | HubReferenceError | VaultError}
 */
export async function shape(versions: readonly Version[], shaping: Shaping): Promise<Shaped> {
  const { declared, inSource, present } = shaping
  const { kind } = declared
  const flat = (data: SecretData | undefined): Values => (data === undefined ? new Map() : flattenData(kind, data))
  // A Snowflake key and its passphrase must come from the same environment.
  const withPassword = fieldsKeptByRule(declared)
  const isOverriddenField = (field: string): boolean =>
    [declared, inSource].some(
      (one) => one !== undefined && isOverridden(one, withPassword.includes(field) ? 'password' : field),
    )
  const newest = versions.at(-1)
  const given = newest === undefined ? [] : [...fieldsOf(declared, newest.data)]
  const stays = (field: string): boolean =>
    newest === undefined || !withPassword.includes(field) || isOverriddenField(field)
  const data = await declaredData(
    new Map([
      ...[...flat(present)].filter(([field]) => stays(field)),
      ...given.filter(([field]) => !isOverriddenField(field)),
    ]),
    shaping,
  )
  const wanted = flat(data)
  const own = new Set([
    ...differences(flat(newest?.data), wanted).keys(),
    ...[...wanted.keys()].filter(isOverriddenField),
  ])
  if (own.size === 0 && declared.override === undefined && inSource?.override === undefined)
    return { versions, own: [] }
  // Copy only the fields that are not environment-specific. Also skip a connection URI or an unparsed `extra` string,
  // because either could contain such a field.
  const isCopied = (field: string): boolean =>
    !own.has(field) &&
    !isOverriddenField(field) &&
    !(kind === 'connection' && ['conn_uri', 'uri', 'extra'].includes(field))
  const older = versions.slice(0, -1).map(({ version, data: old }) => {
    const fields = [
      ...[...fieldsOf(declared, old)].filter(([field]) => isCopied(field)),
      ...[...wanted].filter(([field]) => own.has(field)),
    ]
    return { version, data: assembleData(kind, new Map(fields)) }
  })
  return { versions: [...older, { version: newest?.version ?? 0, data }], own: [...own].sort() }
}

/** Builds the entry's data from its declaration. `kept` supplies the values of `generate` and `prompt` fields. */
function declaredData(kept: Values, { to, declared, coming }: Shaping): Promise<SecretData> {
  const places = entryFoldersOf(to.hub)
  const followed = (field: ResolvedField): ResolvedField => {
    if (field.kind !== 'vault') return field
    const data = coming(field.path)
    const value = data && sourceField(places, field.path, data, field.field)
    return value === undefined ? field : { kind: 'value', value }
  }
  const fields = new Map([...resolveEntry(declared, to).fields].map(([name, field]) => [name, followed(field)]))
  return entryData(
    { entry: declared, fields },
    { present: kept, answers: new Map() },
    { client: to.client, mount: to.mount, places, random: randomBytes },
  )
}
