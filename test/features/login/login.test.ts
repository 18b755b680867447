/** Tests the workflow of a teammate with their own home folder and clone, from the invite link to `exec` and `run`. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { changePerson } from '../../../src/features/people/people.ts'
import { agreeing, tokenOf } from '../../support/people.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { field } from '../../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const PASSWORD = 'canary-password'
let hub: TeamsHub

beforeAll(async () => {
  hub = await new TeamsHub().declare().up()
})

const lookUp = (token: string) => hub.target.request('GET', 'auth/token/lookup-self', { token })

async function linkFor(name: string, change: object, url?: string): Promise<string> {
  return (await changePerson(hub.open(), name, change, { ...agreeing(), url })).link.url.reveal()
}

const invite = (name: string, role = 'read', url?: string) =>
  linkFor(name, { kind: 'add', role, projects: ['trading'] }, url)

class Teammate {
  readonly home = mkdtempSync(join(hub.folder, '../teammate-'))
  readonly file = join(this.home, 'plenum.yaml')
  env: Record<string, string> = { HOME: this.home }

  constructor() {
    copyFileSync(join(hub.folder, 'plenum.yaml'), this.file)
  }

  static async loggedIn(name: string): Promise<Teammate> {
    const teammate = new Teammate()
    const { status, stderr } = await teammate.run('login --invite', `${await invite(name)}\n${PASSWORD}\n`)
    assert.equal(status, 0, stderr)
    return teammate
  }

  async run(command: string | string[], input?: string) {
    const args = typeof command === 'string' ? command.split(' ') : command
    const ran = await runPlenum(args, { cwd: this.home, env: this.env, input })
    assert.doesNotMatch(ran.stderr, /canary|\bhv?s\.[\w-]{20}/)
    return ran
  }

  edit(old: string | RegExp, text: string): void {
    writeFileSync(this.file, readFileSync(this.file, 'utf8').replace(old, text))
  }

  get sessionFiles(): string[] {
    const folder = join(this.home, '.config/plenum/sessions')
    return existsSync(folder) ? readdirSync(folder).map((name) => join(folder, name)) : []
  }

  get session() {
    return JSON.parse(readFileSync(this.sessionFiles[0], 'utf8'))
  }

  changeSession(changes: object): void {
    writeFileSync(this.sessionFiles[0], JSON.stringify({ ...this.session, ...changes }))
  }
}

const OK = { status: 0 }
const failure = (text: RegExp, status = 1) => ({ status, stderr: expect.stringMatching(text) })

/** Starts a server that records the requests it receives. */
async function bystander(): Promise<{ address: string; requests: string[] }> {
  const requests: string[] = []
  const server = createServer((request, response) => {
    requests.push(request.url ?? '')
    response.writeHead(404).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return { address: `http://127.0.0.1:${server.address().port}`, requests }
}

it('lets a teammate log in with an invite link and use exec and run, limited to their role', async () => {
  const pat = new Teammate()
  const page = await bystander()
  expect(await pat.run('whoami')).toMatchObject(failure(/not logged in[^]*`plenum login`/))
  const link = await invite('pat', 'read', page.address)
  expect(await pat.run('login --invite', `${link}\n${PASSWORD}\n`)).toMatchObject(OK)
  expect(page.requests).toEqual([])

  const me = JSON.parse((await pat.run('whoami --json')).stdout)
  expect(me).toMatchObject({ name: 'pat', method: 'password', source: 'session', grants: [{ project: 'trading' }] })
  for (const command of ['list', 'show broker', 'history broker', 'why broker'])
    expect(await pat.run(command)).toMatchObject({ status: 0, stdout: expect.stringMatching(/broker|current/) })

  const key = (await pat.run('show trading/exchange --reveal key')).stdout.trim()
  const exec = await pat.run('exec --project trading -- env')
  expect(exec).toMatchObject({ status: 0, stderr: expect.stringContaining('using your personal token instead') })
  expect(exec.stdout).toContain(`EXCHANGE_KEY=${key}\n`)
  expect(exec.stdout).not.toContain(pat.session.token)
  expect(await pat.run('env --project trading')).toMatchObject({ status: 0, stdout: 'EXCHANGE_KEY\n' })

  const probe = [process.execPath, join(import.meta.dirname, '../lifecycle/backend-probe.mjs')]
  const run = await pat.run(['run', '--project', 'trading', '--', ...probe, 'symbols'])
  expect(run).toMatchObject({ status: 0, stdout: 'AAPL\n', stderr: expect.stringContaining('pat (from plenum login)') })

  const refused = [await pat.run('exec --project analytics -- env'), await pat.run('set broker password --yes', 'x')]
  expect(refused).toMatchObject([
    { ...failure(/the read or edit role in project analytics/), stdout: '' },
    failure(/the edit or replace role in project trading/),
  ])
  expect(JSON.stringify(refused)).not.toContain('plenum up')

  expect(await pat.run('run --project analytics -- echo started')).toMatchObject({
    ...failure(/pat has no role that can read values in project analytics/),
    stdout: '',
  })

  pat.edit('environments:', 'environments:\n  own: { vault: embedded }')
  expect((await pat.run('logout -e own')).stderr).toContain(`still logged in to ${hub.target.address}`)
  const { token } = pat.session
  expect(await pat.run('logout --json')).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('"revoked": true'),
  })
  expect([(await lookUp(token)).status, pat.sessionFiles]).toEqual([403, []])
  expect(await pat.run('login --user Pat', PASSWORD)).toMatchObject(OK)
})

