/**
 * Merges an entry's override into its declaration. Pure.
 *
 * Connections and service secrets are merged key by key, and so is a connection's `extra`. `null` removes a key. Deeper
 * levels are not merged, so the keys of two references are never mixed. An override replaces a variable entirely. An
 * override that switches an entry between `external`, `uri` and individual fields also replaces the whole entry.
 * An environment variable's override replaces its source and keeps who gets it. Sharing settings and a connection's `test` are kept unless the override changes them.
 */
import type { Json } from '../base/sensitive/index.ts'
import { joinFieldPath, splitFieldPath } from './field-path.ts'
import type { DeclaredEntry, Override } from './hub.ts'
import { SHARING } from './schema/teams-schema.ts'
import { isMapping, type Mapping } from './value.ts'
import { DELIVERY_KEYS } from './schema/env-vars-schema.ts'

interface Merged extends Pick<Override, 'parts'> {
  readonly value: Json
}

export function mergeEntry(section: string, base: Json | undefined, over: Json, hasTeams: boolean): Merged {
  if (!isMapping(base)) return { value: over }
  const isSharing = ([key]: readonly [string, Json]): boolean =>
    hasTeams && section !== 'secrets' && Object.hasOwn(SHARING, key)
  const sharesAnew = isMapping(over) && Object.entries(over).some(isSharing)
  const sharing = Object.fromEntries(sharesAnew ? [] : Object.entries(base).filter(isSharing))
  if (section === 'variables') {
    if (Object.keys(sharing).length === 0) return { value: over }
    // The declaration has sharing keys, as in `{ value: a, shared: true }`. The override may be written as either `b`
    // or `{ value: b }`. Both set the variable to `b`.
    const isWrapped = isMapping(over) && Object.keys(over).join() === 'value'
    return { value: { ...(isWrapped ? over : { value: over }), ...sharing } }
  }
  if (!isMapping(over)) return { value: over }
  if (section === 'env_vars') {
    const hasSource = Object.keys(over).some((key) => key !== 'rotate' && !DELIVERY_KEYS.includes(key))
    const kept = Object.entries(base).filter(([key]) => !hasSource || DELIVERY_KEYS.includes(key))
    const parts = new Map(Object.keys(over).map((key) => [key, key in base]))
    return { value: { ...Object.fromEntries(kept), ...over }, ...(!hasSource && { parts }) }
  }
  const isConnection = section === 'connections'
  const changesForm =
    over['external'] === true ||
    (base['external'] === true &&
      !Object.entries(over).every((pair) => isSharing(pair) || (isConnection && pair[0] === 'test'))) ||
    (isConnection && ('uri' in base ? 'conn_type' in over : 'uri' in over))
  if (changesForm && !isConnection) return { value: { ...sharing, ...over } }
  if (changesForm) {
    const { test = base['test'] ?? null, ...rest } = over
    return { value: { ...sharing, ...rest, ...(test !== null && { test }) } }
  }

  const parts = new Map<string, boolean>()
  const merge = (below: Mapping, above: Mapping, keys: readonly string[]): Mapping => {
    const merged = new Map(Object.entries(below))
    for (const [key, value] of Object.entries(above)) {
      const old = merged.get(key)
      if (isConnection && keys.length === 0 && key === 'extra' && isMapping(value)) {
        merged.set(key, merge(isMapping(old) ? old : {}, value, [key]))
        continue
      }
      parts.set(joinFieldPath([...keys, key]), old !== undefined)
      if (value === null) merged.delete(key)
      else merged.set(key, value)
    }
    return Object.fromEntries(merged)
  }
  const fields = Object.fromEntries(Object.entries(base).filter((pair) => !isSharing(pair)))
  return { value: merge({ ...fields, ...sharing }, over, []), parts }
}

/** Checks whether the current environment's override sets or removes this field. */
export function isOverridden({ kind, override }: Pick<DeclaredEntry, 'kind' | 'override'>, field: string): boolean {
  if (override === undefined) return false
  const isInUri = kind === 'connection' && field !== 'description' && override.parts?.has('uri') === true
  return isInUri || covers(override, splitFieldPath(field))
}

/** Checks whether an override covers the value at `keys`, a path relative to the entry. */
export function covers({ parts }: Pick<Override, 'parts'>, keys: readonly string[]): boolean {
  return parts === undefined || [1, 2].some((depth) => parts.has(joinFieldPath(keys.slice(0, depth))))
}
