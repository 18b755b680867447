/**
 * Rotates the key pair of a Snowflake user, which has two slots for public keys.
 *
 * Invariants: each step reads the slots again, and changes one only if it is empty or holds this connection's key. An
 * admin connection signs only for its own address, and changes only the user that the rule names.
 */
import type { KeyObject } from 'node:crypto'
import { storedName } from '../../../airflow/credential-fields.ts'
import { visible } from '../../../base/sensitive/index.ts'
import type { Change, Credential } from '../../../core/rotation/record.ts'
import { SNOWFLAKE_KEY } from '../../../hub/rotation-methods.ts'
import type { Connection } from './database.ts'
import { ManualStepError, ProviderError, RejectedError, type Rotator } from './rotator.ts'
import { PrivilegeError, resolvedName, runStatement, snowflakeLogin, type SnowflakeLogin } from './snowflake-api.ts'
import { fingerprintOf, storedKey, publicKeyOf } from './snowflake-key.ts'

const SLOTS = ['RSA_PUBLIC_KEY', 'RSA_PUBLIC_KEY_2'] as const

interface Account {
  readonly own: SnowflakeLogin
  readonly admin: { readonly login: SnowflakeLogin; readonly key: KeyObject; readonly user: string } | undefined
}

interface User {
  /** Quoted for SQL. */
  readonly name: string
  readonly hasPassword: boolean
  readonly slots: readonly { readonly slot: string; readonly fingerprint: string | undefined }[]
  readonly alter: (clause: string) => Promise<void>
}

/** Whether a Snowflake connection still logs in without a stored key. */
export const lacksKey = ({ value }: Credential): boolean => value.reveal() === ''

export function snowflakeRotator(connection: Connection, admin: Connection | undefined, user = ''): Rotator {
  const own = snowflakeLogin(connection)
  const account = { own, admin: admin && { ...adminOf(admin, own), user: resolvedName(user) } }
  return {
    async check({ old }) {
      if (admin !== undefined || !lacksKey(old)) freeSlot(await describe(account, old), old)
      return { notes: [], policy: undefined }
    },
    set: (change) => addKey(account, change),
    test: async (one) => void (await logIn(own, one)),
    retire: (change) => retire(account, change),
    async confirmRetired({ old }) {
      if (lacksKey(old) || !(await accepts(own, old))) return []
      throw new ProviderError(
        'Vault has the new key, but THE OLD ONE STILL WORKS: look for it with SHOW USER KEY PAIRS, and remove it',
      )
    },
  }
}

async function addKey(account: Account, { old, next }: Change): Promise<void> {
  const key = keyOf(next)
  const assignment = (slot: string): string => `SET ${slot} = '${publicKeyOf(key)}'`
  if (lacksKey(old) && account.admin === undefined) {
    if (await accepts(account.own, next)) return
    const name = quoted(account.own.login)
    throw new ManualStepError('Snowflake does not accept the new key yet. Ask an administrator to run:', [
      `DESCRIBE USER ${name}; -- if ${SLOTS[0]} is taken, set ${SLOTS[1]} instead`,
      `ALTER USER ${name} ${assignment(SLOTS[0])};`,
      ...grant(name, account.own),
    ])
  }
  const user = await describe(account, old)
  if (!user.slots.some(({ fingerprint }) => fingerprint === fingerprintOf(key)))
    await user.alter(assignment(freeSlot(user, old)))
}

async function retire(account: Account, { old, next }: Change): Promise<void> {
  const user = await describe(account, next)
  for (const slot of slotsOf(user, old)) await user.alter(`UNSET ${slot}`)
  if (lacksKey(old) && user.hasPassword)
    throw new ManualStepError(
      'the connection uses its key, but the password remains. Once no other environment or program uses it, ask an administrator to run:',
      [`ALTER USER ${user.name} UNSET PASSWORD;`],
    )
}

function slotsOf({ slots }: User, credential: Credential): string[] {
  if (lacksKey(credential)) return []
  const own = fingerprintOf(keyOf(credential))
  return slots.flatMap(({ slot, fingerprint }) => (fingerprint === own ? slot : []))
}

