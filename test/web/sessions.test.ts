/**
 * Sessions across reloads, tabs and restarts, and forms with unsaved changes. Runs on the embedded server and on Vault.
 */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { parse, stringify } from 'yaml'
import { bringUpHere, type OpenHub, openHub, silent } from '../../src/api/index.ts'
import { type ServedUi, serveUi } from '../../src/features/ui/serve.ts'
import { readable, tokenOf } from '../support/people.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { AGREEING, CANARY, serve, useBrowser, visit, type Visitor } from './visitor.helper.ts'

useTeamsTarget()
useBrowser()

let hub: TeamsHub
let ui: ServedUi
/** The requests received by `stranger`, a fake Vault that must never be contacted. */
const requests: unknown[] = []
const stranger = createServer(({ url }, response) => {
  requests.push(url)
  response.end('{}')
})

/** Copies the hub to a new folder with different environments, and returns the folder. */
function variant(environments: (vaults: { own: object; stranger: object }) => object): string {
  const { folder } = new TeamsHub()
  const declared = parse(readFileSync(join(hub.folder, 'plenum.yaml'), 'utf8'))
  const address = `http://127.0.0.1:${(stranger.address() as AddressInfo).port}`
  const vaults = { own: declared.environments.dev, stranger: { vault: { address } } }
  writeFileSync(join(folder, 'plenum.yaml'), stringify({ ...declared, environments: environments(vaults) }))
  return folder
}

async function serveAt(open: OpenHub, port: number): Promise<ServedUi> {
  const served = await serveUi(open, { ...AGREEING, port })
  let closed: Promise<void> | undefined
  const close = () => (closed ??= served.close())
  onTestFinished(close)
  return { ...served, close }
}

const linkOf = async (served: ServedUi) => (await served.handOver())?.link.reveal() ?? ''
const editor = () => tokenOf(hub, `plenum-${hub.name}-edit-trading`)
const stored = (page: Page) => page.evaluate<string | null>(`sessionStorage.getItem('plenum-sessions')`)
const signInScreen = () => `Sign in to ${hub.name}`

/** Restores `sessionStorage` and reloads, as a browser does when it reopens a closed tab. */
async function restore(person: Visitor, storage: string | null): Promise<void> {
  await person.page.evaluate(`sessionStorage.setItem('plenum-sessions', ${JSON.stringify(storage)})`)
  await person.page.reload()
}

async function signOut(person: Visitor, request: RegExp): Promise<void> {
  await Promise.all([person.page.waitForResponse(request), person.press('Sign out')])
  await person.sees(signInScreen())
}

beforeAll(async () => {
  await once(stranger.listen(0, '127.0.0.1'), 'listening')
  hub = await new TeamsHub().declare().up()
  ui = await serve(hub.open())
})
afterAll(() => void stranger.close())

it('survives a reload, even while Vault is unavailable, but not a sign-out or damaged storage', async () => {
  const person = await visit(await linkOf(ui))
  await person.sees('Sign out')
  const first = await stored(person.page)
  await person.page.goto(await linkOf(ui))
  await expect.poll(() => stored(person.page)).toContain('"replaced":[{')
  const second = await stored(person.page)
  await person.page.route('**/lookup-self', (route) => route.fulfill({ status: 503 }), { times: 1 })
  // A token that never expires is stored with null for `endsAt` and `renewAt`.
  await restore(person, second?.replace(/"endsAt":\d+,"renewAt":\d+/, '"endsAt":null,"renewAt":null') ?? '')
  await person.sees('Sign out')
  expect(await person.page.getByRole('dialog').count()).toBe(0)
  await signOut(person, /revoke-self/)
  expect(await stored(person.page)).toBeNull()
  const tokens = [...(second ?? '').matchAll(/"token":"(hv[^"]+)"/g)].map(([, token = '']) => token)
  await expect.poll(() => Promise.all(tokens.map((token) => readable(hub, token)))).toEqual([[], []])
  for (const storage of [first, '{', second?.replace('"replaced":[', '"replaced":[null,') ?? '']) {
    await restore(person, storage)
    await person.sees(signInScreen())
    expect(await stored(person.page)).toBeNull()
  }

  await person.page.addInitScript(`Storage.prototype.setItem = () => { throw new DOMException('full') }`)
  await person.page.reload()
  await person.signIn(await editor())
  await person.sees('Sign out')
})