it('does not use up an invite on bad input, and rejects a used or replaced invite', async () => {
  const kim = new Teammate()
  const replaced = await invite('kim', 'edit')
  const link = await linkFor('kim', { kind: 'link' })
  // A link need not name the user.
  expect(await kim.run('login --invite', `${replaced.replace(/&user=kim$/, '')}\n${PASSWORD}`)).toMatchObject(
    failure(/invite link for kim is no longer valid/),
  )
  expect(await kim.run('login --invite', link.replace('#', ''))).toMatchObject(failure(/not a valid invite link/, 2))
  expect(await kim.run('login --invite', link)).toMatchObject(failure(/a new password is required/, 2))
  expect(await kim.run('login --invite', `${link}\nshort`)).toMatchObject(failure(/12 characters/, 2))
  kim.edit('environments:', 'environments:\n  own: { vault: embedded }')
  kim.env.VAULT_ADDR = 'http://127.0.0.1:9'
  expect(await kim.run('login --invite', `${link}\n${PASSWORD}`)).toMatchObject(
    failure(/does not match an address of/, 2),
  )
  delete kim.env.VAULT_ADDR
  expect(await kim.run('login --invite -e own', link)).toMatchObject(failure(/set VAULT_ADDR/))

  expect(await kim.run('login --invite', `${link}\n${PASSWORD}`)).toMatchObject(OK)
  expect(await kim.run('set trading/exchange key --yes', 'new-key')).toMatchObject(OK)
  expect(await kim.run('login --invite', `${link}\n${PASSWORD}`)).toMatchObject(
    failure(/has expired, has already been used/),
  )
})

it('reuses the last method, keeps the login after a wrong password, and revokes a replaced token', async () => {
  const lee = await Teammate.loggedIn('lee')
  const first = lee.session.token
  expect(await lee.run('login', 'canary-wrong')).toMatchObject(failure(/wrong username or password[^]*15 minutes/))
  expect(await lee.run('login', '')).toMatchObject(failure(/no password was provided/, 2))
  expect([lee.session.token, (await lookUp(first)).status]).toEqual([first, 200])
  const printed = (await lee.run('login --print-token', PASSWORD)).stdout.trim()
  expect(await lee.run('login', PASSWORD)).toMatchObject(OK)
  expect([(await lookUp(first)).status, (await lookUp(printed)).status]).toEqual([403, 200])
  expect(await new Teammate().run('login')).toMatchObject(failure(/not running in a terminal[^]*--user/, 2))
})

it('renews a login, and does not fall back to other credentials once it expires', async () => {
  const sam = await Teammate.loggedIn('sam')
  const { token } = sam.session
  const secondsLeft = async () => Number(field(await lookUp(token), 'data', 'ttl'))
  await hub.target.request('POST', 'auth/token/renew-self', { token, body: { increment: 600 } })
  expect(await secondsLeft()).toBeLessThan(601)
  sam.changeSession({ renewAt: 1, expiresAt: 2 })
  expect(await sam.run('list')).toMatchObject(OK)
  expect(await secondsLeft()).toBeGreaterThan(3000)
  expect(sam.session.expiresAt).toBeGreaterThan(Date.now())

  writeFileSync(join(sam.home, '.vault-token'), hub.target.token)
  await linkFor('sam', { kind: 'link' })
  for (const command of ['whoami', 'list', 'show broker', 'why broker', 'exec --project trading -- env'])
    expect(await sam.run(command)).toMatchObject({ ...failure(/was revoked[^]*run `plenum login`/), stdout: '' })
  sam.changeSession({ renewAt: 1, expiresAt: 2 })
  expect(await sam.run('list')).toMatchObject(failure(/has expired[^]*run `plenum login`/))
  expect(await sam.run('logout')).toMatchObject(OK)
  expect(JSON.parse((await sam.run('whoami --json')).stdout)).toMatchObject({ source: 'token-file', privilege: 'root' })
})