function freeSlot(user: User, old: Credential): string {
  const own = slotsOf(user, old)
  const free = user.slots.find(({ fingerprint }) => fingerprint === undefined)?.slot ?? own[1]
  if (free !== undefined) return free
  const { slot, fingerprint } = user.slots.findLast((one) => !own.includes(one.slot)) ?? {}
  throw new ProviderError(
    visible(
      `no key slot is free: ${slot} holds a key that is not this connection's (${fingerprint}). Give its owner a separate Snowflake user. If nobody needs that key, run ALTER USER ${user.name} UNSET ${slot}`,
    ),
  )
}

/** Reads the user through the admin connection, or else with its own credential. */
async function describe({ own, admin }: Account, credential: Credential): Promise<User> {
  const { login, key, user } = admin ?? { login: own, key: keyOf(credential), user: await logIn(own, credential) }
  const name = quoted(user)
  const rows = await runStatement(login, key, `DESCRIBE USER ${name}`).catch((error: unknown) => {
    if (admin === undefined || !(error instanceof ProviderError)) throw error
    throw new ProviderError(`with the admin connection: ${error.message}`, { cause: error })
  })
  const property = (wanted: string): string | undefined => {
    // Snowflake's reference calls the column `property_value`, and its examples show `value`.
    const { property_value, value = property_value } = rows.find((row) => row['property'] === wanted) ?? {}
    if (value === undefined) throw new ProviderError(`DESCRIBE USER did not return ${wanted}`)
    return !value || value === 'null' ? undefined : value
  }
  if (admin !== undefined && property('LOGIN_NAME')?.toUpperCase() !== own.login)
    throw new ProviderError("the connection's login does not belong to the user in `users` in the rotation rule")
  return {
    name,
    hasPassword: property('PASSWORD') !== undefined,
    slots: SLOTS.map((slot) => ({ slot, fingerprint: property(`${slot}_FP`) })),
    async alter(clause) {
      const statement = `ALTER USER ${name} ${clause}`
      await runStatement(login, key, statement).catch((error: unknown) => {
        if (!(error instanceof PrivilegeError)) throw error
        const reason = "the role may not change the user's keys. Ask an administrator to run:"
        throw new ManualStepError(reason, [`${statement};`, ...grant(name, login)])
      })
    },
  }
}

function grant(user: string, { role }: SnowflakeLogin): string[] {
  return [
    '-- Optional, for rotations without an administrator. Every holder of the role can then set a key:',
    `-- GRANT MODIFY PROGRAMMATIC AUTHENTICATION METHODS ON USER ${user} TO ROLE ${role ? quoted(role) : '<default role>'};`,
  ]
}

/** Returns the user's name, which can differ from the login. */
async function logIn(login: SnowflakeLogin, credential: Credential): Promise<string> {
  const [row = {}] = await runStatement(login, keyOf(credential), 'SELECT CURRENT_USER()')
  const [name] = Object.values(row)
  if (!name) throw new ProviderError('Snowflake did not return the current user')
  return name
}

function accepts(login: SnowflakeLogin, credential: Credential): Promise<boolean> {
  return logIn(login, credential).then(
    () => true,
    (error: unknown) => (error instanceof RejectedError ? false : Promise.reject(error)),
  )
}

function adminOf(connection: Connection, own: SnowflakeLogin): { login: SnowflakeLogin; key: KeyObject } {
  const stored = connection.get(storedName(SNOWFLAKE_KEY, [...connection.keys()]) ?? '')
  const key = stored && storedKey(stored, connection.get('password'))
  if (key === undefined) throw new ProviderError(`the admin connection needs a usable key in ${SNOWFLAKE_KEY}`)
  const login = snowflakeLogin(connection)
  if (login.origin !== own.origin || login.account !== own.account)
    throw new ProviderError('the connection and its admin connection must have the same account and address')
  if (login.login === own.login) throw new ProviderError('the admin connection must log in as a different user')
  return { login, key }
}

function keyOf({ value, others }: Credential): KeyObject {
  const key = storedKey(value, others?.get('password')?.map(String))
  if (key === undefined)
    throw new ProviderError('cannot load the stored key: it must be RSA, with its passphrase and a current cipher')
  return key
}

function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`
}
