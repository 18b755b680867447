/**
 * Runs the commands in docs/operate/incidents.md in order, on the embedded server.
 * `--yes` replaces the confirmation prompts.
 */
import { appendFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { afterAll, expect, it, onTestFinished } from 'vitest'
import { callsIn, LOST_MACHINE, PAGE as page } from '../../support/emergency-page.helper.ts'
import { newPlace, plenum, UP, usePlaces } from '../../support/hub-place.helper.ts'

usePlaces()

const place = newPlace()

const LEAKED = 'planted-leaked-password'
const NEW = 'planted-new-password'

const argsOf = (call) => [...call.split(' '), ...(/^(?:revoke|people|set) (?!.*--drill)/.test(call) ? ['--yes'] : [])]

function addBroker({ hub }) {
  const broker =
    '    connections:\n      broker: { conn_type: http, host: broker, password: { env: BROKER_PASSWORD } }\n'
  appendFileSync(join(hub, 'plenum.yaml'), broker)
  appendFileSync(join(hub, '.env'), `BROKER_PASSWORD=${LEAKED}\n`)
}

afterAll(() => plenum(place, ['down']))

it('runs the commands on the page, and ends with a working hub', async () => {
  addBroker(place)
  const run = async (args: readonly string[]): Promise<string> => {
    const { status, stdout, stderr } = await plenum(place, args, { input: NEW })
    expect(status, `${args.join(' ')}\n${stdout}${stderr}`).toBe(0)
    expect(stdout + stderr).not.toContain('planted-trading-key')
    return stdout + stderr
  }
  await run([...UP, '--detach'])
  await run(['people', 'add', 'analyst', '--role', 'edit', '--project', 'trading', '--yes'])
  expect((await plenum(place, ['add', 'env', 'STRIPE_API_KEY', '--yes'], { input: `${LEAKED}-key` })).status).toBe(0)
  expect((await plenum(place, ['revoke', 'broker'])).status).toBe(2)

  const said: Record<string, string> = {}
  // The embedded server has no hosts or administrators: see host-logins.test.ts and test/openbao/lost-machine.test.ts.
  const sections = page.split('\n## ').filter((one) => !/^(?:Remove an administrator|Revoke a host)/.test(one))
  for (const call of callsIn(sections.join('\n'))) {
    if (call === 'revoke broker --lift') {
      await run(['down'])
      expect((await plenum(place, ['up', '--detach', '--port', '0'])).stderr).toContain(
        'warning: connection:broker is revoked',
      )
    }
    said[call] = await run(argsOf(call))
  }

  expect(said['revoke broker']).toMatch(/connection:broker {2}role plenum-demo-airflow .* 1x/)
  expect(said['plan']).toContain('role:ci is revoked')
  expect(said['revoke']?.match(/^\S+(?= {2}since)/gm)?.sort()).toEqual(['project:trading', 'role:airflow', 'role:ci'])
  expect(said['revoke trading --drill']).toContain('drill: nothing was changed')
  expect((await plenum(place, argsOf('set broker password'), { input: LEAKED })).stderr).toContain('[value-revoked]')
  await run(['verify'])
})

it('does not restore a leaked password when a pipeline that still has it runs again', async () => {
  const own = newPlace()
  addBroker(own)
  onTestFinished(() => plenum(own, ['down']))
  const { address } = JSON.parse((await plenum(own, ['up', '--port', '0', '--detach', '--json'])).stdout).vault
  const login = async (role) => {
    const read = (name) => readFileSync(join(own.run, 'credentials/dev', role, name), 'utf8')
    const body = JSON.stringify({ role_id: read('role_id'), secret_id: read('secret_id') })
    return (await (await fetch(`${address}/v1/auth/approle/login`, { method: 'POST', body })).json()).auth.client_token
  }
  const airflowReads = async () => {
    const headers = { 'X-Vault-Token': await login('airflow') }
    return (await (await fetch(`${address}/v1/secret/data/airflow/connections/broker`, { headers })).json()).data.data
      .password
  }
  const pipeline = async (password) =>
    plenum(own, ['apply', '--yes'], { env: { BROKER_PASSWORD: password, VAULT_TOKEN: await login('ci') } })
  // Logins with a retired secret ID do not lock the role.
  const role_id = readFileSync(join(own.run, 'credentials/dev/airflow/role_id'), 'utf8')
  const body = JSON.stringify({ role_id, secret_id: 'retired' })
  for (let tries = 0; tries < 6; tries += 1) await fetch(`${address}/v1/auth/approle/login`, { method: 'POST', body })
  expect(await airflowReads()).toBe(LEAKED)

  const calls = callsIn(page.split('\n## ').find((section) => section.startsWith('Revoke a leaked secret')))
  expect(calls.map((call) => call.split(' ')[0])).toEqual(['revoke', 'set', 'revoke'])
  const said = []
  for (const call of calls) {
    const { status, stdout, stderr } = await plenum(own, argsOf(call), { input: NEW })
    expect(status, stderr).toBe(0)
    said.push(stdout + stderr)
  }
  for (const text of said.slice(0, 2)) expect(text).toMatch(/BROKER_PASSWORD in .*any pipeline that applies dev/)

  const stale = await pipeline(LEAKED)
  expect(stale.stdout).toContain(
    'password would revert to the revoked value of version 1, from BROKER_PASSWORD in the environment',
  )
  expect([stale.status, await airflowReads()]).toEqual([1, NEW])
  expect([(await pipeline(NEW)).status, await airflowReads()]).toEqual([0, NEW])
  expect([...said, stale.stdout, stale.stderr].join('')).not.toContain('planted')
})

it('moves the values of a lost machine to a store that its keys and credentials cannot open', async () => {
  const own = newPlace()
  const run = async (call: string): Promise<string> => {
    const { status, stdout, stderr } = await plenum(own, call.split(' '))
    expect(status, `${call}\n${stdout}${stderr}`).toBe(0)
    return stdout
  }
  onTestFinished(() => plenum(own, ['down', '-e', 'fresh']))
  addBroker(own)
  const key = await generateX25519Identity()
  writeFileSync(join(own.hub, 'backup.key'), key, { mode: 0o600 })
  await run('up --port 0 --detach')
  await run(`backup --to backups --recipient ${await identityToRecipient(key)}`)
  await run('down')
  const read = (name) => readFileSync(join(own.run, 'credentials/dev/airflow', name), 'utf8')
  const stolen = JSON.stringify({ role_id: read('role_id'), secret_id: read('secret_id') })
  const keys = own.unseal
  for (const lost of [own.data, own.run, join(own.unseal, '..')]) rmSync(lost, { recursive: true })
  const file = join(own.hub, 'plenum.yaml')
  writeFileSync(file, readFileSync(file, 'utf8').replace('environments:\n', '$&  fresh: { vault: embedded }\n'))

  const section = LOST_MACHINE.split('### Replace an embedded store')[1]
  const calls = callsIn(section).map((call) => call.replaceAll('/media/', ''))
  expect(calls).toHaveLength(3)
  let printed = ''
  for (const call of calls) printed = await run(`${call} ${call.startsWith('up') ? '--port 0 --json' : '--yes'}`)
  const { address } = JSON.parse(printed).vault
  expect((await fetch(`${address}/v1/auth/approle/login`, { method: 'POST', body: stolen })).status).toBe(400)
  expect(new Set(readdirSync(keys).map((name) => JSON.parse(readFileSync(join(keys, name), 'utf8')).key)).size).toBe(2)
})
