/**
 * Gives the versions of an entry the form that the target declares.
 *
 * Invariant: the newest version is what an apply in the target would leave alone. A field that either environment
 * overrides, or that the target's files decide otherwise, has the target's value in every version.
 */
import { randomBytes } from 'node:crypto'
import { entryData, placesOf, sourceField } from '../../core/apply/index.ts'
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

interface Shaping {
  readonly to: Side
  /** As the target declares it, and as the source does. */
  readonly declared: DeclaredEntry
  readonly inSource: DeclaredEntry | undefined
  /** What the target has now. */
  readonly present: SecretData | undefined
  /** The newest data that this promotion gives to another path. */
  readonly coming: (path: string) => SecretData | undefined
}

export interface Shaped {
  readonly versions: readonly Version[]
  /** The fields that do not come from the source. */
  readonly own: readonly string[]
}

/** Without `versions`, the entry is made from its declaration alone. @throws {ApplyError | HubReferenceError | VaultError} */
export async function shape(versions: readonly Version[], shaping: Shaping): Promise<Shaped> {
  const { declared, inSource, present } = shaping
  const { kind } = declared
  const flat = (data: SecretData | undefined): Values => (data === undefined ? new Map() : flattenData(kind, data))
  const isSetApart = (field: string): boolean =>
    [declared, inSource].some((one) => one !== undefined && isOverridden(one, field))
  const newest = versions.at(-1)
  const given = newest === undefined ? [] : [...fieldsOf(declared, newest.data)]
  const data = await declaredData(
    new Map([...flat(present), ...given.filter(([field]) => !isSetApart(field))]),
    shaping,
  )
  const wanted = flat(data)
  const own = new Set([...differences(flat(newest?.data), wanted).keys(), ...[...wanted.keys()].filter(isSetApart)])
  if (own.size === 0 && declared.override === undefined && inSource?.override === undefined)
    return { versions, own: [] }
  // A URI or an extra that cannot be taken apart may hold any field.
  const travels = (field: string): boolean =>
    !own.has(field) && !isSetApart(field) && !(kind === 'connection' && ['conn_uri', 'uri', 'extra'].includes(field))
  const older = versions.slice(0, -1).map(({ version, data: old }) => {
    const fields = [
      ...[...fieldsOf(declared, old)].filter(([field]) => travels(field)),
      ...[...wanted].filter(([field]) => own.has(field)),
    ]
    return { version, data: assembleData(kind, new Map(fields)) }
  })
  return { versions: [...older, { version: newest?.version ?? 0, data }], own: [...own].sort() }
}

/** `kept` has the values for `generate` and `prompt`. */
function declaredData(kept: Values, { to, declared, coming }: Shaping): Promise<SecretData> {
  const places = placesOf(to.hub)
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
