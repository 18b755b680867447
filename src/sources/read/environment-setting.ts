/**
 * Reports Airflow settings in the environment: `AIRFLOW__SECTION__KEY`, and variables such as `FERNET_KEY`. Settings
 * are not imported, because Airflow needs them before it can connect to Vault. If a setting contains a secret, the
 * report suggests reading it from a command (`…_CMD`). Airflow supports such commands only for the options that it
 * marks as sensitive.
 */
import { indirectOption, SENSITIVE_OPTIONS } from '../../airflow/index.ts'
import { classifyName, findStandIn } from '../../airflow/detect/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import type { Finding, Origin } from './found.ts'

/**
 * Matches options whose value is always a secret. Other options that Airflow marks as sensitive may be harmless, such
 * as a DSN without a password or empty kwargs.
 */
const ALWAYS = /(?:secret_key|jwt_secret|fernet_key|_password|basic_auth)$/

const SETTING = /^AIRFLOW__(?<section>.+?)__(?<key>.+)$/s

/**
 * Returns a warning if an Airflow setting contains a plaintext secret or is read from the secrets backend. Returns
 * undefined for harmless values, including references such as `op://…`.
 */
export function settingFinding(name: string, value: Sensitive<string>, { where }: Origin): Finding | undefined {
  const groups = SETTING.exec(name)?.groups
  const option = `${groups?.['section']}.${groups?.['key']}`.toLowerCase()
  const indirect = indirectOption(option)
  if (indirect?.from === 'backend') return backendFinding(name, where, indirect.option)
  if (indirect !== undefined || value.reveal().trim() === '' || !containsSecret(option, value)) return undefined
  return {
    severity: 'warning',
    code: 'import-setting-secret',
    where,
    id: name,
    text: `${name} contains a plaintext secret; it is an Airflow setting, so it is not imported`,
    // Before Airflow 2.3, `sql_alchemy_conn` was in the `core` section. The old name supports `_CMD` too.
    hint:
      SENSITIVE_OPTIONS.has(option) || option === 'core.sql_alchemy_conn'
        ? `set ${name}_CMD to a command that prints the secret`
        : 'Airflow cannot read this option from a command (_CMD), so store the value where only the deployment can read it',
  }
}

/**
 * Warns about an option that Airflow reads from its secrets backend. After the switch to Plenum's backend settings,
 * that lookup works only if the option is listed in plenum.yaml.
 */
function backendFinding(name: string, where: string, option: string): Finding {
  return {
    severity: 'warning',
    code: 'import-setting-backend',
    where,
    id: name,
    text: `${name} makes Airflow read the option ${option} from its secrets backend. Plenum does not import this option, so Airflow will not find it after switching to Plenum's backend settings`,
    hint: `in plenum.yaml, add ${option} under airflow.options and point it to the secret that holds the option's value`,
  }
}

/**
 * Returns the finding for a variable such as `FERNET_KEY`, which many images and compose files copy into Airflow's
 * Fernet key setting.
 */
export function fernetKeyFinding(name: string, value: Sensitive<string>, { where }: Origin): Finding | undefined {
  const isKey = /fernet/i.test(name) && value.reveal().split(',').every(isFernetKey)
  return isKey ? startupSecretFinding(name, where, 'is the Fernet key of the Airflow metadata database') : undefined
}

/** Checks whether a string is a Fernet key: 32 bytes in URL-safe base64. */
function isFernetKey(text: string): boolean {
  return /^[\w-]{43}=?$/.test(text.trim())
}

export function startupSecretFinding(name: string, where: string, what: string): Finding {
  return {
    severity: 'warning',
    code: 'import-setting-secret',
    where,
    id: name,
    text: `${name} ${what}, so it is not imported`,
    hint: 'leave the value where it is, because Airflow needs it before it can connect to Vault',
  }
}

function containsSecret(option: string, value: Sensitive<string>): boolean {
  if (findStandIn(value.reveal()) !== undefined) return false
  if (ALWAYS.test(option)) return true
  // An option that Airflow marks as sensitive may still have a harmless value, so judge it by its value alone. Judge
  // other options by both name and value.
  return classifyName(SENSITIVE_OPTIONS.has(option) ? 'value' : option, value).kind === 'secret'
}