it("never falls back to the user's login for a broken credential folder, or forwards VAULT_TOKEN", async () => {
  const max = new Teammate()
  max.env.VAULT_TOKEN = await tokenOf(hub, `plenum-${hub.name}-read-trading`)
  const { stdout } = await max.run('exec --project trading -- env')
  expect([stdout.includes('EXCHANGE_KEY='), stdout.includes(max.env.VAULT_TOKEN)]).toEqual([true, false])
  expect((await lookUp(max.env.VAULT_TOKEN)).status).toBe(200)

  const folder = join(max.home, '.plenum/credentials/dev/project-trading')
  expect(await max.run(['env', '--credentials', folder])).toMatchObject(failure(/service.json is missing/))
  mkdirSync(folder, { recursive: true })
  expect(await max.run('env --project trading')).toMatchObject(failure(/service.json is missing/))
  for (const name of ['service.json', 'role_id']) copyFileSync(hub.file('project-trading', name), join(folder, name))
  writeFileSync(join(folder, 'secret_id'), 'revoked')
  expect(await max.run('env --project trading')).toMatchObject({ ...failure(/approle\/login/), stdout: '' })
})

it('saves a token that the user provides, and does not revoke it on logout', async () => {
  const ana = new Teammate()
  const token = await tokenOf(hub, `plenum-${hub.name}-review`)
  expect(await ana.run('login --token', 'canary-token')).toMatchObject(failure(/does not accept this token/))
  expect(ana.sessionFiles).toEqual([])
  expect(await ana.run('login --token', `${token}\n`)).toMatchObject(OK)
  expect((await ana.run('whoami')).stdout).toMatch(/token, from plenum login\nRoles +review in all projects/)
  expect(await ana.run('logout')).toMatchObject({ status: 0, stderr: expect.stringContaining('is still valid') })
  expect([(await lookUp(token)).status, ana.sessionFiles]).toEqual([200, []])
  ana.env.VAULT_TOKEN = 'canary-token'
  expect(await ana.run('whoami')).toMatchObject(failure(/does not accept the credentials from VAULT_TOKEN/))
})

it('reports when logout cannot revoke the token', async () => {
  const joe = new Teammate()
  const policy = `${hub.name}-no-logout`
  const body = { policy: 'path "auth/token/revoke-self" { capabilities = ["deny"] }' }
  await hub.target.request('PUT', `sys/policies/acl/${policy}`, { body })
  const token = await tokenOf(hub, policy)
  expect(await joe.run('login --token', token)).toMatchObject(OK)
  joe.changeSession({ method: { kind: 'password', mount: 'userpass', name: 'joe' } })
  expect(await joe.run('logout')).toMatchObject(
    failure(/not revoked: the token's policies do not allow it to revoke itself/),
  )

  expect(await joe.run('login --token', token)).toMatchObject(OK)
  writeFileSync(joe.sessionFiles[0], 'canary')
  expect(await joe.run('logout')).toMatchObject(failure(/not revoked: the saved session could not be read/))
  expect(joe.sessionFiles).toEqual([])
})

it("logs in to another user's embedded server via VAULT_ADDR, but not with another environment's login", async () => {
  const eve = new Teammate()
  eve.edit(/environments:[^]*?(?=^projects:)/m, '')
  eve.env.VAULT_ADDR = hub.target.address
  expect(await eve.run('login --invite', `${await invite('eve')}\n${PASSWORD}`)).toMatchObject(OK)
  expect(await eve.run('env --project trading')).toMatchObject({ status: 0, stdout: 'EXCHANGE_KEY\n' })

  const prod = await bystander()
  const environments = { dev: { vault: { address: hub.target.address } }, prod: { vault: { address: prod.address } } }
  eve.edit(/^projects:/m, `environments: ${JSON.stringify(environments)}\nprojects:`)
  eve.env.PLENUM_VAULT_CLUSTER_ID = 'that-of-prod'
  expect(await eve.run('list -e prod')).toMatchObject(failure(/a Vault that does not belong to environment prod/, 2))
  delete eve.env.VAULT_ADDR
  const link = await invite('eva')
  expect(await eve.run('login --invite -e prod', link)).toMatchObject(failure(/is for environment dev, not prod/, 2))
})
