/** Drills two sections of docs/operate/incidents.md on a single server. `npm run soak -- incidents` runs this file. */
import { afterEach, expect, it } from 'vitest'
import { parse } from 'yaml'
import { type Clock, fakeClock } from './clock.helper.ts'
import { askVault, type Copy, copyOf } from './copy.helper.ts'
import { ADMIN_PASSWORD, agree, blocksIn, commandsIn, declare, follow, pagePart } from './guide.helper.ts'
import { type Answer, type Host, newSite, type Role, type Site } from './hosts.helper.ts'
import { FIRST_LOGIN, HUB, isAccepted, lookUpLogin, RENEWAL, statusOn } from './production.helper.ts'

const GUIDE = blocksIn(pagePart('operate/single-server.md', { to: '## Maintain the server' }))
const commandsOf = (page: string, heading: string) =>
  commandsIn(blocksIn(pagePart(`operate/${page}.md`, { from: `## ${heading}` })))
const PATIENT = { timeout: 180_000, interval: 2000 }
const TOKEN_MS = 61 * 60_000
const PATHS = [
  'airflow/connections/warehouse',
  'airflow/connections/broker',
  'airflow/variables/signing_key',
  'projects/dba/warehouse_admin',
]
const PROMPTS: Record<string, string> = {
  'current user': FIRST_LOGIN.login,
  'current password': FIRST_LOGIN.password,
  'admin password': 'canary-password-of-rotator',
  'broker password': 'canary-password-of-broker',
}
const USERS = `CREATE DATABASE sales;
  CREATE ROLE etl_a LOGIN PASSWORD '${FIRST_LOGIN.password}';
  CREATE ROLE etl_b LOGIN;
  CREATE ROLE broker LOGIN PASSWORD '${PROMPTS['broker password']}';
  CREATE ROLE rotator LOGIN CREATEROLE PASSWORD '${PROMPTS['admin password']}';
  GRANT etl_a, etl_b TO rotator WITH ADMIN OPTION`

let site: Site
let [laptop, server, airflow, database, outside]: Host[] = []
let clock: Clock
let typed: string[]

afterEach(() => site.remove(), 120_000)

const prompted: Answer = (shown) => {
  const value = PROMPTS[/◆ +(.*)\n.*$/.exec(shown)?.[1] ?? '']
  return value && `${value}\r`
}
const withPassword =
  (password: string): Answer =>
  (shown) =>
    agree(shown)?.replace(ADMIN_PASSWORD, password)

/** Returns the additional hosts. */
async function startHosts(more: Record<string, Role[]> = {}): Promise<Host[]> {
  site = newSite()
  typed = []
  const hosts = await site.start({
    laptop: ['operator'],
    vault: ['openbao'],
    airflow: ['airflow'],
    db: ['postgres'],
    outside: [],
    ...more,
  })
  ;[laptop, server, airflow, database, outside] = hosts
  clock = await fakeClock(hosts)
  await database.run('systemctl restart postgresql@15-main')
  await database.run('psql --set ON_ERROR_STOP=1', { user: 'postgres', stdin: USERS })
  return hosts.slice(5)
}

/** Installs the rotation guide's hub, without its service, and with a connection that has no rule. */
async function install(command?: (line: string) => string): Promise<void> {
  const [{ text }] = blocksIn(pagePart('guides/rotation.md', { from: '## Add a rotation rule' }))
  const { projects } = parse(text)
  delete projects.trading.secrets
  projects.trading.connections.broker = {
    conn_type: 'postgres',
    host: database.name,
    login: 'broker',
    password: { prompt: 'broker password' },
  }
  await laptop.run('git init --quiet')
  await declare(laptop, {
    version: 1,
    hub: HUB,
    airflow: { version: '3.4', provider: '4.8', backend: 'provider' },
    projects,
  })
  const settings = { environments: { prod: { maintenance: { interval: '5s' } } } }
  await follow(laptop, GUIDE, { settings, answer: prompted, ...(command && { command }) })
  await outside.run('cat >ca.pem', { stdin: (await laptop.run('cat cluster/prod/ca.pem')).stdout })
  expect(await lookUpLogin(airflow, 'warehouse')).toEqual(FIRST_LOGIN)
}

