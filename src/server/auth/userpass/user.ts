/**
 * Userpass users: the type, storage format, token setting updates, and API representation. Pure.
 *
 *     user/<name>   { "version": 1, "name", "password": { "n", "r", "p", "salt": <base64>, "hash": <base64> },
 *                     "token": { policies, ttl, ... }, "deprecated": { "policies", "ttl", ... } }
 */
import type { JsonObject } from '../../logical/index.ts'
import {
  DEFAULT_TOKEN_SETTINGS,
  type OldNames,
  type OldNamesUsed,
  oldNamesUsed,
  readTokenSettings,
  showOldNames,
  showTokenSettings,
  type TokenSettings,
  underNewNames,
} from '../../token/index.ts'
import type { HashedPassword, PasswordCost } from './password.ts'

export interface User {
  /** The username, in lowercase. */
  readonly name: string
  readonly password: HashedPassword
  readonly token: TokenSettings
  /**
   * Records which settings were written using their deprecated names. When the user is read, the response also includes
   * those names.
   */
  readonly deprecated: OldNamesUsed<OldName>
}

type OldName = 'policies' | 'ttl' | 'max_ttl' | 'bound_cidrs'

const OLD_NAMES: OldNames<OldName> = {
  policies: 'token_policies',
  ttl: 'token_ttl',
  max_ttl: 'token_max_ttl',
  bound_cidrs: 'token_bound_cidrs',
}
const VERSION = 1

export function newUser(name: string, password: HashedPassword): User {
  return {
    name,
    password,
    token: DEFAULT_TOKEN_SETTINGS,
    deprecated: { policies: false, ttl: false, max_ttl: false, bound_cidrs: false },
  }
}

export interface ChangedUser {
  readonly user: User
  readonly warnings: readonly string[]
}

/**
 * Applies a request to a user's token settings. Omitted fields keep their current values. Does not change the password.
 * @throws {LogicalError} 400 with Vault's message for an invalid setting or combination of settings
 */
export function changeUser(data: JsonObject, current: User): ChangedUser {
  const { settings, warnings } = readTokenSettings(underNewNames(data, OLD_NAMES), current.token)
  const deprecated = oldNamesUsed(data, OLD_NAMES, current.deprecated)
  return { user: { ...current, token: settings, deprecated }, warnings }
}

/** Returns the user's API representation, which never includes the password. */
export function showUser({ token, deprecated }: User): JsonObject {
  return { ...showTokenSettings(token), ...showOldNames(token, OLD_NAMES, deprecated) }
}

type StoredUser = Omit<User, 'password'> & {
  readonly version: number
  readonly password: PasswordCost & { readonly salt: string; readonly hash: string }
}

export function encodeUser({ password, ...user }: User): Buffer {
  const { salt, hash, ...cost } = password
  const stored: StoredUser = {
    version: VERSION,
    ...user,
    password: { ...cost, salt: salt.toString('base64'), hash: hash.toString('base64') },
  }
  return Buffer.from(JSON.stringify(stored))
}

/** @throws {UserRecordError} if the record has an unsupported format version */
export function decodeUser(bytes: Uint8Array): User {
  const { version, password, ...user } = JSON.parse(Buffer.from(bytes).toString('utf8')) as StoredUser
  if (version !== VERSION) throw new UserRecordError(`a stored user has format version ${version}, expected ${VERSION}`)
  const { salt, hash, ...cost } = password
  return { ...user, password: { ...cost, salt: Buffer.from(salt, 'base64'), hash: Buffer.from(hash, 'base64') } }
}

/** A stored user cannot be decoded. The request fails instead of guessing. */
export class UserRecordError extends Error {
  readonly code = 'userpass-record'
}
