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
import { newPlace, plenum, usePlaces } from '../support/hub-place.helper.ts'
import { embeddedOnly, field, isEmbeddedRun } from '../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { configureOidc, startOidcIssuer } from '../vault/oidc.helper.ts'
import { AGREEING, CANARY, serve, useBrowser, visit, type Visitor } from './visitor.helper.ts'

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

/** Uses an invite link, and returns a token if its password works. */
async function redeem(link: string): Promise<string | undefined> {
  const wrapped = await request('POST', 'sys/wrapping/unwrap', {}, link.split('#wrap=')[1])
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
    const [page, secret = ''] = link.split('#wrap=')
    expect([page, link]).toEqual([`${ui.address}/ui/dev/welcome`, await shownLink(admin)])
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
      const found = await request('POST', 'sys/wrapping/lookup', { token: link.split('#wrap=')[1] })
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

  it('shows which steps of a removal are done when Vault fails, and finishes the rest', async () => {
    await command('halfway', REVIEWER)
    const admin = await as('operator')
    await admin.press('Remove halfway', 'Review')
    await admin.sees('Remove the user halfway')
    const failing = (url: URL) => url.pathname.endsWith('-person-halfway') || url.pathname.endsWith('revocation-log')
    await admin.page.route(failing, (route) => route.fulfill({ status: 503, json: { errors: ['Vault is sealed'] } }))
    await admin.press('Remove')
    await admin.inspects('plenum people remove halfway -e dev')
    await admin.sees('Remove the user halfwayDone')
    await admin.sees('-person-halfwayNot confirmed')
    await admin.sees('The removal could not be recorded in the revocation log')
    await admin.page.unroute(failing)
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
    expect(person.requests.filter((one) => one.startsWith('POST /v1/auth/'))).toEqual([])
  })

  it('leaves the removal of a cluster administrator to the command', async () => {
    await request('POST', 'sys/auth/userpass', { type: 'userpass' })
    await request('POST', 'auth/userpass/users/boss', { password: PASSWORD, token_policies: ['cluster-admin'] })
    const admin = await visit(`${ui.address}/ui/dev/people`, { token: hub.target.token })
    await admin.press('Remove boss', 'Review')
    await admin.sees('boss is a cluster administrator')
    await admin.sees('plenum people remove boss -e dev')
    expect(admin.requests.filter((one) => one.startsWith('DELETE'))).toEqual([])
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
    await admin.sees('plenum backup -e dev')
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
