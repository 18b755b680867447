/**
 * Checks that connection IDs and variable keys work everywhere Airflow uses them: in Vault, environment variables,
 * templates, the CLI and the REST API. All of these accept `[A-Za-z0-9_.-]{1,200}`.
 *
 * This check is not a security boundary. Airflow does not validate the IDs that tasks request, and an ID that contains
 * `..` can escape its folder in Vault. Only the Vault policy restricts access.
 */

export interface IdFinding {
  readonly severity: 'error' | 'warning'
  /** Describes the problem. Shown after a colon in messages. */
  readonly text: string
  /** Describes how to fix the problem. */
  readonly hint: string
}

const SAFE = /^[A-Za-z0-9_.-]{1,200}$/
const CHARACTERS = 'use only letters, digits, "_", "." and "-" (at most 200 characters)'

export function checkConnectionId(id: string): IdFinding | undefined {
  if (id.includes('/')) {
    return error(
      'a connection ID must not contain "/": Airflow\'s CLI, REST API and environment variables do not accept it',
      `${CHARACTERS}, for example "${id.replaceAll('/', '_')}"`,
    )
  }
  return checkSegment(id, 'connection ID')
}

export function checkVariableKey(key: string): IdFinding | undefined {
  if (!key.includes('/')) return checkSegment(key, 'variable key')
  if (key.length > 200) return tooLong('variable key')
  const broken = key
    .split('/')
    .map((segment) => (segment === '' ? EMPTY_SEGMENT : checkSegment(segment, 'variable key')))
  return (
    broken.find((finding) => finding !== undefined) ?? {
      severity: 'warning',
      text: `a variable key that contains "/" works only in Vault. It cannot be set as an environment variable. Jinja reads {{ var.value.${key} }} as a division. Multi-team Airflow can mistake the part before the "/" for a team name`,
      hint: `rename it to "${key.replaceAll('/', '_')}", or read it with var.value.get('${key}')`,
    }
  )
}

/**
 * Returns the environment variable that Airflow falls back to if the connection is not in Vault. The name is upper
 * case, so IDs such as `db` and `DB` share the same variable.
 */
export function connectionEnvName(id: string): string {
  return `AIRFLOW_CONN_${id.toUpperCase()}`
}

export function variableEnvName(key: string): string {
  return `AIRFLOW_VAR_${key.toUpperCase()}`
}

const EMPTY_SEGMENT = error(
  'a variable key must not start or end with "/" or contain "//": Airflow would request a different Vault path',
  CHARACTERS,
)

function checkSegment(text: string, what: string): IdFinding | undefined {
  if (text === '.' || text === '..')
    return error(
      '"." and ".." are relative path segments, so the lookup would go to a different Vault path',
      'use a different name',
    )
  if (text === '') return error(`a ${what} must not be empty`, CHARACTERS)
  if (text.length > 200) return tooLong(what)
  if (SAFE.test(text)) return undefined
  const invalid = /[^A-Za-z0-9_.-]/u.exec(text)?.[0] ?? ''
  return error(`a ${what} must not contain ${JSON.stringify(invalid)}`, CHARACTERS)
}

function tooLong(what: string): IdFinding {
  return error(
    `a ${what} must not be longer than 200 characters`,
    'use a shorter name: Airflow truncates or rejects longer ones',
  )
}

function error(text: string, hint: string): IdFinding {
  return { severity: 'error', text, hint }
}
