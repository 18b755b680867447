/** Explains why a real Airflow does not read its entries from Vault. Pure. */
import type { Answered, BackendInfo, ProbeFailure } from './answer.ts'
import { usualHint } from './hints.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface Cause {
  readonly message: string
  readonly hint: string
}

/** Returns the likely causes of failed lookups. `settings` says where to find the settings that Airflow should have. */
export function causesOf(asked: BackendInfo, settings: string): readonly Cause[] {
  const { name, isVault, backendFrom = "Airflow's configuration", kwargsFrom = "Airflow's configuration" } = asked
  const startWith = `start Airflow with ${settings}`
  if (name === undefined)
    return [{ message: 'no secrets backend is configured', hint: `${startWith}. ${usualHint('recreate')}` }]
  if (!isVault) {
    const message = `${backendFrom} selects the secrets backend ${name} instead of VaultBackend`
    return [
      {
        message,
        hint: `import its secrets with ${plenum('import backend')}, remove the setting that selects this backend, and ${startWith}`,
      },
    ]
  }
  const { differing, host, proxy, variables } = asked
  const causes: Cause[] = []
  if (differing.length > 0)
    causes.push({
      message: `these backend kwargs in ${kwargsFrom} differ from the ones that Plenum generated: ${differing.join(', ')}`,
      hint: `remove the custom backend kwargs, and ${startWith}`,
    })
  if (proxy !== undefined)
    causes.push({
      message: `${proxy} routes Airflow's requests for ${host} through a proxy`,
      hint: `add ${host} to NO_PROXY for Airflow`,
    })
  if (variables.length > 0)
    causes.push({
      message: `some backend kwargs are not set, so the secrets backend falls back to the environment ${variables.length === 1 ? 'variable' : 'variables'} ${variables.join(', ')}`,
      hint: "check that each value is correct for this Vault, or unset it in Airflow's environment",
    })
  return causes
}

/**
 * Returns a cause for each option that Airflow looks up in Vault and does not find. These are reported even if all
 * other lookups succeed.
 */
export function lostOptionCauses({ lostOptions }: Answered): readonly Cause[] {
  return lostOptions.map((setting) => ({
    message: `${setting} refers to a secret that Airflow cannot find in Vault, so Airflow uses the default value`,
    hint: 'map the option to its secret under airflow.options in plenum.yaml, and remove the `_secret` setting from Airflow',
  }))
}

/** `kwargsFrom` is the setting that contains the backend's kwargs. */
export function explainFailure({ cause, error, address, folder }: ProbeFailure, kwargsFrom = 'backend_kwargs'): Cause {
  const vault = address === undefined ? 'Vault' : `Vault at ${address}`
  const route = `check that Vault (or ${plenum('agent')}) is running, and that this address (airflow_address in plenum.yaml) works from Airflow's network`
  const seeError = 'run `airflow config get-value secrets backend` there to see the error'
  const explanations: Readonly<Record<ProbeFailure['cause'], readonly [message: string, hint: string]>> = {
    dns: [`the host name of ${vault} does not resolve`, route],
    refused: [`the connection to ${vault} was refused`, route],
    timeout: [`the request to ${vault} timed out`, route],
    unreachable: [`${vault} is unreachable (${error})`, route],
    proxy: [`the proxy for ${vault} failed`, "add Vault's host to NO_PROXY for Airflow"],
    tls: [
      `the TLS handshake with ${vault} failed`,
      "check that the backend kwarg `verify` names Vault's CA, and that Vault's certificate is valid for this address",
    ],
    sealed: [`${vault} is sealed or unavailable`, 'unseal Vault, or check the load balancer or agent in front of it'],
    login: [
      `${vault} rejected the login (${error})`,
      `run ${plenum('plan')} to check the role, and ${plenum('credentials')} for a lockout. ${usualHint('renew')}`,
    ],
    denied: [
      `${vault} denied the read${folder === undefined ? '' : ` in ${folder}/`} (403)`,
      `run ${plenum('revoke')} to list revocations and ${plenum('plan')} to check the role's policy, and compare Airflow's role, paths and kv_engine_version with ${plenum('airflow config')}`,
    ],
    file: [
      `the backend cannot read its CA, certificate or token file (${error})`,
      `check that the files named in ${kwargsFrom} exist there, and that Airflow's user can read them`,
    ],
    error: [
      `the lookup raised ${error}`,
      `run ${plenum('why ID')} to check the entry. If it is valid, run \`airflow connections get ID\` there`,
    ],
    'kwargs-command': [`the command in ${kwargsFrom} failed`, usualHint('commandFiles')],
    'kwargs-json': [
      `the kwargs from ${kwargsFrom} are not a JSON object`,
      `correct that setting or its file: ${plenum('airflow config')} prints the right one`,
    ],
    backend: [
      `the secrets backend cannot be created (${error})`,
      `compare the backend and ${kwargsFrom} with ${plenum('airflow config')}, or ${seeError}`,
    ],
    'no-provider': [
      'the HashiCorp provider is not installed',
      "add apache-airflow-providers-hashicorp to Airflow's image or environment",
    ],
    'no-package': ["Plenum's secrets backend cannot be imported", usualHint('noPackage')],
    'no-airflow': [
      'Airflow is not installed for this Python',
      'set airflow_location in plenum.yaml to where Airflow runs',
    ],
    startup: [
      `loading Airflow raised ${error}`,
      error === 'PermissionError' ? `check that airflow.cfg is readable there, or ${seeError}` : seeError,
    ],
  }
  const [message, hint] = explanations[cause]
  return { message, hint }
}
