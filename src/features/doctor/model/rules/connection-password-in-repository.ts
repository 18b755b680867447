/**
 * Finds passwords in Airflow-specific formats that general secret scanners miss: connection URIs, export files and CLI
 * commands.
 */
import { isSecretName } from '../../../../airflow/detect/index.ts'
import type { FilePosition } from '../../../../base/findings/index.ts'
import type { Facts, Password, Setting } from '../facts.ts'
import { inRepository, noteInDevelopment, noteInSample } from '../places.ts'
import type { Level, Rule } from '../rule.ts'
import { isLiteral, isLocalOrClusterHost, loginOf, withDefaults } from '../values.ts'
import { jsonObjectOf } from '../../../../airflow/index.ts'
import { plenum } from '../../../../base/findings/command-line.ts'

export const connectionPasswordInRepository: Rule = {
  code: 'connection-password-in-repository',
  level: 'error',
  *check(facts) {
    for (const { name, value, at, source } of inRepository(facts, 'settings')) {
      const isOwn = /SQL_ALCHEMY_CONN(?:_ASYNC)?$|__(?:BROKER_URL|RESULT_BACKEND)$/.test(name)
      if (!isOwn && !/^AIRFLOW_(?:CONN|VAR)_/.test(name)) continue
      const { password, host } =
        name.startsWith('AIRFLOW_VAR_') && isSecretName(name) ? { password: value, host: '' } : loginOf(value)
      // A default password for a local service is not a secret. If such a database is open to the network, the rule
      // `database-open-with-default-password` reports it.
      const isDefault = host !== '' && isLocalOrClusterHost(host) && /^(?:airflow|postgres|guest)$/.test(password)
      const repeatsLogin =
        host !== '' && isLocalOrClusterHost(host) && withDefaults(value).includes(`//${password}:${password}@`)
      if (isLiteral(password) && !isDefault)
        yield {
          at,
          id: name,
          text: `${name} contains a plaintext password`,
          level: repeatsLogin ? 'note' : levelOf(password, host, at),
          hint: source === 'helm' ? hints()[isOwn ? 'cluster' : 'vault'] : undefined,
        }
    }
    for (const { id, text, at, host = '', belongsIn, holder } of passwordsOf(facts)) {
      if (!isLiteral(text) || text === id || /^\W*\$[A-Z_][A-Z\d_]*$/.test(text)) continue
      // Most values files start as a copy of the chart's defaults, including its default passwords.
      const isDefault =
        belongsIn !== undefined &&
        belongsIn !== 'vault' &&
        isLocalOrClusterHost(host) &&
        /^(?:airflow|postgres|admin|guest)$/.test(text)
      yield {
        at,
        id,
        text: `${holder === undefined ? id : `key ${id} of ${holder}`} contains ${isDefault ? 'a default password' : 'a plaintext password'}`,
        level: isDefault ? 'note' : levelOf(text, host, at),
        hint: belongsIn && hints()[belongsIn],
      }
    }
  },
}

/** Returns the committed passwords, both from `facts.passwords` and from the values of Airflow options. */
function passwordsOf(facts: Facts): Password[] {
  const found = inRepository(facts, 'passwords')
  const known = new Set(found.map(({ id, at }) => `${id} ${at.file}:${at.line}`))
  const inOptions = inRepository(facts, 'settings').flatMap(({ name: id, value, at, source }): Password[] => {
    const text = known.has(`${id} ${at.file}:${at.line}`) ? '' : secretOfOption({ name: id, value })
    // Ignore `airflow`, the default password in old versions of airflow.cfg.
    if (text === '' || (source !== 'helm' && text === 'airflow')) return []
    return [{ id, text, at, belongsIn: source === 'helm' || source === 'yaml' ? 'cluster' : 'option' }]
  })
  return [...found, ...inOptions]
}

/**
 * Returns the secret in an Airflow option, or an empty string. Encryption keys, database URLs and secrets backend
 * settings are checked separately.
 */
function secretOfOption({ name, value }: Pick<Setting, 'name' | 'value'>): string {
  if (!/^AIRFLOW__(?!SECRETS__)/.test(name)) return ''
  if (/_(?:PASSWORD|BASIC_AUTH|CLIENT_SECRET|ACCESS_TOKEN|API_KEY)$/.test(name)) return value
  if (name.endsWith('_SENTRY_DSN')) return /^https?:\/\/([^@/]+)@/.exec(value)?.[1] ?? ''
  return /_(?:KWARGS|ENGINE_ARGS)$/.test(name) ? (secretsUnder(jsonObjectOf(value)).find(isLiteral) ?? '') : ''
}

function secretsUnder(value: unknown): string[] {
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, one]) =>
    typeof one === 'string' && isSecretName(key) ? one : secretsUnder(one),
  )
}

const hints = () => ({
  code: `rotate the secret, store it as a connection or variable with ${plenum('add')}, and read it through Airflow`,
  option: 'rotate the secret, then set the option from an environment variable or an uncommitted file',
  cluster:
    'rotate the secret; then either store it in a Kubernetes Secret outside the repository, or encrypt the file with SOPS',
  vault: `move the password to Vault with ${plenum('adopt')}, then change it in the system that the connection logs in to`,
})

/**
 * Returns `note` if the password is in a sample file, or looks like a dummy value or a secret's name. Such a password
 * is for a local host and consists of plain lowercase words. Outside development files, one of the words must be a
 * keyword such as `password` or `secret`.
 */
function levelOf(password: string, host: string, at: FilePosition): Level | undefined {
  const value = withDefaults(password)
  if (!isLocalOrClusterHost(host) || !/^[a-z]+(?:[-_][a-z]+)*$/.test(value)) return noteInSample(at)
  return /(?:^|[-_]|my)(?:pass(?:word)?|secret|token|key|insecure)(?:$|[-_])/.test(value)
    ? 'note'
    : noteInDevelopment(at)
}
