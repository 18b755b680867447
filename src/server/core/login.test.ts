import { describe, expect, it } from 'vitest'
import { createMemoryStorage } from '../storage/index.ts'
import { createCore } from './core.ts'
import type { ServerEvent } from './events.ts'
import type { CoreReply } from './request.ts'

interface World {
  now: number
  readonly events: ServerEvent[]
  readonly ask: (path: string, body?: object) => Promise<{ readonly status: number; readonly json: { data: never } }>
  readonly login: (secretId: string) => Promise<number>
  readonly secretId: string
}

/** Creates a core with an approle role and a frozen clock. */
async function createWorld(userLockout?: boolean): Promise<World> {
  const clock = { now: Date.parse('2026-01-02T03:04:05Z') }
  const events: ServerEvent[] = []
  const core = createCore({
    report: (event) => events.push(event),
    storage: createMemoryStorage(),
    storageType: 'inmem',
    now: () => clock.now,
    ...(userLockout === undefined ? {} : { userLockout }),
  })
  const { keys, rootToken } = await core.initialize({ shares: 1, threshold: 1 })
  await core.unsealWithKey(keys[0] ?? expect.fail('no key'))
  const send = async (path: string, body: object | undefined, token: string): Promise<CoreReply> =>
    core.handle({
      method: body === undefined ? 'GET' : 'POST',
      path,
      query: undefined,
      body: body === undefined ? undefined : { ...body },
      contentType: 'application/json',
      token,
      namespace: '',
      wrapTtl: '',
      remoteAddress: '127.0.0.1',
      remotePort: 1,
    })
  const ask: World['ask'] = async (path, body) => {
    const { status, body: text } = await send(path, body, rootToken)
    return { status, json: JSON.parse(text ?? 'null') as { data: never } }
  }
  await ask('sys/auth/approle', { type: 'approle' })
  await ask('auth/approle/role/airflow', { token_ttl: 60 })
  await ask('auth/approle/role/airflow/role-id', { role_id: 'airflow-role' })
  const made = await ask('auth/approle/role/airflow/secret-id', {})
  return Object.assign(clock, {
    ask,
    events,
    secretId: made.json.data['secret_id'],
    login: async (secretId: string) =>
      (await send('auth/approle/login', { role_id: 'airflow-role', secret_id: secretId }, '')).status,
  })
}

async function failFiveTimes(world: World): Promise<void> {
  for (let time = 0; time < 5; time += 1) expect(await world.login('wrong')).toBe(400)
}

describe('a login that is subject to lockout', () => {
  it('is rejected for 15 minutes after five failures', async () => {
    const world = await createWorld()
    await failFiveTimes(world)
    expect([await world.login('wrong'), await world.login(world.secretId)]).toEqual([403, 403])
    world.now += 15 * 60_000 - 1
    expect(await world.login(world.secretId)).toBe(403)
    world.now += 1
    expect(await world.login(world.secretId)).toBe(200)
  })

  it('reports why it failed to the server’s operator, but not to the client', async () => {
    const world = await createWorld()
    const told = (): unknown[] => world.events.filter(({ kind }) => kind.startsWith('login-'))
    await world.ask('auth/approle/role/airflow', { secret_id_ttl: 60 })
    const made = await world.ask('auth/approle/role/airflow/secret-id', {})
    world.now += 61_000
    expect(await world.login(made.json.data['secret_id'])).toBe(400)
    const of = { mount: 'auth/approle/', role: 'airflow' }
    expect(told()).toEqual([{ kind: 'login-refused', ...of, secretId: 'expired' }])
    for (let time = 0; time < 4; time += 1) await world.login('planted-wrong')
    expect(told().slice(-2)).toEqual([
      { kind: 'login-refused', ...of, secretId: 'unknown' },
      { kind: 'login-locked', ...of, seconds: 900 },
    ])
    expect(JSON.stringify(told())).not.toContain('planted')
  })

  it('resets the failure count when it succeeds', async () => {
    const world = await createWorld()
    for (let time = 0; time < 4; time += 1) await world.login('wrong')
    expect(await world.login(world.secretId)).toBe(200)
    await failFiveTimes(world)
    expect(await world.login(world.secretId)).toBe(403)
  })

  it('is listed in sys/locked-users until it is unlocked', async () => {
    const world = await createWorld()
    await failFiveTimes(world)
    const { accessor } = (await world.ask('sys/auth/approle')).json.data as { accessor: string }
    const list = async (): Promise<unknown> => (await world.ask('sys/locked-users')).json.data
    expect(await list()).toEqual({
      by_namespace: [
        {
          namespace_id: 'root',
          namespace_path: '',
          counts: 1,
          mount_accessors: [{ mount_accessor: accessor, counts: 1, alias_identifiers: ['airflow-role'] }],
        },
      ],
      total: 1,
    })
    expect((await world.ask(`sys/locked-users/${accessor}/unlock/airflow-role`, {})).status).toBe(204)
    expect(await list()).toEqual({ by_namespace: [], total: 0 })
    expect(await world.login(world.secretId)).toBe(200)
  })

  it('is never locked when lockout is disabled for the server', async () => {
    const world = await createWorld(false)
    await failFiveTimes(world)
    expect([await world.login('wrong'), await world.login(world.secretId)]).toEqual([400, 200])
    expect((await world.ask('sys/locked-users')).json.data).toEqual({ by_namespace: [], total: 0 })
  })
})
