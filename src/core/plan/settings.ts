/**
 * Compares a declared mount, auth method, policy or role with Vault. Their settings are not secret, and are compared
 * individually.
 *
 * Only declared settings are compared, because Vault returns more settings than were written. If a resource with the
 * declared name exists but Plenum did not create it, the plan reports drift. Drift is overwritten only on request. A
 * mount of a different type is never overwritten.
 */
import { canonicalJson, type Json } from '../../base/sensitive/index.ts'
import { idOf } from './address.ts'
import { compareText } from './order.ts'
import type { ActualSettings, Blocked, DesiredSettings, FieldChange, Settings, Verdict } from './plan.ts'
import { foreignMethodVerdict } from './foreign-method.ts'

export function settingsVerdict(
  desired: DesiredSettings,
  actual: ActualSettings | undefined,
  overwrite: boolean,
): Verdict {
  const { kind, address, kept } = desired
  if (desired.isForeign === true) return foreignMethodVerdict(desired, actual)
  if (actual === undefined) return { kind: 'change', change: { action: 'create', kind, address, cas: 0, fields: [] } }
  const fields = changedSettings(desired.settings, actual.settings)
  if (fields.length === 0) return { kind: 'unchanged' }
  if (kind === 'mount' || kind === 'auth') return { kind: 'blocked', blocked: wrongMount(kind, desired, actual) }
  if (actual.managed || overwrite)
    return { kind: 'change', change: { action: 'update', kind, address, cas: 0, fields, ...(kept && { kept }) } }
  return { kind: 'drift', drift: { kind, address, reason: 'foreign', version: 0, changedAt: 0, fields } }
}

/** Checks whether Vault has the declared settings. `apply/` also uses this to check a write whose response was lost. */
export function sameSettings(declared: Settings, found: Settings): boolean {
  return changedSettings(declared, found).length === 0
}

function changedSettings(declared: Settings, found: Settings): FieldChange[] {
  return Object.entries(declared)
    .filter(([name, value]) => settingText(value) !== settingText(Object.hasOwn(found, name) ? found[name] : undefined))
    .map(([field]) => ({ field, change: Object.hasOwn(found, field) ? 'changed' : 'added' }) as const)
    .sort((a, b) => compareText(a.field, b.field))
}

/**
 * Returns a setting's canonical form for comparison. Lists (policies, address ranges) are treated as sets. Vault may
 * return an empty list as `null` or `[]`, and may omit empty lists and empty strings.
 */
function settingText(value: Json | undefined): string {
  if (value === undefined || value === null || value === '') return '[]'
  if (Array.isArray(value)) return `[${[...new Set((value as readonly Json[]).map(canonicalJson))].sort().join(',')}]`
  // Some servers change the trailing whitespace of a policy.
  return canonicalJson(typeof value === 'string' ? value.trimEnd() : value)
}

function wrongMount(kind: 'mount' | 'auth', desired: DesiredSettings, actual: ActualSettings): Blocked {
  const { address } = desired
  const path = idOf(address)
  const found = mountText(actual.settings)
  if (kind === 'auth') {
    const text = `auth/${path} has type ${found} instead of ${mountText(desired.settings)}, so roles cannot be planned`
    return { kind, address, text, hint: `move or disable the auth method at auth/${path}, then plan again` }
  }
  const text = `mount ${path} has type ${found} instead of ${mountText(desired.settings)}, so its entries cannot be planned`
  const upgrade =
    actual.settings['type'] === 'kv' ? `upgrade the mount with \`vault kv enable-versioning ${path}\`, or ` : ''
  return { kind, address, text, hint: `${upgrade}set vault.mount in plenum.yaml to a different mount` }
}

function mountText({ type, version }: Settings): string {
  const name = typeof type === 'string' ? type : 'unknown'
  return typeof version === 'string' ? `${name} version ${version}` : name
}
