/** Finds passwords in the forms of Airflow, which general scanners miss: addresses, exports and commands. */
import { isSecretName } from '../../../../airflow/detect/index.ts'
import type { FilePlace } from '../../../../base/findings/index.ts'
import type { Facts, Password, Setting } from '../facts.ts'
import { inRepository, noteInDevelopment, noteInSample } from '../places.ts'
import type { Level, Rule } from '../rule.ts'
import { isLiteral, isNearHost, jsonObjectOf, loginOf, withDefaults } from '../values.ts'

export const connectionPasswordInRepository: Rule = {
  code: 'connection-password-in-repository',
  level: 'error',
  *check(facts) {
    for (const { name, value, at, source } of inRepository(facts, 'settings')) {
      const isOwn = /SQL_ALCHEMY_CONN(?:_ASYNC)?$|__(?:BROKER_URL|RESULT_BACKEND)$/.test(name)
      if (!isOwn && !/^AIRFLOW_(?:CONN|VAR)_/.test(name)) continue
      const { password, host } =
        name.startsWith('AIRFLOW_VAR_') && isSecretName(name) ? { password: value, host: '' } : loginOf(value)
      // Such a password is no secret. Another rule says if its database can be reached.
      const isDefault = host !== '' && isNearHost(host) && /^(?:airflow|postgres|guest)$/.test(password)
      const repeatsLogin = host !== '' && isNearHost(host) && withDefaults(value).includes(`//${password}:${password}@`)
      if (isLiteral(password) && !isDefault)
        yield {
          at,
          id: name,
          text: `${name} has a password in plaintext`,
          level: repeatsLogin ? 'note' : levelOf(password, host, at),
          hint: source === 'helm' ? HINTS[isOwn ? 'cluster' : 'vault'] : undefined,
        }
    }
    for (const { id, text, at, host = '', belongsIn, holder } of passwordsOf(facts)) {
      if (!isLiteral(text) || text === id || /^\W*\$[A-Z_][A-Z\d_]*$/.test(text)) continue
      // Most values files begin as a copy of the chart's, with its default passwords.
      const isDefault =
        belongsIn !== undefined &&
        belongsIn !== 'vault' &&
        isNearHost(host) &&
        /^(?:airflow|postgres|admin|guest)$/.test(text)
      yield {
        at,
        id,
        text: `${holder === undefined ? id : `key ${id} of ${holder}`} has ${isDefault ? 'a default password' : 'a password in plaintext'}`,
        level: isDefault ? 'note' : levelOf(text, host, at),
        hint: belongsIn && HINTS[belongsIn],
      }
    }
  },
}

/** Those that the readers found, and those in Airflow's options. */
function passwordsOf(facts: Facts): Password[] {
  const found = inRepository(facts, 'passwords')
  const known = new Set(found.map(({ id, at }) => `${id} ${at.file}:${at.line}`))
  const inOptions = inRepository(facts, 'settings').flatMap(({ name: id, value, at, source }): Password[] => {
    const text = known.has(`${id} ${at.file}:${at.line}`) ? '' : secretOfOption({ name: id, value })
    // Old versions of airflow.cfg came with this password.
    if (text === '' || (source !== 'helm' && text === 'airflow')) return []
    return [{ id, text, at, belongsIn: source === 'helm' || source === 'yaml' ? 'cluster' : 'option' }]
  })
  return [...found, ...inOptions]
}

/** Keys, URLs of databases and the backend's settings are reported elsewhere. */
function secretOfOption({ name, value }: Pick<Setting, 'name' | 'value'>): string {
  if (!/^AIRFLOW__(?!SECRETS__)/.test(name)) return ''
  if (/_(?:PASSWORD|BASIC_AUTH|CLIENT_SECRET|ACCESS_TOKEN|API_KEY)$/.test(name)) return value
  if (name.endsWith('_SENTRY_DSN')) return /^https?:\/\/([^@/]+)@/.exec(value)?.[1] ?? ''
  return /_(?:KWARGS|ENGINE_ARGS)$/.test(name) ? (secretsBelow(jsonObjectOf(value))[0] ?? '') : ''
}

function secretsBelow(value: unknown): string[] {
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, one]) =>
    typeof one === 'string' && isSecretName(key) ? one : secretsBelow(one),
  )
}

const HINTS = {
  code: 'change it, store it as a connection or variable (`plenum add`), and read it from there',
  option: 'change it, and set the option from an environment variable or a file that is not committed',
  cluster: 'change it, and keep it in a Secret that is not committed, or encrypt the file with SOPS',
  vault: 'move it to Vault (`plenum adopt`), and change it in the system that it opens',
}

/** Plain words are a dummy, or the name of a secret, if they say so or are in a file for development. */
function levelOf(password: string, host: string, at: FilePlace): Level | undefined {
  const value = withDefaults(password)
  if (!isNearHost(host) || !/^[a-z]+(?:[-_][a-z]+)*$/.test(value)) return noteInSample(at)
  return /(?:^|[-_]|my)(?:pass(?:word)?|secret|token|key|insecure)(?:$|[-_])/.test(value)
    ? 'note'
    : noteInDevelopment(at)
}
