/**
 * Compares entries across environments. Works on digests of the values and never returns a digest. Pure.
 */
import { WHOLE_URL } from '../base/text/whole-url.ts'
import type { Fingerprint } from '../base/sensitive/index.ts'
import type { DeclaredEntry } from './hub.ts'

type Kind = DeclaredEntry['kind']

export interface Digested {
  /** The names under `env_vars`, each with its field. */
  readonly envVars?: readonly { readonly name: string; readonly field: string }[] | undefined
  readonly kind: Kind
  readonly id: string
  readonly isDeclared: boolean
  /** Undefined when Vault has no value. */
  readonly fields: ReadonlyMap<string, { readonly digest: Fingerprint; readonly isSecret: boolean }> | undefined
}

export interface Column {
  readonly environment: string
  /** By `kind:id`. */
  readonly entries: ReadonlyMap<string, Digested>
}

export interface ComparedEntry {
  readonly kind: Kind
  readonly id: string
  /**
   * One cell per environment. Each distinct value gets a number, so `[1, 1, 2]` means that only the third environment
   * differs. `left-out` means that the environment's overrides exclude the entry.
   */
  readonly cells: readonly (number | 'missing' | 'left-out')[]
  /** The fields that differ between the environments that have the entry. */
  readonly differing: readonly string[]
}

export interface SecretLocation {
  readonly environment: string
  readonly kind: Kind
  readonly id: string
  readonly field: string
  /** The name under `env_vars` that has the field, if any. */
  readonly envVar?: string
}

/** `kind` and `id` name the entry that has the value. */
export interface ComparedEnvVar extends Pick<ComparedEntry, 'kind' | 'id' | 'cells'> {
  readonly name: string
}

export interface EnvironmentComparison {
  readonly formatVersion: 1
  readonly environments: readonly string[]
  readonly entries: readonly ComparedEntry[]
  /** The variables of those entries, if `Digested.envVars` has any. */
  readonly envVars?: readonly ComparedEnvVar[]
  /** Groups of fields that have the same secret value in different environments. */
  readonly sharedSecrets: readonly (readonly SecretLocation[])[]
}

export function matrixOf(columns: readonly Column[]): EnvironmentComparison {
  const all = [...new Map(columns.flatMap(({ entries }) => [...entries]))].sort(([a], [b]) => (a < b ? -1 : 1))
  const envVars = all.flatMap(([address, { kind, id, envVars: listed = [] }]) =>
    listed.map(({ name, field }) => {
      const row = columns.map(({ entries }) => onlyField(entries.get(address), field))
      return { name, kind, id, cells: rowOf(row).cells }
    }),
  )
  return {
    formatVersion: 1,
    environments: columns.map(({ environment }) => environment),
    entries: all.map(([address, { kind, id }]) => ({
      kind,
      id,
      ...rowOf(columns.map(({ entries }) => entries.get(address))),
    })),
    ...(envVars.length > 0 && { envVars }),
    sharedSecrets: sharedSecrets(columns),
  }
}

function onlyField(entry: Digested | undefined, field: string): Digested | undefined {
  if (field === WHOLE_URL) return entry
  const value = entry?.fields?.get(field)
  return entry && { ...entry, fields: value && new Map([[field, value]]) }
}

function rowOf(row: readonly (Digested | undefined)[]): Pick<ComparedEntry, 'cells' | 'differing'> {
  const present = row.flatMap((one) => one?.fields ?? [])
  const names = [...new Set(present.flatMap((fields) => [...fields.keys()]))].sort()
  const differing = names.filter((name) => new Set(present.map((fields) => fields.get(name)?.digest)).size > 1)
  const variantOf = (fields: (typeof present)[number]): string =>
    differing.map((name) => fields.get(name)?.digest).join()
  const variants = [...new Set(present.map(variantOf))]
  const isDeclared = row.some((one) => one?.isDeclared)
  const cells = row.map((one) => {
    if (one?.fields !== undefined) return variants.indexOf(variantOf(one.fields)) + 1
    return isDeclared && one === undefined ? 'left-out' : 'missing'
  })
  return { cells, differing }
}

export function sharedSecrets(columns: readonly Column[]): SecretLocation[][] {
  const values = columns.flatMap(({ environment, entries }) =>
    [...entries.values()].flatMap(({ kind, id, fields = [], envVars }) => {
      const names = new Map(envVars?.map(({ field, name }) => [field, { envVar: name }]))
      return [...fields].map(([field, one]) => ({
        ...one,
        place: { environment, kind, id, field, ...names.get(field) },
      }))
    }),
  )
  const places = new Map<Fingerprint, SecretLocation[]>(
    values.flatMap(({ digest, isSecret }) => (isSecret ? [[digest, []]] : [])),
  )
  for (const { digest, isSecret, place } of values)
    if (isSecret || place.kind === 'variable') places.get(digest)?.push(place)
  return [...places.values()].filter((group) => group.some(({ environment }) => environment !== group[0]?.environment))
}