/** Types and counts the manual's commands, which leave `-e` to the reader. */
async function drill(on: Host, commands: readonly string[], answer: Answer = agree): Promise<void> {
  const lines = commands.map((line) => (/^plenum (?!.* -e )/.test(line) ? `${line} -e prod` : line))
  typed.push(...lines)
  await follow(on, [{ language: 'sh', text: lines.join('\n') }], { answer })
}

async function expectRed(on: Host, reason: RegExp): Promise<void> {
  expect.soft(await statusOn(on)).toEqual({ status: 1, text: expect.stringMatching(reason) })
}

/** The copy reads whatever it can until its last token expires. */
async function waitForTokens(on: Host, copy: Copy): Promise<void> {
  const working = await copy.useInVault()
  expect.soft(working).not.toEqual([])
  expect.soft(working.filter((name) => !name.startsWith('token of'))).toEqual([])
  await expectRed(on, /token of role airflow/)
  await clock.jump(TOKEN_MS)
  expect.soft(await copy.useInVault()).toEqual([])
  await expectRed(on, /could read .*warehouse/)
}

async function replaceBrokerPassword(on: Host): Promise<void> {
  const password = 'canary-next-password-of-broker'
  await expectRed(on, /could read .*broker/)
  await database.run('psql', { user: 'postgres', stdin: `ALTER ROLE broker PASSWORD '${password}'` })
  const set = commandsOf('incidents', 'Revoke a leaked secret').filter((line) => line.startsWith('plenum set'))
  await drill(on, set, withPassword(password))
}

async function expectEnded(on: Host, status: string, copy: Copy): Promise<void> {
  // A jump starts no timer.
  await airflow.run(`systemctl start ${RENEWAL}.service`)
  await expect.poll(() => statusOn(on), PATIENT).toEqual({ status: 0, text: expect.stringContaining('no problems') })
  await drill(on, [status])
  expect.soft(await copy.useInVault()).toEqual([])
  expect.soft(await copy.useInDatabase()).toEqual([])
  expect.soft(copy.hasRead(await signingKey())).toBe(false)
  for (const id of ['warehouse', 'broker'])
    expect(await isAccepted(database, await lookUpLogin(airflow, id))).toBe(true)
  process.stderr.write(`${typed.length} commands, and one password changed in the database:\n  ${typed.join('\n  ')}\n`)
}

async function signingKey(): Promise<string> {
  const { status, stdout } = await airflow.asAirflow('airflow variables get signing_key | tail -1')
  expect(status).toBe(0)
  return stdout.trim()
}

/** The attempt needs a token, so `on` lends its own. */
async function makesRootTokenWithCopy(on: Host): Promise<boolean> {
  const decrypt = 'cd copy/home/operator; age --decrypt --identity plenum.key hub/cluster/prod/keys/share-1.age'
  const key = (await outside.run(decrypt)).stdout.trim()
  const { token } = JSON.parse((await on.run('cat ~/.config/plenum/sessions/*.json')).stdout)
  const { nonce } = (await askVault(outside, 'sys/generate-root-token/attempt', { token, body: {} })).data
  return (
    (await askVault(outside, 'sys/generate-root-token/update', { token, body: { key, nonce } })).data?.complete === true
  )
}

async function copyOpensLastBackup(): Promise<boolean> {
  const { stdout: stdin } = await server.run('base64 "$(ls /var/backups/plenum/*.age | tail -1)"')
  const decrypt = 'base64 --decode | age --decrypt --identity copy/home/operator/plenum.key --output /dev/null'
  return (await outside.attempt(decrypt, { stdin })).status === 0
}

