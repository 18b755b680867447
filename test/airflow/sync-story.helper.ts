/**
 * Shared fixtures for the `plenum sync` tests: the entries that they create and edit, and the steps that test the
 * database trigger.
 */
import { expect } from 'vitest'
import type { DatabaseKind, DatabaseServer } from './database.helper.ts'
import type { Editor, EnteredConnection, EnteredVariable } from './entered.helper.ts'
import type { Followed } from './followed.helper.ts'

export const DATABASE = 'airflow'
export const OFTEN = ['--interval', '300ms'] as const
/** An interval so long that no scheduled pass runs during a test. */
const EVERY_HOUR = ['--interval', '1h'] as const
const BURST = 40

export function sayTimes(what: string, times: readonly number[]): void {
  if (times.length === 0) return
  const sorted = [...times].sort((a, b) => a - b)
  const at = (share: number): string => `${Math.round(sorted[Math.ceil(sorted.length * share) - 1] ?? 0)} ms`
  process.stderr.write(`sync: ${what}: ${times.length} arrived, p50 ${at(0.5)}, p95 ${at(0.95)}, max ${at(1)}\n`)
}

export const connection = (id: string, fields: Partial<EnteredConnection> = {}): EnteredConnection => ({
  kind: 'connection',
  id,
  connType: 'http',
  description: null,
  host: 'https://api.example.com',
  login: 'DU0000000',
  password: null,
  schema: null,
  port: null,
  extra: null,
  ...fields,
})

export const variable = (id: string, value: string, description: string | null = null): EnteredVariable => ({
  kind: 'variable',
  id,
  value,
  description,
})

export const broker = connection('project_trading_broker', {
  description: 'Orders, "live"',
  password: String.raw`it's "quoted", 100%, %41 %(x)s, ключ 密钥 🔑, C:\new $HOME`,
  schema: 'https',
  port: 443,
})
export const feed = connection('market.feed-1', {
  password: 'first-feed-password',
  extra: {
    text: '{"client": 12345678901234567890, "ratio": 1.50, "limit": 1e3, "live": true, "none": null, "deep": {"list": [1, 2.5, "ü%"]}}',
    found: {
      dict: {
        client: { int: '12345678901234567890' },
        ratio: { float: '1.5' },
        limit: { float: '1000.0' },
        live: { bool: true },
        none: null,
        deep: { dict: { list: { list: [{ int: '1' }, { float: '2.5' }, { str: 'ü%' }] } } },
      },
    },
  },
})
export const archive = connection('project_market_archive', {
  connType: 'postgres',
  password: 'archive-password',
  port: 5432,
})
export const desk = connection('desk', { login: null, password: 'desk-password' })
export const limits = variable('project_trading_limits', `{"max": 1.0, "name": "Ünï % 'q' \\"d\\""}`, 'of the desk')
export const notes = variable('notes', 'two lines\n  100% ключ 🔑 "quoted"\n')

export const broker2 = { ...broker, password: `other "one" 'now' %%`, login: null, port: 8443 }
export const feed2 = {
  ...feed,
  host: 'https://feed.example.com',
  extra: {
    text: '{"ratio": 0.1, "token": "ab%cd"}',
    found: { dict: { ratio: { float: '0.1' }, token: { str: 'ab%cd' } } },
  },
}
export const desk2 = { ...desk, password: 'other-desk-password' }
export const desk2Described = { ...desk2, description: 'of "the desk", 100%' }
export const limits2 = { ...limits, value: '{"max": 2}' }
export const notes2 = { ...notes, value: 'one line' }

export const hasTrigger = (kind: DatabaseKind): boolean => kind === 'postgres'

/**
 * Installs the trigger, starts `plenum sync`, and expects each edit to reach Vault. Alternates between the two editors.
 */
export async function followByTrigger(
  airflow: Followed,
  server: DatabaseServer,
  [rest, commands]: readonly [Editor, Editor],
): Promise<void> {
  const printed = await airflow.sync('trigger')
  expect(printed.status, printed.errors).toBe(0)
  await server.query?.(DATABASE, printed.out)
  const first = variable('first', 'of the pass at the start')
  await commands.create(first)
  airflow.follow(...EVERY_HOUR)
  await airflow.arrive(first)
  airflow.takeTimes()
  for (const [index, way] of [rest, commands, rest, commands, rest, commands].entries()) {
    const one = connection(`by_trigger_${index}`, { password: `password-${index}-%` })
    const value = variable(`by_trigger_${index}`, 'a')
    await way.create(one)
    await airflow.arrive(one)
    await way.create(value)
    await airflow.arrive(value)
    await way.edit({ ...one, password: `edited-${index}` })
    await airflow.arrive({ ...one, password: `edited-${index}` })
    await way.edit({ ...value, value: 'b' })
    await airflow.arrive({ ...value, value: 'b' })
    await way.remove(one)
    await way.remove(value)
    await airflow.leave(one, value)
    expect(await airflow.versions(one, value)).toEqual([2, 2])
  }
  // Edit as fast as Airflow allows, so that the last edit may happen while the previous one is being synced.
  const burst = (n: number): EnteredVariable => variable('burst', `edit ${n}`)
  for (let n = 0; n < BURST; n += 1) await (n % 2 === 0 ? commands : rest).edit(burst(n))
  await airflow.arrive(burst(BURST - 1))
}
