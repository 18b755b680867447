/**
 * Converts the credentials passed to a `VaultClient` into a token provider.
 *
 * Types alone cannot guarantee valid credentials: a caller may use plain JavaScript, or pass an unset environment
 * variable. The credentials are therefore validated when the client is created. Errors list option names, never their
 * values.
 */
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { VaultUsageError } from './errors.ts'
import { appRoleToken, staticToken, type TokenProvider } from './token-providers.ts'

/**
 * Credentials as plain strings. The types allow undefined so that `process.env` values can be passed, but undefined is
 * an error at run time.
 */
export type PlainCredentials =
  | {
      /** The role ID of an AppRole at `auth/approle`. For other mounts, use `appRoleToken`. */
      readonly roleId: string | undefined
      readonly secretId: string | undefined
      readonly token?: undefined
    }
  | {
      /** A Vault token. It is used as is and never renewed. */
      readonly token: string | undefined
      readonly roleId?: undefined
      readonly secretId?: undefined
    }

export type Credentials =
  | (PlainCredentials & { readonly tokens?: undefined })
  | {
      readonly tokens: TokenProvider
      readonly token?: undefined
      readonly roleId?: undefined
      readonly secretId?: undefined
    }

export function tokensOf(given: Credentials, now: () => number): TokenProvider {
  const { tokens } = given
  const [token, roleId, secretId] = [wrapped(given.token), wrapped(given.roleId), wrapped(given.secretId)]
  const names = Object.entries({ tokens, token, roleId, secretId }).flatMap(([name, value]) => (value ? [name] : []))
  if (tokens !== undefined && names.length === 1) return tokens
  if (token !== undefined && names.length === 1) return staticToken(token)
  if (roleId !== undefined && secretId !== undefined && names.length === 2) {
    return appRoleToken({ mount: 'approle', roleId, secretId, now })
  }
  const got =
    names.length === 0 ? 'none was provided, so check for unset environment variables' : `got ${names.join(' and ')}`
  throw new VaultUsageError(
    'vault-credentials',
    names.join(', '),
    `a Vault client requires exactly one kind of credentials: roleId and secretId (strings), token (a string), or tokens (a provider); ${got}`,
  )
}

/**
 * Wraps a non-empty string in `Sensitive`, and returns undefined for anything else. The Vault CLI also treats an empty
 * environment variable as unset.
 */
function wrapped(text: unknown): Sensitive<string> | undefined {
  return typeof text === 'string' && text !== '' ? sensitive(text) : undefined
}
