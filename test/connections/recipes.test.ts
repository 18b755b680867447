/** Runs the blocks of docs/guides/connection-recipes.md, while a real Airflow task keeps using the connections. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { parse, stringify } from 'yaml'
import { environmentOf, inTurn, MIGRATE, run } from '../airflow/airflow.helper.ts'
import { startChild, until } from '../airflow/child.helper.ts'
import { certify } from '../support/certificate.helper.ts'
import { CANARY, clean } from '../support/entries.helper.ts'
import { usePlaces, work } from '../support/hub-place.helper.ts'
import { PLENUM_IN_SHELL, startPlenum } from '../support/plenum.helper.ts'
import { newKeyPair, SnowflakeStandIn } from '../support/snowflake.helper.ts'
import { DRIVERS_PYTHON } from './drivers.helper.ts'
import { startTradingApis } from './trading-apis.helper.ts'

usePlaces()

const ROOT = join(import.meta.dirname, '../..')
const GUIDE = readFileSync(join(ROOT, 'docs/guides/connection-recipes.md'), 'utf8').replaceAll(
  /\w+\.example\.com/g,
  'localhost',
)
const blocks = (language: string) =>
  [...GUIDE.matchAll(new RegExp(`^\`\`\`${language}.*\n([^\`]*)`, 'gm'))].map(([, text]) => text)
const secret = (name: string) => `${CANARY}-${name}`
const home = join(work, 'recipes')
const put = (name: string, text: string) => writeFileSync(join(home, name), text)
const read = (name: string) => readFileSync(join(home, name), 'utf8')

function writeInputs(pem: string): void {
  const quoted = (name: string, number: number) =>
    GUIDE.split(`\`${name}\` is \``)[1]
      .split('`')[0]
      .replaceAll(/KEY|SECRET/g, (word) => secret(word + number))
  const google = { type: 'service_account', client_email: 'etl@localhost', token_uri: 'https://localhost' }
  const files = {
    'rsa_key.p8': pem,
    passphrase: secret('phrase'),
    'broker.key': secret('token1'),
    'new-broker.key': secret('token2'),
    'binance.json': quoted('binance.json', 1),
    'new-pair.json': quoted('new-pair.json', 2),
    'secret-key': secret('aws'),
    'key.json': JSON.stringify({ ...google, private_key: newKeyPair().pem }),
    'webhook-url': `https://localhost/services/T0/B0/${secret('hook')}`,
    'dags/hooks.py': blocks('python').join('\n\n'),
    'dbt_project.yml': 'name: analytics\nprofile: analytics\n',
    rounds: '',
    'plenum.yaml': stringify({
      version: 1,
      hub: 'recipes',
      airflow: { version: '3.4', provider: '4.8' },
      environments: { dev: { vault: 'embedded', airflow_location: { python: DRIVERS_PYTHON } } },
      projects: { analytics: { variables: { day: 'monday' } }, trading: { variables: { desk: 'north' } } },
    }),
  }
  mkdirSync(join(home, 'dags'), { recursive: true })
  for (const [name, text] of Object.entries(files)) put(name, text)
  copyFileSync(join(import.meta.dirname, 'using_dag.py'), join(home, 'dags/using.py'))
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(home, 'id_ed25519')])
}

function declare(address: object): void {
  const hub = parse(read('plenum.yaml'))
  const { analytics, ...connections } = parse(blocks('yaml').join(''))
  for (const [id, one] of Object.entries(connections)) {
    if (one.conn_type === 'snowflake') Object.assign(one.extra, address)
    hub.projects[one.conn_type === 'snowflake' ? 'analytics' : 'trading'].connections[id] = one
  }
  Object.assign(analytics.outputs.prod, address)
  put('profiles.yml', stringify({ analytics }))
  put('plenum.yaml', stringify(hub))
}

it('adds, tests and rotates each connection without failing the task', { timeout: 900_000 }, async () => {
  const certificate = certify(work, 'recipes', { isLeaf: true })
  const [snowflake, apis] = [await new SnowflakeStandIn(work, certificate).start(), await startTradingApis(certificate)]
  const env = {
    ...environmentOf(home),
    ...snowflake.env,
    PATH: `${process.env['PATH']}:${ROOT}/.cache/dbt/bin`,
  }
  const shell = async (script: string, expected = 0) => {
    const local = script.replace('"account": "acme-main"', JSON.stringify(snowflake.extra).slice(1, -1))
    const whole = `plenum() { ${PLENUM_IN_SHELL} "$@"; }\n${local}`
    const { status, out, errors } = clean(await run('bash', ['-ec', whole], { cwd: home, env }))
    expect(status, script + out + errors).toBe(expected)
    return out + errors
  }
  const first = newKeyPair(secret('phrase'))
  writeInputs(first.pem)
  onTestFinished(async () => {
    snowflake.stop()
    apis.stop()
    await shell('plenum down')
  })
  const loader = { NAME: 'LOADER', RSA_PUBLIC_KEY: first.publicKey, modifies: ['LOADER'] }
  const reporter = { NAME: 'REPORTER', PASSWORD: secret('phrase') }
  snowflake.users = [loader, reporter]
  apis.tokens.add(secret('token1')).add(secret('token2'))
  apis.secrets.set(secret('KEY1'), secret('SECRET1')).set(secret('KEY2'), 'another secret')

  await shell('plenum up --port 8200 --detach --yes')
  Object.assign(env, JSON.parse(await shell('plenum airflow config json 2>/dev/null')))
  for (const block of blocks('sh').filter((one) => one.startsWith('plenum add'))) await shell(block)
  await shell(`plenum add connection project_analytics_snowflake --project analytics --type snowflake --login reporter \
    --extra '{"account": "acme-main", "role": "reporting", "warehouse": "small"}' --password-stdin --yes < passphrase`)
  declare(snowflake.extra)

  const dag = startChild(DRIVERS_PYTHON, inTurn(MIGRATE, ['dags', 'test', 'using']), {
    cwd: home,
    env: { ...env, AIRFLOW__CORE__DAGBAG_IMPORT_TIMEOUT: '200' },
  })
  onTestFinished(async () => void (await dag.stop()))
  const ended = once(dag.process, 'close')
  const wholeRound = async () => {
    const { length } = read('rounds')
    const isDone = async () => read('rounds').length > length + 1 || (dag.process.exitCode ?? undefined)
    expect(await until(isDone, { everyMs: 100, timeoutMs: 300_000 }), dag.said()).toBe(true)
  }
  await wholeRound()

  expect(await shell('plenum rotate project_trading_binance --yes --trust < new-pair.json', 1)).toContain('test failed')
  apis.secrets.set(secret('KEY2'), secret('SECRET2'))
  for (const block of blocks('sh').filter((one) => !one.startsWith('plenum add'))) await shell(block)
  const move = 'plenum rotate project_analytics_snowflake --yes --trust'
  const administer = (printed: string) => snowflake.execute(/ALTER USER .*;/.exec(printed)[0])
  administer(await shell(move, 1))
  expect(await shell(move)).toContain('passed the connection test')
  await wholeRound()

  apis.tokens.delete(secret('token1'))
  apis.secrets.delete(secret('KEY1'))
  administer(await shell(`${move} --after 0s`, 1))
  const killed = startPlenum(['rotate', 'snow', '--yes', '--after', '0s'], { cwd: home, env })
  snowflake.onStatement = (statement) => void (statement.includes('UNSET') && killed.child.kill('SIGKILL'))
  expect((await killed.ended).status).toBe(null)
  for (const id of [
    'snow',
    'project_analytics_snowflake',
    'project_trading_ibkr --retired',
    'project_trading_binance --retired',
  ])
    expect(await shell(`plenum rotate ${id} --yes`)).toContain('was rotated')
  expect([loader.RSA_PUBLIC_KEY, reporter.PASSWORD]).toEqual([undefined, undefined])
  await wholeRound()

  put('stop', '')
  await shell('plenum verify')
  expect(await ended, dag.said()).toEqual([0, null])
  expect(snowflake.statements).toContain('select 1 as id')
  expect(snowflake.logins).not.toContain('rejected')
  expect(apis.requests.join()).not.toContain(secret('SECRET'))

  put('plenum.yaml', read('plenum.yaml').replace('by: snowflake', 'by: hand'))
  put('retired.json', JSON.stringify({ 'extra.private_key_content': first.pem, password: secret('phrase') }))
  expect(await shell('plenum rotate snow --yes < retired.json', 1)).toContain('rejected the credentials')
})
