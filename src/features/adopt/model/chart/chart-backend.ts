/** Finds where a chart's values currently configure a secrets backend. Pure. */
import { AGENT_TOKEN, BACKEND, BACKEND_VARIABLE, PLENUM_BACKEND } from '../../../../airflow/settings.ts'
import type { Json } from '../../../../base/sensitive/index.ts'
import { textAt } from '../../../../core/kubernetes/chart.ts'
import type { ValueChange } from '../../../../core/kubernetes/chart-values.ts'
import { isMapping, valueAt } from '../../../../hub/value.ts'

export interface BackendSetting {
  /** The setting's key path in the chart values. */
  readonly where: string
  /** Empty if the value is defined elsewhere. */
  readonly value: string
}

/**
 * Returns the secrets backend settings in the chart values. Omits settings that point to `plenum agent`.
 *
 * The setting that selects the VaultBackend class is returned only if it stands alone. In that case, the backend reads
 * from its default paths.
 */
export function backendSettings(values: Json): BackendSetting[] {
  const all = settingsBelow(values, []).filter(({ value }) => value !== '{}')
  const others = all.filter(({ value }) => value !== BACKEND && value !== PLENUM_BACKEND)
  return others.length === 0 ? all : others.filter(({ value }) => !value.includes(AGENT_TOKEN))
}

function settingsBelow(value: Json, keys: readonly string[]): BackendSetting[] {
  const where = keys.join('.')
  if (typeof value === 'string') {
    const isOption = /^config\.(?:secrets\.|workers\.secrets_)backend/.test(where)
    if (isOption) return value === '' ? [] : [{ where, value }]
    // `plenum adopt` cannot edit an environment variable that is defined inside a YAML string. Report the variable's
    // location, and leave `value` empty.
    const isVariable =
      where !== 'airflowLocalSettings' && /^[^#\n]*AIRFLOW__(?:SECRETS__|WORKERS__SECRETS_)BACKEND/m.test(value)
    return isVariable ? [{ where, value: '' }] : []
  }
  if (isBackendVariable(value)) return [{ where, value: textAt(value, ['value']) ?? '' }]
  if (Array.isArray(value)) return (value as readonly Json[]).flatMap((item) => settingsBelow(item, keys))
  return isMapping(value) ? Object.entries(value).flatMap(([key, one]) => settingsBelow(one, [...keys, key])) : []
}

/**
 * Returns changes that remove the backend's environment variables. If kept, the variables would override the settings
 * in `config`. `chartChanges` handles the variables in worker sets, and those that point to an agent sidecar.
 */
export function withoutBackendVariables(values: Json, keys: readonly string[] = []): ValueChange[] {
  const value = valueAt(values, keys)
  if (isMapping(value)) return Object.keys(value).flatMap((key) => withoutBackendVariables(values, [...keys, key]))
  const hasSidecar = /^(?:scheduler|triggerer|dagProcessor|apiServer|webserver|workers(?:\.celery)?)\.env$/.test(
    keys.join('.'),
  )
  const isStale = (item: Json): boolean =>
    isBackendVariable(item) && !(hasSidecar && textAt(item, ['value'])?.includes(AGENT_TOKEN))
  if (!Array.isArray(value) || !value.some(isStale)) return []
  return [{ keys, value: value.filter((item: Json) => !isStale(item)) }]
}

function isBackendVariable(item: Json): boolean {
  return BACKEND_VARIABLE.test(textAt(item, ['name']) ?? textAt(item, ['envName']) ?? '')
}
