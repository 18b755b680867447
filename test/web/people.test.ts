/**
 * The People screen. It runs the same steps as `plenum people`, so these tests cover the browser's part and compare the
 * screen with the command.
 */
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { readVaultLog } from '../../src/core/backups/vault-log.ts'
import type { PersonChange } from '../../src/core/people/person.ts'
import { withVault } from '../../src/core/runtime/with-vault.ts'
import { takeBackup } from '../../src/features/backup/take.ts'
import { changePerson, listPeople } from '../../src/features/people/people.ts'
import type { ServedUi } from '../../src/features/ui/serve.ts'
import { backupsOf } from '../support/backup.helper.ts'
import { startBetween } from '../support/between.helper.ts'
import { newPlace, plenum, usePlaces } from '../support/hub-place.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { embeddedOnly, field, isEmbeddedRun } from '../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { configureOidc, startOidcIssuer } from '../vault/oidc.helper.ts'
import { AGREEING, CANARY, serve, useBrowser, visit, type Visitor, SERVERS, signInAt } from './visitor.helper.ts'

useTeamsTarget()
useBrowser()
usePlaces()

const PASSWORD = `${CANARY}-their-own`
const REVIEWER: PersonChange = { kind: 'add', role: 'review', projects: 'all' }

let hub: TeamsHub
let ui: ServedUi
let mount: string

const request = (method: string, path: string, body?: object, token = hub.target.token) =>
  hub.target.request(method, path, { body, token })
const command = (name: string, change: PersonChange) => changePerson(hub.open(), name, change, AGREEING)
const isValid = async (token: string) =>
  (await request('GET', 'auth/token/lookup-self', undefined, token)).status === 200

async function tokenWith(...policies: string[]): Promise<string> {
  const body = { policies: policies.map((name) => `plenum-${hub.name}-${name}`) }
  return String(field(await request('POST', 'auth/token/create', body), 'auth', 'client_token'))
}

async function as(...policies: string[]): Promise<Visitor> {
  return visit(`${ui.address}/ui/dev/people`, { token: await tokenWith(...policies) })
}

const wrappedIn = (link: string) => new URLSearchParams(new URL(link).hash.slice(1)).get('wrap') ?? ''

/** Uses an invite link, and returns a token if its password works. */
async function redeem(link: string): Promise<string | undefined> {
  const wrapped = await request('POST', 'sys/wrapping/unwrap', {}, wrappedIn(link))
  const [name, password] = ['username', 'password'].map((key) => String(field(wrapped, 'data', key)))
  const login = await request('POST', `auth/${mount}/login/${name}`, { password }, '')
  return login.status === 200 ? String(field(login, 'auth', 'client_token')) : undefined
}

async function shownLink(admin: Visitor): Promise<string> {
  await admin.sees('this invite link privately')
  return admin.page.innerText('.invite-link code')
}

async function invite(admin: Visitor, name: string): Promise<string> {
  await admin.press('Invite')
  await admin.type('Name', name)
  await admin.choose('All projects, including future ones')
  await admin.press('Review', 'Create invite')
  return shownLink(admin)
}

async function chooseRole(admin: Visitor, role: string): Promise<void> {
  await admin.page.getByRole('radio', { name: new RegExp(`^${role} `) }).press('Space')
}

