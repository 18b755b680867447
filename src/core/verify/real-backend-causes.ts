/**
 * Examines the settings and environment of a real Airflow installation to explain why it cannot read its entries from
 * Vault. Pure.
 */
import type { AirflowBackendInfo } from './real-backend.ts'

export interface Cause {
  readonly text: string
  readonly hint: string
}

/**
 * Returns the likely causes of failed lookups. `settingsFile` is the settings file that Plenum wrote for this Airflow.
 */
export function causesOf(asked: AirflowBackendInfo, settingsFile: string): readonly Cause[] {
  const { backend, isVault, backendFrom = "Airflow's configuration", kwargsFrom = "Airflow's configuration" } = asked
  const startWith = `start Airflow with the settings in ${settingsFile}`
  if (!isVault) {
    const text = `${backendFrom} selects the secrets backend ${backend} instead of VaultBackend`
    return [{ text, hint: `remove the setting that selects this backend, and ${startWith}` }]
  }
  const { differing, host, proxy, variables } = asked
  const causes: Cause[] = []
  if (differing.length > 0)
    causes.push({
      text: `these backend kwargs in ${kwargsFrom} differ from the ones that Plenum generated: ${differing.join(', ')}`,
      hint: `remove the custom backend kwargs, and ${startWith}`,
    })
  if (proxy !== undefined)
    causes.push({
      text: `${proxy} routes Airflow's requests for ${host} through a proxy`,
      hint: `add ${host} to NO_PROXY for Airflow`,
    })
  if (variables.length > 0)
    causes.push({
      text: `some backend kwargs are not set, so the secrets backend falls back to the environment ${variables.length === 1 ? 'variable' : 'variables'} ${variables.join(', ')}`,
      hint: "check that each value is correct for this Vault, or unset it in Airflow's environment",
    })
  return causes
}

/**
 * Returns a cause for each option that Airflow looks up in Vault and does not find. These are reported even if all
 * other lookups succeed.
 */
export function lostOptionCauses({ lostOptions }: AirflowBackendInfo): readonly Cause[] {
  return lostOptions.map((setting) => ({
    text: `${setting} refers to a secret that Airflow cannot find in Vault, so Airflow uses the default value`,
    hint: 'map the option to its secret under airflow.options in plenum.yaml, and remove the `_secret` setting from Airflow',
  }))
}
