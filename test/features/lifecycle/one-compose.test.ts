/** Which environment a folder's compose file leads to, and the env files of a project's services. */
import { spawnSync } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { startTestServer } from '../../../src/api/testing.ts'
import { SERVICE_COMPOSE, useDocker } from '../../support/docker/docker.helper.ts'
import { newPlace, plenum, usePlaces } from '../../support/hub-place.helper.ts'

usePlaces()
useDocker()

const DEV = 'up'
const PROD = 'up -e prod --yes'
const TILL = '.plenum/compose/env/till@shop.env'

async function newHub(edit = (text: string) => text) {
  const place = newPlace()
  const prod = await startTestServer({ mount: null, audit: false })
  const at = (path: string) => join(place.hub, path)
  const text = `version: 1
hub: quay
airflow: { version: "3.3", provider: "4.8", backend: provider, compose: true }
environments:
  dev: { vault: service }
  prod: { vault: { address: "${prod.address}" } }
projects:
  shop:
    secrets: { api: { KEY: { generate: {} }, PIN: { generate: {} } } }
    env_vars:
      KEY: { secret: api, to: [till] }
      PIN: { secret: api, to: [] }
  bank:
    secrets: { safe: { KEY: { generate: {} } } }
    env_vars:
      KEY: { secret: safe, to: [airflow, teller] }
`
  writeFileSync(at('plenum.yaml'), edit(text))
  const run = async (line: string, wanted = 0, input?: string) => {
    const env = line.includes('prod') ? { VAULT_ADDR: prod.address, VAULT_TOKEN: prod.rootToken.reveal() } : {}
    const { status, stdout, stderr } = await plenum(place, line.split(' '), { env, input })
    expect(status, stdout + stderr).toBe(wanted)
    return stdout + stderr
  }
  onTestFinished(async () => void (await Promise.all([plenum(place, ['down']), prod.close()])))
  const read = (path: string) => readFileSync(at(path), 'utf8')
  const request = (path: string, token: string, body?: object) =>
    fetch(`${prod.address}/v1/${path}`, {
      method: body ? 'POST' : 'GET',
      headers: { 'X-Vault-Token': token },
      ...(body && { body: JSON.stringify(body) }),
    })
  const served = () => read('.plenum/compose/airflow/environment').trim()
  return { place, at, run, read, request, served, root: prod.rootToken.reveal() }
}

it('the first `up` chooses production, and no command starts a development Vault there, even after `git clean`', async () => {
  const { at, run, served } = await newHub()
  expect(await run(`${PROD} --dry-run`)).toContain('containers read prod')
  await run('apply -e prod --yes')
  expect(existsSync(at('.plenum/compose'))).toBe(false)
  await run(PROD)
  expect(served()).toBe('prod')
  rmSync(at('.plenum'), { recursive: true })
  for (const line of [DEV, 'apply --yes', 'list', 'run -- true', 'verify', 'status'])
    expect(await run(line, 1), line).toMatch(/read prod, so no Vault for dev runs/)
  expect(existsSync(at('.plenum'))).toBe(false)
})

it("only --switch points a developer's containers at production, and switching back deletes its values", async () => {
  const { at, run, read, served } = await newHub()
  await run(DEV)
  const own = read(TILL)
  expect(await run(PROD)).toContain('containers read dev; to make them read prod, pass --switch')
  await run('set shop/api KEY -e prod --yes', 0, 'made-up-live')
  expect([served(), read(TILL)]).toEqual(['dev', own])
  expect(existsSync(at('.plenum/credentials/prod'))).toBe(false)
  expect(await run('verify -e prod', 1)).toContain('containers read dev, not prod')

  await run(`${PROD} --switch`)
  expect([served(), read(TILL)]).toEqual(['prod', 'KEY="made-up-live"\n'])
  expect(readdirSync(at('.plenum/credentials/prod')).sort()).toEqual(['airflow', 'project-bank', 'project-shop'])
  await run('set shop/api KEY --yes', 0, 'made-up-own')
  expect(read(TILL)).toContain('live')
  const live = realpathSync(at(TILL))
  await run(DEV, 1)
  await run(`${DEV} --switch`)
  expect([served(), read(TILL), existsSync(live)]).toEqual(['dev', 'KEY="made-up-own"\n', false])
  expect(await run('status')).toContain('containers read dev')
})

