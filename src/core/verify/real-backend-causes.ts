/** Explains from the settings and environment of a real Airflow why it does not get what Vault has for it. Pure. */
import type { AskedBackend } from './real-backend.ts'

export interface Cause {
  readonly text: string
  readonly hint: string
}

/** `settingsFile`: the file with the settings that Plenum wrote for this Airflow. */
export function causesOf(asked: AskedBackend, settingsFile: string): readonly Cause[] {
  const { backend, isVault, backendFrom = 'its configuration', kwargsFrom = 'its configuration' } = asked
  const startWith = `start Airflow with the settings of ${settingsFile}`
  if (!isVault) {
    const text = `${backendFrom} names ${backend}, which is not VaultBackend`
    return [{ text, hint: `remove it there, and ${startWith}` }]
  }
  const { differing, host, proxy, variables } = asked
  const causes: Cause[] = []
  if (differing.length > 0)
    causes.push({
      text: `${kwargsFrom} has other keyword arguments than Plenum wrote: ${differing.join(', ')}`,
      hint: `remove it there, and ${startWith}`,
    })
  if (proxy !== undefined)
    causes.push({
      text: `${proxy} sends its requests for ${host} to a proxy`,
      hint: `add ${host} to NO_PROXY for Airflow`,
    })
  if (variables.length > 0)
    causes.push({
      text: `${variables.join(', ')} ${variables.length === 1 ? 'decides' : 'decide'} what its keyword arguments leave open`,
      hint: 'check that the value is right for this Vault, or unset it for Airflow',
    })
  return causes
}

/** Why Airflow does not find these options, whatever else it gets. */
export function lostOptionCauses({ lostOptions }: AskedBackend): readonly Cause[] {
  return lostOptions.map((setting) => ({
    text: `${setting} names a secret that Airflow does not find in Vault: it uses a default instead`,
    hint: 'name the secret that has the option below airflow.options of plenum.yaml, and remove the setting',
  }))
}