it('never revokes a borrowed token, and keeps a reopened tab signed out across restarts of plenum ui', async () => {
  const own = await editor()
  const first = await serveAt(hub.open(), 0)
  const person = await visit(await hub.withToken(own, () => linkOf(first)))
  await person.sees('Sign out')
  const storage = await stored(person.page)
  await first.close()
  const second = await serveAt(hub.open(), first.port)
  await person.page.reload()
  await signOut(person, /signed-out/)
  expect(await readable(hub, own)).toEqual(['trading'])
  await second.close()
  await serveAt(hub.open(), first.port)
  await restore(person, storage)
  await person.sees(signInScreen())
})

it('sends no token to another hub with the same name on the same port', async () => {
  const first = await serveAt(hub.open(), 0)
  const token = await editor()
  const person = await visit(`${first.address}/ui/dev/look-up`, { token })
  await first.close()
  const folder = variant((vaults) => ({ dev: vaults.stranger }))
  await serveAt(openHub({ hub: folder, environment: 'dev' }, silent), first.port)
  await person.press('Entries')
  await person.sees('The hub or Vault at this URL has changed')
  expect(requests).toEqual([])
  const sent: unknown[] = []
  await person.page.goto('about:blank')
  person.page.on('request', (request) => sent.push(request.headers()['x-vault-token']))
  await person.page.route('**/ui/mounts', (route) => route.fulfill({ status: 404 }))
  await person.page.goBack()
  await person.sees(signInScreen())
  expect([sent.filter(Boolean), await stored(person.page)]).toEqual([[], null])
})

it('signs in with one link to the selected and all embedded environments, and to no others', async () => {
  const embedded = { vault: 'embedded' }
  const folder = variant(({ own, stranger: prod }) => ({ dev: own, local: embedded, fresh: embedded, prod }))
  const local = openHub({ hub: folder, environment: 'local', processEnv: { ...process.env, VAULT_TOKEN: '' } }, silent)
  await (await bringUpHere(local, 0, AGREEING)).close()
  const served = await serveAt(openHub({ hub: folder, environment: 'dev' }, silent), 0)
  const person = await visit(await linkOf(served))
  await person.press('Entries', 'Not started: fresh')
  await person.inspects('plenum up -e fresh')
  expect(await person.page.locator('form').count()).toBe(0)

  // Build the link that a second `plenum ui -e local` would print.
  const wrapped = new URLSearchParams(new URL(await linkOf(served)).hash.slice(1)).get('wrap.local')
  await person.page.goto(`${served.address}/ui/sign-in?env=local#wrap=${wrapped}`)
  await person.page.waitForURL((url) => !url.pathname.includes('sign-in'))
  await person.page.reload()
  expect(await person.page.locator('nav').getByText('Access').getAttribute('href')).toBe('/ui/local/access')

  const started = await bringUpHere(local, 0, AGREEING)
  onTestFinished(() => started.close())
  await person.page.goto(`${served.address}/ui/local/connections/broker`)
  await person.sees(`plenum-${hub.name}-operator`)
  await person.field('Password').waitFor()
  expect(requests).toEqual([])

  await person.page.evaluate(`Date.now = () => ${Date.now() + 2 * 3_600_000}`)
  await person.inspects('Your session in local has expired')
  expect(await person.page.getByRole('dialog').count()).toBe(1)
  // A key press would renew the tokens, which Vault still accepts.
  await person.page.getByText('Sign out of local, dev').dispatchEvent('click')
  await person.inspects(signInScreen())
})

it('prompts before discarding unsaved changes, and keeps them if the user declines', async () => {
  const person = await visit(`${ui.address}/ui/entries`, { token: await editor() })
  await person.press('broker', 'Entries')
  await person.page.goBack()
  const address = person.page.url()
  await person.type('Password', CANARY)
  person.discards = false
  const run = (script: string) => () => person.page.evaluate(script)
  const ways = [
    () => person.press('Entries'),
    () => person.press('Sign out'),
    run('history.back()'),
    run('history.forward()'),
    run('location.reload()'),
  ]
  for (const [index, leave] of ways.entries()) {
    await leave()
    await expect.poll(() => person.questions.length).toBe(index + 1)
    await expect.poll(run('location.href')).toBe(address)
    expect(await person.field('Password').inputValue()).toBe(CANARY)
  }
  person.discards = true
  await person.page.goBack()
  await person.field('Password').waitFor({ state: 'detached' })

  person.questions.length = 0
  await person.press('New entry')
  await person.key('Escape')
  await person.press('New entry')
  await person.type('Name', 'orders')
  person.discards = false
  for (const asked of [1, 2, 3]) {
    await person.key('Escape')
    await expect.poll(() => person.questions.length).toBe(asked)
  }
  expect(await person.page.getByRole('dialog').getByLabel('Name', { exact: true }).inputValue()).toBe('orders')
  person.discards = true
  await person.key('Escape')
  await person.page.getByRole('dialog').waitFor({ state: 'detached' })
})
