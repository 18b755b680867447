/**
 * Supports the deprecated names of the `token_*` settings, which are still accepted when writing roles and users. Pure.
 *
 * Invariant: the new name takes precedence over the old one. If a setting was last written under its old name, it is
 * returned under both names.
 */
import type { JsonObject } from '../logical/logical.ts'
import { showTokenSettings, type TokenSettings } from './token-settings.ts'
import { isGiven } from '../logical/fields.ts'

/** Maps each old name to its new name: `{ policies: 'token_policies' }`. */
export type OldNames<Old extends string> = Readonly<Record<Old, `token_${string}`>>

/** Which settings were last written under their old name. */
export type OldNamesUsed<Old extends string> = Readonly<Record<Old, boolean>>

/**
 * Returns the request's fields, with deprecated fields copied to their new names, such as `policies` to
 * `token_policies`. If the request has both names, the new one wins.
 */
export function underNewNames(data: JsonObject, names: OldNames<string>): JsonObject {
  const renamed: JsonObject = Object.assign(Object.create(null) as JsonObject, data)
  for (const [old, name] of Object.entries(names)) {
    if (isGiven(data, old) && !isGiven(data, name)) renamed[name] = data[old] ?? null
  }
  return renamed
}

export function oldNamesUsed<Old extends string>(
  data: JsonObject,
  names: OldNames<Old>,
  before: OldNamesUsed<Old>,
): OldNamesUsed<Old> {
  const used = { ...before } as Record<Old, boolean>
  for (const [old, name] of Object.entries(names) as [Old, string][]) {
    used[old] = isGiven(data, old) || (before[old] && !isGiven(data, name))
  }
  return used
}

/**
 * Returns the deprecated fields to include in a response, such as `policies`. A field is included only if it has a
 * value and the client wrote it under the deprecated name.
 */
export function showOldNames<Old extends string>(
  settings: TokenSettings,
  names: OldNames<Old>,
  used: OldNamesUsed<Old>,
): JsonObject {
  const shown = showTokenSettings(settings)
  const values = (Object.entries(names) as [Old, string][])
    .filter(([old]) => used[old])
    .map(([old, name]) => [old, shown[name] ?? null] as const)
  return Object.fromEntries(values.filter(([, value]) => value !== 0 && !(Array.isArray(value) && value.length === 0)))
}
