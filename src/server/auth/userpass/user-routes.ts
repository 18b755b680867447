/** Routes for `users`, `users/:name`, and a user's password and policies. */
import { isGiven, stringField } from '../../logical/fields.ts'
import {
  internalError,
  invalidRequest,
  type JsonObject,
  LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  NAME,
  type PathParameters,
  type Route,
} from '../../logical/index.ts'
import { hashPassword, type HashedPassword, type PasswordCost } from './password.ts'
import { changeUser, newUser, showUser, type User } from './user.ts'
import type { UserStore } from './user-store.ts'

export interface UserRoutesOptions {
  readonly users: UserStore
  readonly random: (bytes: number) => Buffer
  readonly cost: PasswordCost
}

/**
 * Vault hashes passwords with bcrypt, which supports at most 72 bytes. This server enforces the same limit, so that its
 * passwords are also valid in Vault.
 */
const MAX_PASSWORD_BYTES = 72

const USER_PATH = new RegExp(`^users/(${NAME})$`)

/** Checks whether the user at `path` exists. Returns `undefined` if `path` is not a user path. */
export function userExists(users: UserStore, path: string): boolean | undefined {
  const name = USER_PATH.exec(path)?.[1]
  return name === undefined ? undefined : users.get(name.toLowerCase()) !== undefined
}

export function userName({ username = '' }: PathParameters): string {
  return username.toLowerCase()
}

export function userRoutes({ users, random, cost }: UserRoutesOptions): Route[] {
  async function write({ data, operation }: LogicalRequest, parameters: PathParameters): Promise<LogicalResponse> {
    const name = userName(parameters)
    refuseHash(data)
    const creating = operation === 'create'
    const text = passwordOf(data)
    if (creating && text === undefined) throw missingPassword()
    // Hashing is slow, so do it before taking the user's lock.
    const password = text === undefined ? undefined : await hashPassword(text, cost, random)
    let warnings: readonly string[] = []
    await users.change(name, (current) => {
      const base = baseOf(name, current, password, creating)
      const changed = changeUser(data, base)
      warnings = changed.warnings
      return changed.user
    })
    return { kind: 'none', warnings }
  }

  async function writePassword({ data }: LogicalRequest, parameters: PathParameters): Promise<LogicalResponse> {
    const name = userName(parameters)
    refuseHash(data)
    known(users.get(name))
    const text = passwordOf(data)
    if (text === undefined) throw missingPassword()
    const password = await hashPassword(text, cost, random)
    await users.change(name, (current) => ({ ...known(current), password }))
    return { kind: 'none' }
  }

  async function writePolicies({ data }: LogicalRequest, parameters: PathParameters): Promise<LogicalResponse> {
    const given = ['token_policies', 'policies'].filter((field) => data[field] !== undefined)
    const policies = Object.fromEntries(given.map((field) => [field, data[field] ?? null]))
    await users.change(userName(parameters), (current) => changeUser(policies, known(current)).user)
    return { kind: 'none' }
  }

  return [
    {
      pattern: /users\/?/,
      operations: { list: () => ({ kind: 'list', keys: users.names() }) },
    },
    {
      pattern: new RegExp(`users/(?<username>${NAME})`),
      operations: {
        read: (_, parameters) => {
          const user = users.get(userName(parameters))
          return user === undefined ? { kind: 'none' } : { kind: 'data', data: showUser(user) }
        },
        update: write,
        delete: async (_, parameters) => {
          await users.remove(userName(parameters))
          return { kind: 'none' }
        },
      },
    },
    {
      pattern: new RegExp(`users/(?<username>${NAME})/password`),
      operations: { update: writePassword },
    },
    {
      pattern: new RegExp(`users/(?<username>${NAME})/policies`),
      operations: { update: writePolicies },
    },
  ]
}

/**
 * Returns the user record that a write starts from.
 *
 * The ACL check authorized the request as a create if the user did not exist, and as an update otherwise. Fails if a
 * concurrent request has created or deleted the user since that check.
 */
function baseOf(
  name: string,
  current: User | undefined,
  password: HashedPassword | undefined,
  creating: boolean,
): User {
  if (creating && current !== undefined) throw invalidRequest('another request just created this user: try again')
  if (!creating && current === undefined)
    throw new LogicalError('unsupported-path', 'another request just deleted this user', 'bare')
  if (current !== undefined) return password === undefined ? current : { ...current, password }
  if (password === undefined) throw missingPassword()
  return newUser(name, password)
}

function passwordOf(data: JsonObject): string | undefined {
  const text = stringField(data, 'password') ?? ''
  if (text === '') return undefined
  if (Buffer.byteLength(text) > MAX_PASSWORD_BYTES)
    throw invalidRequest(`password length exceeds ${MAX_PASSWORD_BYTES} bytes`)
  return text
}

/** Rejects `password_hash`. Ignoring it silently would leave the user with a different password than intended. */
function refuseHash(data: JsonObject): void {
  if (isGiven(data, 'password_hash'))
    throw invalidRequest('password_hash is not supported by this server: use password instead')
}

function known(user: User | undefined): User {
  if (user === undefined) throw internalError('username does not exist')
  return user
}

function missingPassword(): LogicalError {
  return invalidRequest('missing password')
}
