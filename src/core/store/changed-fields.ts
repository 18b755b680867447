/**
 * Lists the names of the fields that a write changes. Pure.
 *
 * Invariant: every name is a key of the stored JSON, so the list reveals no more than Vault's `subkeys` endpoint does.
 * Names are never extracted from string values, such as a URI or an `extra` stored as a string.
 */
import { isJsonObject, type JsonObject } from '../../airflow/connection.ts'
import { exactNumberText, isSameJson, type Json } from '../../base/sensitive/index.ts'
import { joinFieldPath } from '../../hub/field-path.ts'
import type { SecretData } from '../../vault/kv-mount.ts'

/**
 * Returns the names of the fields that differ. If `before` is undefined, returns every field name in `after`. In that
 * case, `after` may be a merge patch.
 */
export function changedFields(before: SecretData | undefined, after: SecretData): string[] {
  const [old, now] = [fieldsOf(before?.reveal() ?? {}), fieldsOf(after.reveal())]
  const isSame = (name: string): boolean => old.has(name) && now.has(name) && isSameJson(old.get(name), now.get(name))
  return [...new Set([...now.keys(), ...old.keys()])].filter((name) => !isSame(name))
}

/**
 * Flattens the data into fields. Only the top-level keys of `extra` count as fields. Deeper keys are part of a value,
 * such as a key file.
 */
function fieldsOf(data: JsonObject): Map<string, Json> {
  return new Map(
    Object.entries(data).flatMap(([key, value]) =>
      key === 'extra' && isJsonObject(value) && exactNumberText(value) === undefined
        ? Object.entries(value).map(([inner, one]) => [joinFieldPath([key, inner]), one] as const)
        : [[joinFieldPath([key]), value] as const],
    ),
  )
}