it('verify does not advise an `up` that a switched folder refuses', async () => {
  const { run } = await newHub()
  for (const line of [DEV, `${PROD} --switch`, 'down']) await run(line)
  expect(await run('verify', 1)).toMatch(/pass -e prod[^]*--switch/)
})

it('warns of the saved rows only when the containers leave an environment that Airflow writes to', async () => {
  const { run } = await newHub((text) =>
    text.replace('backend: provider', 'backend: plenum').replace('vault: service', '$&, airflow_writes: true'),
  )
  const warned = []
  for (const line of [DEV, PROD, `${PROD} --switch`, `${DEV} --switch`])
    warned.push(/were saved for (\w+)/.exec(await run(line))?.[1])
  expect(warned).toEqual([undefined, undefined, 'dev', undefined])
})

it('a hub without `airflow.compose` takes `up` in any order, and stays with dev once it has the key', async () => {
  const { at, run, read } = await newHub((text) =>
    text.replace(', compose: true', '').replace('till', '').replace(', teller', ''),
  )
  await run(PROD)
  await run(DEV)
  expect(await run(`${PROD} --switch`, 2)).toContain('plenum adopt')
  writeFileSync(at('plenum.yaml'), read('plenum.yaml').replace('"4.8"', '"4.8", compose: true'))
  expect(await run(PROD)).toContain('containers read dev')
})

it("a service's values are private, outside the checkout, and closed to Airflow and other projects", async () => {
  const { place, at, run, read, request } = await newHub()
  await run(PROD)
  const said = await run('set shop/api KEY -e prod --yes', 0, 'made-up "$HOME"\nPATH=/x')
  expect(said).toContain('docker compose up -d till')
  expect(read(TILL)).toBe('KEY="made-up \\"\\$HOME\\"\\nPATH=/x"\n')
  expect([realpathSync(at(TILL)).startsWith(place.home), statSync(at(TILL)).mode & 0o777]).toEqual([true, 0o600])
  const statuses = []
  for (const role of ['airflow', 'project-bank', 'project-shop']) {
    const [role_id, secret_id] = ['role_id', 'secret_id'].map((name) =>
      read(`.plenum/credentials/prod/${role}/${name}`),
    )
    const { auth } = await (await request('auth/approle/login', '', { role_id, secret_id })).json()
    statuses.push((await request('secret/data/projects/shop/api', auth.client_token)).status)
  }
  expect(statuses).toEqual([403, 403, 200])
  expect(await run('env -e prod --project shop')).toMatch(/^KEY\nPIN\n/)

  await run('rename shop/api shop/desk -e prod --yes')
  expect(read(TILL)).toContain('made-up')
  writeFileSync(at('plenum.yaml'), read('plenum.yaml').replace('[till]', '[]'))
  expect(await run(PROD)).toContain('till@shop.env no longer has KEY')
  expect(read(TILL)).toBe('')
})

it('verify reports the env files that a change from elsewhere left behind', async () => {
  const { at, run, read, request, root } = await newHub((text) => text.replace(/api: .*/, 'api: { external: true } }'))
  expect(await run(PROD, 1)).toContain('service till does not get KEY')
  await run('add secret shop/api -e prod --yes', 0, '{"KEY":"made-up-1","PIN":"made-up-pin"}')
  const exporting = 'env -e prod --project shop --format shell --out shop.env'
  await run(exporting)
  expect(await run('verify -e prod')).not.toMatch(/outdated|shop\.env/)
  await request('secret/data/projects/shop/api', root, { data: { KEY: 'made-up-2', PIN: 'made-up-pin' } })
  const said = await run('verify -e prod', 1)
  expect(said).toMatch(/service till is outdated[^]*shop\.env lacks the current value of KEY\b/)
  expect(said).not.toContain('made-up')
  await run(PROD)
  expect(read(TILL)).toContain('made-up-2')
  expect(await run('set shop/api PIN -e prod --yes', 0, 'made-up-3')).toContain('shop.env lacks')
  rmSync(at('shop.env'))
  expect(await run('verify -e prod')).not.toMatch(/outdated|shop\.env/)
})

