/**
 * Finds credentials that are stored under several names. Values are compared by keyed hash, and are never stored or
 * shown.
 *
 * A match is reported only if at least one of the values is a credential: twenty variables with the value `eu` are not
 * a problem. Every field of a service secret counts as a credential. Other fields and variables count if they have a
 * name such as `password`. Credentials are compared with each other, and with all variables and environment variables.
 * Short values are ignored, because they are usually ordinary words.
 */
import type { JsonObject } from '../../airflow/index.ts'
import { isSecretName } from '../../airflow/detect/index.ts'
import { flattenData, splitFieldPath } from '../../hub/index.ts'
import {
  type Fingerprint,
  type FingerprintKey,
  fingerprint,
  type Json,
  type Sensitive,
} from '../../base/sensitive/index.ts'
import type { FoundEntry } from './found.ts'
import type { Duplicate } from './selection.ts'

export interface Named {
  readonly kind: FoundEntry['kind']
  readonly id: string
  readonly data: Sensitive<JsonObject>
}

/** The minimum length, in characters, of a value that is checked for duplicates. */
const MIN_LENGTH = 6

export function duplicatesOf(all: readonly Named[], key: FingerprintKey): readonly Duplicate[] {
  const groups = new Map<Fingerprint, { readonly names: Set<string>; isSecret: boolean }>()
  for (const { name, value, isSecret } of all.flatMap(partsOf)) {
    const mark = fingerprint(value, key)
    const group = groups.get(mark) ?? { names: new Set(), isSecret: false }
    group.names.add(name)
    group.isSecret ||= isSecret
    groups.set(mark, group)
  }
  return [...groups.values()]
    .filter(({ names, isSecret }) => isSecret && names.size > 1)
    .map(({ names }) => ({ names: [...names] }))
}

interface Part {
  readonly name: string
  readonly value: Sensitive<Json>
  readonly isSecret: boolean
}

function partsOf({ kind, id, data }: Named): Part[] {
  const fields = flattenData(kind === 'name' ? 'variable' : kind, data)
  return [...fields].flatMap(([field, value]): Part[] => {
    const isOne = kind === 'variable' || kind === 'name'
    const isSecret = kind === 'secret' || isSecretName(isOne ? id : field)
    if (!isSecret && !isOne) return []
    const name = isOne
      ? `${kind} ${id}`
      : `${kind} ${id}: ${kind === 'secret' ? splitFieldPath(field).join('.') : field}`
    return value.map(isLongEnough).reveal() ? [{ name, value, isSecret }] : []
  })
}

function isLongEnough(value: Json): boolean {
  return typeof value === 'string' && value.length >= MIN_LENGTH
}