it('ends the access of a stolen Airflow host', async () => {
  const [revoke, rotate, status, ...unknown] = commandsOf('incidents', 'Revoke a host')
  expect(unknown).toEqual([])
  await startHosts()
  await install()
  const copy = await copyOf({ from: airflow, to: outside, database, paths: PATHS, passwords: {} })
  expect
    .soft(await copy.useInVault())
    .toEqual(
      expect.arrayContaining([
        `login of copy/var/lib/${RENEWAL}/login.json`,
        `token of copy/etc/${RENEWAL}/backend_kwargs.json`,
      ]),
    )
  expect.soft(await copy.useInDatabase()).toEqual(['broker', 'etl_a'])
  expect.soft(copy.hasRead(await signingKey())).toBe(true)
  await airflow.delete()
  ;[airflow] = await site.start({ airflow: ['airflow'] })
  // The clock finds the new host by its name.
  await fakeClock([airflow])

  await drill(laptop, [revoke])
  // Before the jump, because the fake uptime hides a later restart.
  await drill(laptop, commandsOf('credentials', "Connect Airflow's host"))
  await waitForTokens(laptop, copy)
  await drill(laptop, [rotate])
  await replaceBrokerPassword(laptop)
  await expectEnded(laptop, status, copy)
})

it('ends the access of an administrator whose laptop has the logins of Airflow and the pipeline', async () => {
  const commands = commandsOf('incidents', 'Remove an administrator')
  const [rotate, status] = commands.splice(-2)
  const [rekey] = commandsOf('backup', 'Replace the key shares')
  const invite = commandsIn(GUIDE).find((line) => line.includes('monitor invite'))
  const asSecond = withPassword('canary-password-of-second')
  const [desk] = await startHosts({ desk: ['operator'] })
  const holder = (await desk.run('age-keygen -o ~/plenum.key; age-keygen -y ~/plenum.key')).stdout.trim()
  // Either administrator can decrypt the one share.
  await laptop.run(`age-keygen -o ~/plenum.key; age-keygen -y ~/plenum.key >~/holders; echo ${holder} >>~/holders`)
  await install((line) =>
    line.replace('age-keygen -o', 'age-keygen -y').replace('--holder age1…', '--holder ~/holders'),
  )
  await laptop.run('plenum credentials renew airflow ci -e prod')
  await laptop.type('plenum cluster harden -e prod --admin second', asSecond)
  const { stdout: stdin } = await laptop.run('tar --create plenum.yaml cluster | base64')
  await desk.run('git init --quiet; base64 --decode | tar --extract', { stdin })
  await laptop.run('age --decrypt --identity ~/plenum.key --output ~/root-token cluster/prod/keys/root-token.age')
  const copy = await copyOf({ from: laptop, to: outside, database, paths: PATHS, passwords: { admin: ADMIN_PASSWORD } })
  const held = [/login of admin/, /token of .*sessions/, /token of .*airflow\/secret_id/, /token of .*ci\/secret_id/]
  expect.soft(await copy.useInVault()).toEqual(expect.arrayContaining(held.map((name) => expect.stringMatching(name))))
  expect.soft(await copy.useInDatabase()).toEqual(['broker', 'etl_a', 'rotator'])
  expect.soft(copy.hasRead(await signingKey())).toBe(true)
  expect([await makesRootTokenWithCopy(laptop), await copyOpensLastBackup()]).toEqual([true, true])

  await drill(desk, commands, asSecond)
  await expectRed(desk, /may have key shares/)
  await declare(desk, { environments: { prod: { maintenance: { backup: { recipients: [holder] } } } } })
  await drill(desk, [`${rekey} --holder ${holder}`, invite])
  await waitForTokens(desk, copy)
  const backups = async () => (await server.run('ls /var/backups/plenum/*.age')).stdout
  await expect.poll(async () => (await statusOn(desk)).text, PATIENT).not.toContain('no backup since the rekey')
  const before = await backups()
  await drill(desk, [rotate])
  // No earlier backup has the admin's new password.
  await expect.poll(backups, PATIENT).not.toBe(before)
  await replaceBrokerPassword(desk)
  await expectEnded(desk, status, copy)
  expect.soft([await makesRootTokenWithCopy(desk), await copyOpensLastBackup()]).toEqual([false, false])
  expect((await desk.run('find ~ -name secret_id')).stdout).toBe('')
})