describe('on a shared Vault', () => {
  beforeAll(async () => {
    hub = await new TeamsHub().declare().up()
    ui = await serve(hub.open())
    mount = `plenum-${hub.name}`
  })

  it('invites a person, who sets a password and sees one project, then changes and removes them', async () => {
    const admin = await as('operator')
    await admin.inspects('No people in dev yet')
    await admin.page.clock.install()
    await admin.press('Invite')
    await admin.enter('Name', '<b>desk</b>')
    await admin.sees('Choose at least one project')
    await admin.choose('trading')
    await chooseRole(admin, 'edit')
    await admin.press('Review')
    await admin.inspects('Invalid user name "<b>desk</b>"')
    await admin.enter('Name', 'Desk')
    await admin.sees('Grant desk: edit in trading')
    expect((await listPeople(hub.open(), AGREEING)).holders).toEqual([])
    await admin.press('Create invite', 'Copy link')
    await admin.inspects('This link points at 127.0.0.1')
    await admin.sees('plenum login --invite -e dev')
    const link = await admin.page.evaluate<string>('navigator.clipboard.readText()')
    const secret = wrappedIn(link)
    expect([link, link]).toEqual([`${ui.address}/ui/dev/welcome#wrap=${secret}&user=desk`, await shownLink(admin)])
    await admin.page.clock.fastForward(121_000)
    await admin.sees('The link is now hidden')
    const traces = await admin.page.evaluate<string>('location.href + JSON.stringify([sessionStorage, history.state])')
    expect([traces, await admin.page.content(), ...admin.requests].join()).not.toContain(secret)
    await admin.press('Close', 'Sign out')
    await admin.sees('Sign in')

    const person = await visit(link)
    await person.type('New password', PASSWORD)
    await person.enter('Confirm password', PASSWORD)
    await person.field('Confirm password').waitFor({ state: 'detached' })
    await person.press('Entries')
    await person.page.getByRole('link', { name: 'broker', exact: true }).waitFor()
    expect(await person.page.innerText('main')).not.toContain('warehouse')
    await person.press('People')
    await person.inspects('You cannot list the users in dev')
    expect(await person.page.getByRole('button', { name: 'Invite' }).count()).toBe(0)

    const other = await as('operator')
    await other.inspects('desk Personedit tradingSigned in')
    await other.press('Change roles of desk')
    await chooseRole(other, 'read')
    await other.choose('trading')
    await other.choose('analytics')
    await other.press('Review')
    await other.inspects('Revoke from desk: edit in trading')
    await other.press('Change roles')
    await other.sees('Their sessions have ended')
    await other.press('Close')
    await other.sees('desk Personread analyticsNot signed in')
    await person.page.goto(`${ui.address}/ui/entries`)
    await person.type('Username', 'desk')
    await person.enter('Password', PASSWORD)
    await person.sees('warehouse')

    await other.press('Remove desk', 'Review', 'Remove')
    await other.sees('desk was removed')
    await other.sees('No people in dev yet')
    await person.page.reload()
    await person.field('Username').waitFor()
    expect((await request('POST', `auth/${mount}/login/desk`, { password: PASSWORD }, '')).status).toBe(400)
  })

  it('leaves the same state in Vault as the command, and keeps policies that others attached', async () => {
    const stateOf = async (name: string) => {
      const paths = [`auth/${mount}/users/${name}`, `sys/policies/acl/${mount}-person-${name}`]
      const found = await Promise.all(paths.map(async (path) => (await request('GET', path)).json['data']))
      return JSON.stringify(found).replaceAll(name, 'NAME')
    }
    const expectEqual = async (part: string) => {
      expect(await stateOf('by-page')).toBe(await stateOf('by-command'))
      expect(await stateOf('by-page')).toContain(part)
    }
    const admin = await as('operator')
    const first = [await invite(admin, 'by-page'), (await command('by-command', REVIEWER)).link?.url.reveal() ?? '']
    await expectEqual(`"${mount}-review"`)
    for (const link of first) {
      const found = await request('POST', 'sys/wrapping/lookup', { token: wrappedIn(link) })
      expect(field(found, 'data', 'creation_ttl')).toBe(86_400)
    }

    for (const name of ['by-page', 'by-command'])
      await request('POST', `auth/${mount}/users/${name}`, {
        token_policies: [`${mount}-person-${name}`, `${mount}-review`, 'of-others'],
      })
    await admin.press('Close', 'Change roles of by-page')
    await chooseRole(admin, 'replace')
    await admin.choose('All projects, including future ones')
    await admin.choose('trading')
    await admin.press('Review', 'Change roles', 'Close')
    await command('by-command', { kind: 'change', role: 'replace', projects: ['trading'] })
    await expectEqual('"of-others"')

    await admin.press('New link for by-page', 'Review', 'Create link')
    const second = await shownLink(admin)
    await command('by-command', { kind: 'link' })
    await expectEqual('replace-trading')
    expect(await Promise.all(first.map(redeem))).toEqual([undefined, undefined])
    const session = (await redeem(second)) ?? ''
    expect(await isValid(session)).toBe(true)

    await admin.press('Close', 'Remove by-page', 'Review', 'Remove', 'Close')
    await command('by-command', { kind: 'remove' })
    await expectEqual('[null,null]')
    expect(await isValid(session)).toBe(false)
  })

  it('says that a removal failed halfway, and finishes the rest', async () => {
    await command('halfway', REVIEWER)
    let isFailing = false
    const between = await startBetween(
      hub.target.address,
      () => {},
      (method, url) => (isFailing && method === 'DELETE' && url.endsWith('-person-halfway') ? 400 : undefined),
    )
    onTestFinished(async () => {
      hub.declare({ vault: {} })
      await between.close()
    })
    const { address } = await serve(hub.declare({ vault: { address: between.address } }).open())
    const admin = await signInAt('hosted', await visit(`${address}/ui/dev/people`), await tokenWith('operator'))
    await admin.press('Remove halfway', 'Review')
    await admin.sees('Remove the user halfway')
    isFailing = true
    await admin.press('Remove')
    await admin.inspects('plenum people remove halfway -e dev')
    expect((await request('GET', `auth/${mount}/users/halfway`)).status).toBe(404)
    isFailing = false
    await admin.press('Review remaining steps', 'Remove')
    await admin.sees('halfway was removed')
    expect((await request('GET', `sys/policies/acl/${mount}-person-halfway`)).status).toBe(404)
    const log = await readVaultLog({ client: hub.target.client, hub: hub.open().hub })
    expect(log.at(-1)).toMatchObject({ kind: 'removed-person', name: 'halfway' })
  })

  it('is read-only without the permission, and does not let users change their own account', async () => {
    const link = (await command('chief', REVIEWER)).link?.url.reveal() ?? ''
    const reviewer = await as('review')
    await reviewer.inspects('chief Personreview all projects')
    await reviewer.sees('Read-only')
    expect(await reviewer.page.locator('main button').count()).toBe(0)

    await request('POST', `auth/${mount}/users/chief`, { token_policies: [`${mount}-operator`] })
    const token = (await redeem(link)) ?? ''
    const chief = await visit(`${ui.address}/ui/dev/people`, { token })
    await chief.sees('chief you')
    expect(await chief.page.getByRole('button', { name: /chief/ }).count()).toBe(0)
    await chief.press('Invite')
    await chief.type('Name', 'CHIEF')
    await chief.choose('trading')
    await chief.press('Review')
    await chief.sees('You are logged in as chief, so this change would lock you out')
    await expect(hub.withToken(token, () => command('chief', { kind: 'remove' }))).rejects.toMatchObject({
      code: 'revocation-of-self',
    })
    expect(await isValid(token)).toBe(true)
  })

  it('shows what to request from the Vault administrator for a confined hub', async () => {
    const confined = await serve(hub.declare({ vault: { confined: true } }).open())
    onTestFinished(() => void hub.declare({ vault: {} }))
    const person = await visit(`${confined.address}/ui/dev/people`, { token: await tokenWith('review') })
    await person.sees('only Vault’s administrator can change who has access')
    await person.press('Invite')
    await person.type('Name', 'newcomer')
    await person.choose('trading')
    await person.press('Review')
    await person.inspects(`attach these policies to the existing user or group: ${mount}-review-trading`)
    await person.sees('plenum people add newcomer --role review --project trading --valid 24h -e dev')
    expect((await request('GET', `auth/${mount}/users/newcomer`)).status).toBe(404)
  })

  it('leaves the removal of a cluster administrator to the command', async () => {
    await request('POST', 'sys/auth/userpass', { type: 'userpass' })
    await request('POST', 'auth/userpass/users/boss', { password: PASSWORD, token_policies: ['cluster-admin'] })
    const admin = await visit(`${ui.address}/ui/dev/people`, { token: hub.target.token })
    await admin.press('Remove boss', 'Review')
    await admin.sees('boss is a cluster administrator')
    await admin.sees('plenum people remove boss -e dev')
    expect((await request('GET', 'auth/userpass/users/boss')).status).toBe(200)
  })

  it('changes a group, or shows the command', async ({ skip }) => {
    skip(isEmbeddedRun(), 'the embedded server has no OIDC login')
    const issuer = await startOidcIssuer()
    onTestFinished(() => issuer.close())
    await configureOidc(hub.target, issuer)
    const add = async (admin: Visitor) => {
      await admin.press('Add group')
      await admin.type('Name', "<i>desk's</i>")
      await admin.choose('trading')
      await admin.press('Review')
    }
    const operator = await as('operator')
    await operator.sees('This list may be incomplete')
    await add(operator)
    await operator.sees(
      `plenum people add '<i>desk'\\''s</i>' --group --oidc-mount oidc --role review --project trading`,
    )

    const admin = await visit(`${ui.address}/ui/dev/people`, { token: hub.target.token })
    await add(admin)
    await admin.press('Grant access', 'Close')
    await admin.inspects("<i>desk's</i> SSO groupreview trading")
    await admin.press("Remove <i>desk's</i>", 'Review', 'Remove', 'Close')
    expect((await listPeople(hub.open(), AGREEING)).holders.filter(({ kind }) => kind === 'group')).toEqual([])
  })
})

