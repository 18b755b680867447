/**
 * Tests the embedded environments of one hub, each of which has its own server and store. Older versions of Plenum used
 * one store for all environments. `test/older-hubs/one-store` is a hub from such a version, with `dev` and `staging`.
 */
import { chmodSync, cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { afterEach, describe, expect, it } from 'vitest'
import { newPlace, type Place, plenum, UP, usePlaces } from '../../support/hub-place.helper.ts'

usePlaces()

const OLDER = join(import.meta.dirname, '../../older-hubs/one-store')
const BY_HAND = 'projects/trading/by-hand'
const KEY = 'airflow/variables/project_trading_key'

let places: Place[] = []
afterEach(async () => {
  for (const place of places) for (const name of ['dev', 'staging']) await plenum(place, ['down', '-e', name])
  places = []
})

function makeHub(environments: readonly string[]): Place {
  const place = newPlace()
  places.push(place)
  declare(place, environments)
  return place
}

function declare({ hub }: Place, environments: readonly string[]): void {
  const text = readFileSync(join(OLDER, 'plenum.yaml'), 'utf8')
  const declared = environments.map((name) => `  ${name}: { vault: embedded }\n`).join('')
  writeFileSync(join(hub, 'plenum.yaml'), text.replace(/(?<=environments:\n)(?: .*\n)+/, declared))
}

function makeOlderHub(): Place {
  const place = makeHub(['staging', 'dev'])
  cpSync(join(OLDER, 'run'), place.run, { recursive: true })
  mkdirSync(place.unseal, { recursive: true })
  cpSync(join(OLDER, 'unseal'), place.unseal, { recursive: true })
  for (const name of readdirSync(place.unseal)) chmodSync(join(place.unseal, name), 0o600)
  return place
}

/** Runs `plenum` for one environment, with a value of TRADING_KEY that only this environment has. */
async function run(place: Place, environment: string, ...args: string[]): Promise<string> {
  const env = { TRADING_KEY: `planted-of-${environment}` }
  const { status, stdout, stderr } = await plenum(place, [...args, '-e', environment], { env })
  expect([status, stderr.includes('planted')], stderr).toEqual([0, false])
  return stdout + stderr
}
const up = (place: Place, environment: string): Promise<string> => run(place, environment, ...UP, '--detach')

const textOf = (...path: string[]): string => readFileSync(join(...path), 'utf8')
const homeOf = ({ data: folder }: Place, environment: string): string =>
  environment === 'dev' ? folder : join(folder, 'environments', environment)
const serverOf = (place: Place, environment: string): { readonly address: string; readonly storeId: string } =>
  JSON.parse(textOf(homeOf(place, environment), 'server.json'))

interface Answer {
  readonly status: number
  readonly json: { readonly data: unknown; readonly auth: { readonly client_token: string } }
}

async function ask(address: string, path: string, body?: object, token = ''): Promise<Answer> {
  const answer = await fetch(`${address}/v1/${path}`, {
    headers: { 'x-vault-token': token },
    ...(body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) }),
  })
  return { status: answer.status, json: (await answer.json()) as Answer['json'] }
}

/**
 * Reads a path from the server at `address`, using the credentials in `folder`. Returns the HTTP status if the login
 * fails.
 */
async function readAs(folder: string, address: string, path: string): Promise<unknown> {
  const [role_id, secret_id] = [textOf(folder, 'role_id'), textOf(folder, 'secret_id')]
  const login = await ask(address, 'auth/approle/login', { role_id, secret_id })
  if (login.status !== 200) return login.status
  return (await ask(address, `secret/${path}`, undefined, login.json.auth.client_token)).json.data
}

const airflowOf = ({ run: folder }: Place, environment: string): string =>
  join(folder, 'credentials', environment, 'airflow')

/** Reads the key as the environment's Airflow would, from the address in its backend settings. */
async function keyOf(place: Place, environment: string): Promise<unknown> {
  const folder = airflowOf(place, environment)
  const { url } = JSON.parse(textOf(folder, 'backend_kwargs.json'))
  const read = await readAs(folder, url, `data/${KEY}`)
  return (read as { readonly data: { readonly value: string } }).data.value
}

