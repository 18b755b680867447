/** Puts what several environments have side by side. Pure: it gets digests and returns none. Also runs in the browser. */
import type { Fingerprint } from '../base/sensitive/index.ts'
import type { DeclaredEntry } from './hub.ts'

type Kind = DeclaredEntry['kind']

export interface Digested {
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
  /** One for each environment. Equal values have the same number, from 1. `left-out`: the overrides want it so. */
  readonly cells: readonly (number | 'missing' | 'left-out')[]
  /** The fields that are not equal wherever the entry is. */
  readonly differing: readonly string[]
}

export interface SecretPlace {
  readonly environment: string
  readonly kind: Kind
  readonly id: string
  readonly field: string
}

export interface EnvironmentComparison {
  readonly formatVersion: 1
  readonly environments: readonly string[]
  readonly entries: readonly ComparedEntry[]
  /** For each secret that more than one environment has: all of its places, under whatever name. */
  readonly sharedSecrets: readonly (readonly SecretPlace[])[]
}

export function matrixOf(columns: readonly Column[]): EnvironmentComparison {
  const all = [...new Map(columns.flatMap(({ entries }) => [...entries]))].sort(([a], [b]) => (a < b ? -1 : 1))
  return {
    formatVersion: 1,
    environments: columns.map(({ environment }) => environment),
    entries: all.map(([address, { kind, id }]) => ({
      kind,
      id,
      ...rowOf(columns.map(({ entries }) => entries.get(address))),
    })),
    sharedSecrets: sharedSecrets(columns),
  }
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

export function sharedSecrets(columns: readonly Column[]): SecretPlace[][] {
  const values = columns.flatMap(({ environment, entries }) =>
    [...entries.values()].flatMap(({ kind, id, fields = [] }) =>
      [...fields].map(([field, one]) => ({ ...one, place: { environment, kind, id, field } })),
    ),
  )
  const places = new Map<Fingerprint, SecretPlace[]>(
    values.flatMap(({ digest, isSecret }) => (isSecret ? [[digest, []]] : [])),
  )
  for (const { digest, isSecret, place } of values)
    if (isSecret || place.kind === 'variable') places.get(digest)?.push(place)
  return [...places.values()].filter((group) => group.some(({ environment }) => environment !== group[0]?.environment))
}
