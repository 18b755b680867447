/**
 * Detects connection URIs whose password contains an unencoded `?`, `/` or `#`. Pure.
 *
 * Airflow treats the first such character as the end of the authority (`user:password@host:port`). Parsing then usually
 * fails, because the start of the password is read as the port. But Airflow accepts `user:12?rest@host` and
 * `user:p@ss/rest@host`, where part of the password looks like a valid port or host. The rest of the password leaks
 * into the schema or an `extra` key, which are not treated as secret. Such a URI can be recognised by an `@` after the
 * authority.
 */
import { partition } from './python-url.ts'

/** Query parameters whose values are documents or URLs, and so can contain any character. */
const FREE_FORM_PARAMETER = /^\w*(?:ur[il]|proxy|endpoint|dsn|extra_*|dict|json)$/i
/** Parameters whose values may look like `name@example.com`. */
const EMAIL_LIKE_PARAMETER =
  /^(?:[a-z]+(?:_[a-z]+)+|\w*(?:mail|user|username|login|account|principal|sender|from|password))$/

export function hasSpilledPassword(uri: string): boolean {
  const [, authority = '', rest = ''] = /^[^/]*\/\/(?:[\w+.-]+:\/\/)?([^/?#]*)(.*)$/s.exec(uri) ?? []
  if (authority === '' || !rest.includes('@')) return false
  const [beforeFragment, fragment = ''] = partition(rest, '#')
  const [path, query = ''] = partition(beforeFragment, '?')
  const parameters = query.split('&').map((one) => partition(one, '='))
  if (parameters.some(([name]) => name.includes('@'))) return true
  const mayBeInPassword = authority.replace(/\[[^\]]*\]/, '').includes(':')
  if (path.includes('@') || fragment.includes('@')) return mayBeInPassword || /:.*@/s.test(`${path}${fragment}`)
  return parameters.some(([name, value = '']) => {
    if (!value.includes('@') || FREE_FORM_PARAMETER.test(name)) return false
    if (!mayBeInPassword && !/:.*@/s.test(value)) return false
    const endsLikeServer = /:\d|[/?]/.test(value.slice(value.lastIndexOf('@')))
    return endsLikeServer || (path === '' && !EMAIL_LIKE_PARAMETER.test(name))
  })
}