describe('two embedded environments', () => {
  it('have separate secrets and credentials, and can be stopped individually', async () => {
    const place = makeHub(['dev', 'staging'])
    await up(place, 'dev')
    expect(await run(place, 'staging', 'apply', '--yes')).toContain('created')
    expect(await keyOf(place, 'dev')).toBe('planted-of-dev')
    await up(place, 'staging')
    expect([await keyOf(place, 'dev'), await keyOf(place, 'staging')]).toEqual(['planted-of-dev', 'planted-of-staging'])
    const staging = serverOf(place, 'staging')
    expect(await readAs(airflowOf(place, 'dev'), staging.address, `data/${KEY}`)).toBe(400)
    expect(await run(place, 'staging', 'down')).toContain('environments/staging/vault')
    expect(await keyOf(place, 'dev')).toBe('planted-of-dev')
    expect(await run(place, 'staging', 'plan')).toContain('no changes')
    expect(await run(place, 'staging', 'down')).toBe('not running\n')
    expect(await run(place, 'dev', 'down')).toContain('stopped')
    expect((await plenum(place, ['down', '-e', 'prod'])).stderr).toContain('environment "prod" not found')
  })

  it('keep their stores when `dev` is added before the existing environment', async () => {
    const place = makeHub(['local'])
    await up(place, 'local')
    expect((await plenum(place, ['down'])).stderr).toMatch(/^stopped .*\/stores\/[^/]+\/vault$/m)
    declare(place, ['dev', 'local'])
    await up(place, 'dev')
    expect(textOf(place.data, 'environments/dev/server.json')).toContain('environments/dev')
    expect(await keyOf(place, 'dev')).toBe('planted-of-dev')
    expect((await plenum(place, ['down'])).stderr).toContain('environments/dev/vault')
  })
})

it('`up` listens on the address that Airflow was given, and reports when it cannot', async () => {
  const place = makeHub(['dev'])
  await up(place, 'dev')
  const { address } = serverOf(place, 'dev')
  expect(await run(place, 'dev', 'down')).toContain('stopped')
  await run(place, 'dev', 'up', '--detach', '-q')
  expect(serverOf(place, 'dev').address).toBe(address)
  expect(await run(place, 'dev', 'down')).toContain('stopped')
  const other = createServer()
  await new Promise<void>((resolve) => other.listen(Number(new URL(address).port), '127.0.0.1', resolve))
  const refused = await plenum(place, ['up', '--detach', '-q'], { env: { TRADING_KEY: 'x' } })
  await new Promise((resolve) => other.close(resolve))
  expect([refused.status, refused.stderr]).toEqual([1, expect.stringMatching(/in use by another process.*--port/)])
  expect(textOf(airflowOf(place, 'dev'), 'backend_kwargs.json')).toContain(`"${address}"`)
})

describe('a hub whose environments shared one store', () => {
  const HISTORY = {
    current_version: 3,
    created_time: '2026-12-18T04:08:17.430Z',
    versions: {
      1: { created_time: '2026-12-18T04:08:17.430Z', deletion_time: '' },
      2: { created_time: '2026-12-18T04:08:17.452Z', deletion_time: '' },
      3: { created_time: '2026-12-18T04:08:17.471Z', deletion_time: '2026-12-18T04:08:17.496Z' },
    },
  }
  const historyOf = (place: Place, environment: string): Promise<unknown> => {
    const { address, storeId } = serverOf(place, environment)
    const operator = join(place.home, 'config/plenum/credentials', storeId, 'operator')
    return readAs(operator, address, `metadata/${BY_HAND}`)
  }

  it('gives each environment a full copy, even while another runs, and only its own credentials work', async () => {
    const place = makeOlderHub()
    const held = textOf(airflowOf(place, 'staging'), 'secret_id')
    await up(place, 'dev')
    // A read-only command reads the old store without copying it.
    expect(await run(place, 'staging', 'plan')).toContain('value changed')
    expect(readdirSync(place.data)).not.toContain('environments')
    await up(place, 'staging')
    for (const name of ['dev', 'staging']) {
      expect(await historyOf(place, name)).toMatchObject(HISTORY)
      expect(await keyOf(place, name)).toBe(`planted-of-${name}`)
    }
    expect(textOf(airflowOf(place, 'staging'), 'secret_id')).toBe(held)
    const [dev, staging] = [serverOf(place, 'dev'), serverOf(place, 'staging')]
    expect(await readAs(airflowOf(place, 'dev'), staging.address, `data/${KEY}`)).toBe(400)
    const operatorOfDev = join(place.home, 'config/plenum/credentials', dev.storeId, 'operator')
    expect(await readAs(operatorOfDev, staging.address, `data/${KEY}`)).toBe(400)
  })

  it('copies the store only once, so an environment that is removed later starts empty', async () => {
    const place = makeOlderHub()
    await run(place, 'staging', 'apply', '--yes')
    expect(await run(place, 'staging', 'plan')).toContain('no changes')
    rmSync(join(place.data, 'environments/staging'), { recursive: true })
    expect(await run(place, 'staging', 'plan')).toMatch(/\+ mount +secret/)
  })
})