describe.for(SERVERS)('on a %s server', (server) => {
  const operator = async (path = 'dev/people') =>
    signInAt(server, await visit(`${ui.address}/ui/${path}`), await tokenWith('operator'))
  const linkFor = async (name: string, change = REVIEWER) =>
    (await changePerson(hub.open(), name, change, { ...AGREEING, url: ui.address })).link?.url.reveal() ?? ''

  async function setPassword(person: Visitor): Promise<void> {
    await person.type('New password', PASSWORD)
    await person.enter('Confirm password', PASSWORD)
  }

  function run(words: string, input?: string) {
    const env = { ...process.env, HOME: hub.folder }
    return runPlenum([...words.split(' '), '--trust'], { cwd: hub.folder, env, input })
  }

  beforeAll(async () => {
    const projects = `
trading:
  connections: { feed: { external: true } }
analytics:
  connections: { warehouse: { conn_type: postgres, host: warehouse, password: { generate: {} } } }`
    hub = new TeamsHub().declare({ projects })
    await hub.apply()
    const extra = JSON.stringify({ api_key: `${CANARY}-Qx7vTz91LmPw` })
    await hub.write('connections/trading/feed', { conn_type: 'http', extra, password: `${CANARY}-first` })
    ui = await serve((await hub.up()).open())
    mount = `plenum-${hub.name}`
  })

  it('shows what a removed person could read on Overview, until all of those secrets are replaced', async () => {
    await command('leaver', { kind: 'add', role: 'read', projects: ['trading'] })
    const admin = await operator()
    await admin.press('Remove leaver', 'Review', 'Remove')
    await admin.sees('leaver was removed')
    await admin.sees('leaver may still know the secrets')
    await admin.page.getByRole('dialog').getByRole('link', { name: 'Overview' }).press('Enter')
    const card = admin.page.getByRole('region', { name: 'Status of dev' })
    const expectExposed = async (inStatus: string | undefined, onPage = inStatus) => {
      await admin.page.reload()
      await card.getByText(/^Checked /).waitFor()
      const exposed = (text: string | null) =>
        /person:leaver could read the secrets of (feed(?: \(.+?\))?)/.exec(text ?? '')?.[1]
      const found = [(await run('status')).stdout, await card.textContent()]
      expect(found.map(exposed)).toEqual([inStatus, onPage])
    }
    const set = async (name: string, value: string) =>
      expect(await run(`set feed ${name} --yes`, value)).toMatchObject({ status: 0 })
    // The page reads no value while the entry is unchanged, and so names no field.
    await expectExposed('feed (extra.api_key, password)', 'feed')
    await admin.inspects('Needs attention in dev')

    await admin.page.goto(`${ui.address}/ui/dev/connections/feed`)
    await admin.type('Description', 'The price feed')
    await admin.key('Control+Enter')
    await admin.save(2)
    await admin.press('Overview')
    await expectExposed('feed (extra.api_key, password)')
    await set('password', `${CANARY}-Hn4kRb62JdYs`)
    await expectExposed('feed (extra.api_key)')
    await set('extra.api_key', `${CANARY}-Wc8pGe35XaUf`)
    await expectExposed(undefined)
    expect(await card.textContent()).not.toContain('leaver')
  })

  it('takes edit in one project away from someone who is changed to review in all', async () => {
    await command('mover', { kind: 'add', role: 'edit', projects: ['trading'] })
    const admin = await operator()
    await admin.press('Change roles of mover')
    await chooseRole(admin, 'review')
    await admin.choose('All projects, including future ones')
    await admin.press('Review')
    await admin.sees('Revoke from mover: edit in trading')
    await admin.press('Change roles', 'Close')
    await admin.sees('mover Personreview all projectsNot signed in')
    const policies = field(await request('GET', `auth/${mount}/users/mover`), 'data', 'token_policies')
    expect(policies).toEqual([`${mount}-person-mover`, `${mount}-review`])
  })

  it('unlocks an account with a new link', async () => {
    await command('locked', REVIEWER)
    await request('POST', `auth/${mount}/users/locked/password`, { password: PASSWORD })
    const login = async (password: string) =>
      (await request('POST', `auth/${mount}/login/locked`, { password }, '')).status
    for (const guess of 'abcde') await login(guess)
    expect(await login(PASSWORD)).toBe(403)
    const admin = await operator()
    await admin.press('New link for locked', 'Review', 'Create link')
    const person = await visit(await shownLink(admin))
    await setPassword(person)
    await person.field('Confirm password').waitFor({ state: 'detached' })
    expect(await login(PASSWORD)).toBe(200)
  })

  it('says that a replaced link is no longer valid', async () => {
    const first = await linkFor('twice')
    const admin = await operator()
    await admin.press('New link for twice', 'Review', 'Create link')
    const second = await shownLink(admin)
    const person = await visit(first)
    await setPassword(person)
    await person.sees('This link is no longer valid: a newer link has replaced it')
    expect(await person.page.getByRole('button', { name: 'Sign out' }).count()).toBe(0)
    await person.page.goto('about:blank')
    await person.page.goto(second)
    await setPassword(person)
    await person.field('Confirm password').waitFor({ state: 'detached' })
  })

  it('names the account in an invitation, which survives a reload', async () => {
    const person = await visit(await invite(await operator(), 'Ada.L'))
    await person.field('Username').waitFor()
    await person.page.reload()
    await person.inspects('Choose a password')
    const name = person.field('Username')
    expect([await name.inputValue(), await name.getAttribute('autocomplete')]).toEqual(['ada.l', 'username'])
    expect(person.page.url()).toBe(`${ui.address}/ui/dev/welcome`)
    await setPassword(person)
    await person.field('Confirm password').waitFor({ state: 'detached' })
    expect(await person.page.evaluate(`sessionStorage.getItem('plenum-invite')`)).toBeNull()
  })

  it('marks a revoked person, and gives them no new link', async () => {
    await command('suspect', REVIEWER)
    expect(await run('revoke person:suspect --yes')).toMatchObject({ status: 0 })
    const admin = await operator()
    await admin.inspects('suspect revoked')
    expect(await admin.page.getByText('revoked', { exact: true }).count()).toBe(1)
    await admin.press('New link for suspect', 'Review')
    await admin.sees('The access of suspect is revoked')
  })
})

