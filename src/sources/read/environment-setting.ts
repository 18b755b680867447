/**
 * Findings about Airflow's own configuration in the environment: `AIRFLOW__SECTION__KEY`, and the Fernet key under
 * other names. It is not imported, because Airflow needs it before it can ask Vault. A secret in it should come from a
 * command (`…_CMD`), which Airflow allows only for the options that it marks as sensitive.
 */
import { indirectOption, SENSITIVE_OPTIONS } from '../../airflow/index.ts'
import { classifyName, findStandIn } from '../../airflow/detect/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import type { Finding, Origin } from './found.ts'

/**
 * Options whose value is always a secret. Other options that Airflow marks as sensitive may be harmless: a DSN without
 * a password, empty kwargs.
 */
const ALWAYS = /(?:secret_key|jwt_secret|fernet_key|_password|basic_auth)$/

const SETTING = /^AIRFLOW__(?<section>.+?)__(?<key>.+)$/s

/** Undefined where there is nothing to say: the setting holds no secret, or only tells where one is. */
export function settingFinding(name: string, value: Sensitive<string>, { where }: Origin): Finding | undefined {
  const groups = SETTING.exec(name)?.groups
  const option = `${groups?.['section']}.${groups?.['key']}`.toLowerCase()
  const indirect = indirectOption(option)
  if (indirect?.from === 'backend') return backendFinding(name, where, indirect.option)
  if (indirect !== undefined || value.reveal().trim() === '' || !holdsSecret(option, value)) return undefined
  return {
    severity: 'warning',
    code: 'import-setting-secret',
    where,
    id: name,
    text: `${name} holds a secret in clear text; it is Airflow's own configuration, and is not imported`,
    hint: SENSITIVE_OPTIONS.has(option)
      ? `let ${name}_CMD name a command that prints it`
      : 'Airflow reads this option from no command: keep it in a place that only the deployment can read',
  }
}

/**
 * The finding for an option that Airflow takes from its secrets backend. With the settings that Plenum writes, Airflow
 * looks there only for what plenum.yaml names.
 */
function backendFinding(name: string, where: string, option: string): Finding {
  return {
    severity: 'warning',
    code: 'import-setting-backend',
    where,
    id: name,
    text: `${name} makes Airflow read ${option} from its secrets backend; it is not imported, and with Plenum's settings Airflow finds nothing there`,
    hint: `name the secret that has it below airflow.options of plenum.yaml, as ${option}`,
  }
}

/** The finding for a variable such as `FERNET_KEY`, from which many images and compose files fill Airflow's setting. */
export function fernetKeyFinding(name: string, value: Sensitive<string>, { where }: Origin): Finding | undefined {
  const isKey = /fernet/i.test(name) && value.reveal().split(',').every(isFernetKey)
  return isKey ? neededFinding(name, where, "is the Fernet key of Airflow's own database") : undefined
}

/** 32 bytes in URL-safe base64. */
function isFernetKey(text: string): boolean {
  return /^[\w-]{43}=?$/.test(text.trim())
}

export function neededFinding(name: string, where: string, what: string): Finding {
  return {
    severity: 'warning',
    code: 'import-setting-secret',
    where,
    id: name,
    text: `${name} ${what}; it is not imported`,
    hint: 'leave it where it is: Airflow needs it before it can ask Vault',
  }
}

function holdsSecret(option: string, value: Sensitive<string>): boolean {
  if (findStandIn(value.reveal()) !== undefined) return false
  if (ALWAYS.test(option)) return true
  // An option that Airflow marks as sensitive is judged by its value alone, any other also by its name.
  return classifyName(SENSITIVE_OPTIONS.has(option) ? 'value' : option, value).kind === 'secret'
}