it('opens the stored records, and refuses to guess from a damaged one', async () => {
  const { place, at, run } = await newHub()
  mkdirSync(at('.plenum/compose'), { recursive: true })
  writeFileSync(at('.plenum/compose/served.json'), '{"version":1,"environment":"prod"}')
  expect(await run(DEV, 1)).toContain('containers read prod')
  await run(PROD)
  const folders = join(place.home, '.local/share/plenum/folders')
  const records = join(folders, readdirSync(folders)[0], 'exports')
  mkdirSync(records)
  writeFileSync(at('old.env'), '# Written by plenum env. It holds secrets: never commit it.\n')
  writeFileSync(
    join(records, 'a.json'),
    `{"version":1,"path":"${at('old.env')}","environment":"prod","project":"shop","format":"shell"}`,
  )
  expect(await run('verify -e prod')).toContain('old.env lacks')
  writeFileSync(at('.plenum/compose/served.json'), '{"version":1,"environment":"../x"}')
  expect(await run(DEV, 1)).toContain('served.json is damaged')
})

it.each([
  ['[till]', '[../till]', 'invalid service name'],
  ['[till]', '[till], as: file', 'cannot get a file'],
  ['[till]', '[airflow]', 'lists this variable too'],
  [', compose: true', '', 'needs `airflow.compose: true`'],
])('refuses plenum.yaml with %s changed to "%s"', async (old, now, message) => {
  const { run } = await newHub((text) => text.replace(old, now))
  expect(await run('plan', 1)).toContain(message)
})

it('keeps an empty env file in an environment that leaves out the entry', async () => {
  const { run, read } = await newHub((text) =>
    text.replace('prod: { ', '$&overrides: { shop: { secrets: { api: null } } }, '),
  )
  await run(PROD)
  expect(read(TILL)).toBe('')
})

it('says where plenum.yaml and the compose file disagree', async () => {
  const { at, run } = await newHub((text) => text.replace('[till]', '[til]'))
  writeFileSync(
    at('compose.yaml'),
    `services:
  scheduler: { image: "apache/airflow:3.3.2", command: scheduler }
  till: { image: shop, env_file: ./${TILL} }
  teller: { image: bank }
`,
  )
  for (const line of [PROD, 'verify -e prod'])
    expect(await run(line)).toMatch(/to til, but[^]*teller does not read[^]*till reads till@shop.env/)
})

it('a moved folder keeps its environment, also on an older commit, and leaves no values behind', async () => {
  const { place, at, run, read } = await newHub()
  await run(PROD)
  const old = realpathSync(at(TILL))
  renameSync(place.hub, `${place.hub}-moved`)
  Object.assign(place, { hub: `${place.hub}-moved` })
  await run(PROD)
  expect([existsSync(old), existsSync(at(TILL))]).toEqual([false, true])
  writeFileSync(at('plenum.yaml'), read('plenum.yaml').replaceAll(/, compose: true|till|, teller/g, ''))
  expect(await run(DEV, 1)).toContain('containers read prod')
})

it('a revocation names the containers that keep a value, and not Airflow', async () => {
  const { run } = await newHub()
  await run(PROD)
  const said = await run('revoke role:project-shop -e prod --drill')
  expect([said.includes('containers of till'), said.includes('restart Airflow to')]).toEqual([true, false])
})

it('exports a file even if the data folder cannot be written', async () => {
  const { place, run, read } = await newHub()
  await run(PROD)
  rmSync(join(place.home, '.local'), { recursive: true })
  writeFileSync(join(place.home, '.local'), '')
  expect(await run('env -e prod --project shop --format shell --out shop.env')).toContain('will not notice')
  expect(read('shop.env')).toContain('export KEY=')
})

const WRITING = (text: string) =>
  text.replace('backend: provider', 'backend: plenum').replace('vault: service', '$&, airflow_writes: true')
const writerMount = (read: (path: string) => string) =>
  /"source":"(.+?)"/.exec(read('.plenum/compose/api-server (run plenum up).yaml'))?.[1]

