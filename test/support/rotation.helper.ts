/**
 * Rotation fixtures: database users that alternate, an admin with only the documented privileges, and a hub that
 * rotates the users.
 */
import { createConnection } from 'mysql2/promise'
import { Client } from 'pg'
import { expect } from 'vitest'
import { sensitive } from '../../src/api/index.ts'
import type { Rotated, RotateOptions } from '../../src/features/rotate/outcome.ts'
import { rotateEntry } from '../../src/features/rotate/rotate.ts'
import { CANARY, EntriesHub } from './entries.helper.ts'
import { startMariadb } from './mariadb.helper.ts'
import { type RunningDatabase, startPostgres } from './postgres.helper.ts'

export const NOW = { afterMs: 0 }
export const ROTATED = { status: 'rotated', stage: null }
export const refused = (words: string) => ({ code: 'rotation-provider', message: expect.stringContaining(words) })
export const FIRST: string = `${CANARY}-old`
/** The second name needs quoting in both dialects. */
const USERS = ['etl_a', `etl'"b`]

export interface Login {
  readonly login: string
  readonly password: string
}

export interface Provider extends RunningDatabase {
  readonly kind: 'postgres' | 'mysql'
}

export async function startProvider(kind: Provider['kind']): Promise<Provider | undefined> {
  const server = await (kind === 'postgres' ? startPostgres() : startMariadb())
  const users = ['etl_a', kind === 'postgres' ? `"etl'""b"` : '`etl\'"b`', 'solo']
  const statements =
    kind === 'postgres'
      ? [
          `CREATE USER dba CREATEROLE PASSWORD '${FIRST}'`,
          ...users.map((user) => `CREATE USER ${user} PASSWORD '${FIRST}' ADMIN dba`),
        ]
      : [
          ...['dba', ...users].map((user) => `CREATE USER ${user} IDENTIFIED BY '${FIRST}'`),
          'GRANT PROCESS ON *.* TO dba',
          'GRANT SELECT, UPDATE ON mysql.* TO dba',
        ]
  await server?.query(kind, statements.join(';'))
  return server && { ...server, kind }
}

export async function connect(
  { kind, host, port }: Provider,
  { login: user, password }: Login,
): Promise<{ end(): Promise<void> }> {
  if (kind === 'mysql') return createConnection({ host, port, user, password, allowPublicKeyRetrieval: true })
  const client = new Client({ host, port, user, password, database: 'postgres' })
  await client.connect()
  return client
}

export async function accepts(provider: Provider, login: Login): Promise<boolean> {
  try {
    await (await connect(provider, login)).end()
    return true
  } catch (error) {
    if (['28P01', 'ER_ACCESS_DENIED_ERROR'].includes((error as { code: string }).code)) return false
    throw error
  }
}

export class RotatingHub extends EntriesHub {
  /**
   * Declares the projects and runs `up`. A prompt for a user is answered with the first user, and every other prompt
   * from `answers` or with `FIRST`.
   */
  having(trading: object, platform: object = { variables: { day: 'monday' } }, answers = {}): Promise<this> {
    const known = Object.entries({ 'which user': 'etl_a', ...answers })
    const askSecret = async (question: string) => sensitive(known.find(([one]) => question.includes(one))?.[1] ?? FIRST)
    return this.declare({ projects: JSON.stringify({ trading, platform }) }).up({
      observer: { tell: () => undefined, person: { askSecret } },
    })
  }

  /**
   * Declares two connections for each provider. The one with two users has the provider's kind as its ID, and the one
   * with a single user adds the suffix `_solo`.
   */
  using(providers: readonly Provider[]): Promise<this> {
    const own: Record<string, object> = {}
    const admins: Record<string, object> = {}
    for (const { kind, host, port } of providers) {
      const place = {
        conn_type: kind,
        host,
        port,
        password: { prompt: 'password' },
        ...(kind === 'postgres' ? { schema: kind } : {}),
      }
      const rotate = { by: kind, admin: `${kind}_admin`, users: USERS, grace: '0s' }
      own[kind] = { ...place, login: { prompt: 'which user' }, rotate, shared: true }
      own[`${kind}_solo`] = { ...place, login: 'solo', rotate: { by: kind } }
      admins[rotate.admin] = { ...place, login: 'dba' }
    }
    return this.having({ connections: own }, { connections: admins })
  }

  rotate(
    name: string,
    options: Partial<RotateOptions> = {},
    operation: typeof rotateEntry = rotateEntry,
  ): Promise<Rotated> {
    return this.run((hub, { observer, signal }) => operation(hub, name, { observer, signal, ...options }))
  }

  async login(id: string, folder = 'trading'): Promise<Login> {
    return (await this.read(`connections/${folder}/${id}`)) as Login
  }
}