// Only a hub with its own server can be restored and has its own audit log.
embeddedOnly(() => {
  it('keeps a user removed after a restore, and invalidates an invite link whose creator is revoked', async () => {
    const place = newPlace()
    const { how, identity, open } = await backupsOf(place)
    const run = async (line: string) => {
      const { status, stdout, stderr } = await plenum(place, line.split(' '))
      expect(status, stdout + stderr).toBe(0)
      return stdout + stderr
    }
    onTestFinished(async () => {
      await plenum(place, ['down'])
      vi.unstubAllEnvs()
    })
    await run('up --port 0 --detach')
    for (const name of ['leaver', 'chief']) await changePerson(open(), name, REVIEWER, AGREEING)
    const policy = 'path "auth/token/create" { capabilities = ["update"] }'
    const token = await withVault({
      hub: open(),
      ...AGREEING,
      async work(_, client) {
        await client.request('PUT', 'sys/policies/acl/plenum-demo-children', { body: { policy } })
        const token_policies = ['person-chief', 'operator', 'children'].map((name) => `plenum-demo-${name}`)
        await client.request('POST', 'auth/plenum-demo/users/chief', { body: { token_policies, password: PASSWORD } })
        const { body } = await client.request('POST', 'auth/plenum-demo/login/chief', { body: { password: PASSWORD } })
        return (body as { auth: { client_token: string } }).auth.client_token
      },
    })
    await takeBackup(open(), how)

    // `plenum ui` gives the web UI a child token of the user's token.
    vi.stubEnv('VAULT_TOKEN', token)
    const admin = await visit((await (await serve(open())).handOver())?.link.reveal() ?? '')
    vi.stubEnv('VAULT_TOKEN', undefined)
    await admin.press('People', 'Remove leaver', 'Review', 'Remove')
    await admin.sees('run plenum backup to add it to the revocation log')
    await admin.press('Close')
    await admin.sees('chief you')
    await invite(admin, 'guest')
    await admin.press('Close')
    expect(await run('revoke person:chief --yes')).toContain('revoke the invite link that chief created for guest')

    await run('down')
    expect(await run(`backup restore --from ${how.place} --identity ${identity} --overwrite --yes`)).toContain(
      'reapplied after the restore: person:leaver was removed',
    )
    expect((await listPeople(open(), AGREEING)).holders.map(({ name }) => name)).toEqual(['chief'])
  })
})