it('keeps the writing login outside the checkout, and gives production only that of the pages', async () => {
  const { place, at, run, read, request, root } = await newHub(WRITING)
  writeFileSync(at('compose.yaml'), SERVICE_COMPOSE)
  await run(DEV)
  const mount = writerMount(read)
  const { secret_id: secretId } = JSON.parse(readFileSync(join(mount, 'backend_kwargs.json'), 'utf8'))
  // -R follows the links in .plenum/compose.
  expect(spawnSync('grep', ['-RlF', secretId, place.hub], { encoding: 'utf8' })).toMatchObject({
    status: 1,
    stdout: '',
  })
  expect(statSync(join(mount, '..')).mode & 0o777).toBe(0o700)
  expect(Object.keys(JSON.parse(read('.plenum/compose/airflow/plugin.json')))).toEqual([
    'command',
    'uiUrl',
    'view',
    'writer',
  ])
  writeFileSync(join(mount, 'backend_kwargs.json'), '{')
  expect(await run('verify', 1)).toContain('airflow-writer/dev/container/backend_kwargs.json')

  await run(`${PROD} --switch`)
  expect(writerMount(read)).toBeUndefined()
  expect(Object.keys(JSON.parse(read('.plenum/compose/airflow/plugin.json')))).toEqual(['command', 'uiUrl', 'view'])
  const roles = await (await request('auth/approle/role?list=true', root)).json()
  expect(roles.data.keys.filter((name) => name.includes('airflow'))).toEqual([
    'plenum-quay-airflow',
    'plenum-quay-airflow-page',
  ])
})

it('lets the writing role reach only connections, and no revoked one', async () => {
  const { run, read, request } = await newHub((text) =>
    WRITING(text)
      .replace('prod: {', '$& airflow_writes: true,')
      .replace('  bank:', '    connections: { a: { conn_type: http, host: a } }\n    variables: { a: b }\n$&'),
  )
  await run(PROD)
  const { role_id, secret_id } = JSON.parse(readFileSync(join(writerMount(read), 'backend_kwargs.json'), 'utf8'))
  const token = (await (await request('auth/approle/login', '', { role_id, secret_id })).json()).auth.client_token
  const status = async (path: string, body?: object) => (await request(`secret/${path}`, token, body)).status
  const data = { data: { value: 'x' } }
  expect([await status('data/airflow/connections/a'), await status('data/airflow/connections/b', data)]).toEqual([
    200, 200,
  ])
  for (const path of ['airflow/variables/a', 'projects/shop/api', 'plenum/quay/catalog/shop'])
    expect([await status(`data/${path}`), await status(`data/${path}`, data)], path).toEqual([403, 403])
  expect(await status('metadata/airflow/connections?list=true')).toBe(403)
  expect(await status('metadata/airflow/connections/a', { max_versions: 1 })).toBe(403)
  expect(await status('destroy/airflow/connections/a', { versions: [1] })).toBe(403)
  await run('revoke connection:a -e prod --yes')
  expect([await status('data/airflow/connections/a'), await status('data/airflow/connections/a', data)]).toEqual([
    403, 403,
  ])
})

it('denies a revoked entry to a writing role that is created during the incident', async () => {
  const { at, run, read, request } = await newHub((text) =>
    WRITING(text).replace(
      '  bank:',
      '    connections: { a: { conn_type: http, host: a }, b: { conn_type: http } }\n$&',
    ),
  )
  await run(PROD)
  await run('revoke connection:a -e prod --yes')
  writeFileSync(at('plenum.yaml'), read('plenum.yaml').replace('prod: {', '$& airflow_writes: true,'))
  await run(PROD, 1)
  const { role_id, secret_id } = JSON.parse(readFileSync(join(writerMount(read), 'backend_kwargs.json'), 'utf8'))
  const token = (await (await request('auth/approle/login', '', { role_id, secret_id })).json()).auth.client_token
  const status = async (id: string) => (await request(`secret/data/airflow/connections/${id}`, token)).status
  expect([await status('a'), await status('b')]).toEqual([403, 200])
})

it.each([
  ['team isolation', (text: string) => `${text}teams: apart\n`],
  ['compose file', (text: string) => text.replace(', compose: true', '')],
  ['airflow.backend', (text: string) => text.replace(', backend: plenum', '')],
])('refuses airflow_writes, and names the %s', async (why, edit) => {
  const { run } = await newHub((text) => edit(WRITING(text)))
  expect(await run('plan', 1)).toMatch(new RegExp(`Airflow cannot write to Vault .*${why}`))
})
