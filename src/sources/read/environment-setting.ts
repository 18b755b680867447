/**
 * Creates findings about Airflow settings in the environment: `AIRFLOW__SECTION__KEY`, and the Fernet key under other
 * names. Settings are not imported, because Airflow needs them before it can connect to Vault. A secret setting should
 * come from a command (`…_CMD`). Airflow supports such commands only for the options that it marks as sensitive.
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
 * Returns a warning about an Airflow setting. Returns undefined if the setting contains no secret, or if it contains a
 * reference to a secret rather than the secret itself.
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
    hint: SENSITIVE_OPTIONS.has(option)
      ? `set ${name}_CMD to a command that prints the secret`
      : 'store the value where only the deployment can read it; Airflow has no _CMD variant of this option',
  }
}

/**
 * Returns the finding for an option that Airflow reads from its secrets backend. With the settings that Plenum
 * generates, Airflow looks up an option in the backend only if plenum.yaml lists that option.
 */
function backendFinding(name: string, where: string, option: string): Finding {
  return {
    severity: 'warning',
    code: 'import-setting-backend',
    where,
    id: name,
    text: `${name} makes Airflow read the option ${option} from its secrets backend. Plenum does not import this option, so Airflow will not find it after switching to Plenum's backend settings`,
    hint: `add ${option} under airflow.options in plenum.yaml, and point it to the secret that contains the value`,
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
  // If Airflow marks the option as sensitive, the value alone decides whether the setting is a secret. For any other
  // option, both the value and the option's name are considered.
  return classifyName(SENSITIVE_OPTIONS.has(option) ? 'value' : option, value).kind === 'secret'
}
