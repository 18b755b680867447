/**
 * Turns the credentials that a `VaultClient` was given (plain strings, or a token provider) into a token provider.
 *
 * Plain JavaScript has no compiler that refuses a wrong combination, and an environment variable may not be set. So
 * both are checked here, when the client is created. The error names the options, and never holds a value.
 */
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { VaultUsageError } from './errors.ts'
import { appRoleToken, staticToken, type TokenProvider } from './token-providers.ts'

/** The types allow undefined, so that values of `process.env` can be passed. At run time undefined is an error. */
export type PlainCredentials =
  | {
      /** The role-id of an AppRole at `auth/approle`; for another mount see `appRoleToken`. */
      readonly roleId: string | undefined
      readonly secretId: string | undefined
      readonly token?: undefined
    }
  | {
      /** Sent as it is, and not renewed. */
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
  const got = names.length === 0 ? 'it got none of them; is a variable not set?' : `it got ${names.join(' and ')}`
  throw new VaultUsageError(
    'vault-credentials',
    names.join(', '),
    `a Vault client needs roleId and secretId as strings, or token as a string, or tokens, and nothing else: ${got}`,
  )
}

/** Returns undefined unless this is a non-empty string: an empty variable counts as not set, as in the Vault CLI. */
function wrapped(text: unknown): Sensitive<string> | undefined {
  return typeof text === 'string' && text !== '' ? sensitive(text) : undefined
}
