/**
 * Tests Plenum's page inside a real Airflow, with one API server, real logins, and the plugin installed as the npm
 * package ships it.
 */
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import axe from 'axe-core'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { findChromium, NO_CHROMIUM, startChromium } from '../../scripts/chromium.mjs'
import { freePort } from '../ports.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { PROJECTS, TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { type AirflowLine, environmentOf, MIGRATE, pythonOf, run } from './airflow.helper.ts'
import { startApiServer } from './api-server.helper.ts'

useTeamsTarget()

const root = join(import.meta.dirname, '../..')
const ROUTES = ['/entries', '/', '/page.css', '/page.js']
const USERS = ['admin', 'viewer', 'limited']
const MARKUP = '<img src=x onerror=alert(1)>'
const CANARY = 'canary-5d1c07be'

let hub: TeamsHub
let site: string
let server: Awaited<ReturnType<typeof startApiServer>> | undefined
let browser: Browser | undefined
let base: string
let uiUrl: string
const tokens = new Map<string, string>()

/**
 * The connections that the proxy between Airflow and Vault leaves unanswered. While this is set, the proxy accepts
 * connections but never responds.
 */
let hanging: Socket[] | undefined
const relay = createServer((socket) => {
  socket.on('error', () => socket.destroy())
  if (hanging !== undefined) return void hanging.push(socket)
  const vault = connect(Number(new URL(hub.target.address).port), '127.0.0.1').on('error', () => socket.destroy())
  socket.pipe(vault).pipe(socket)
})

async function install(): Promise<void> {
  const { files }: { files: string[] } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const shipped = files.filter((one) => one.startsWith('python/')).join(' ')
  execFileSync('sh', ['-ec', `tar -c ${shipped} | tar -x -C "$0"`, hub.folder], { cwd: root })
  // With --no-index, any dependency would fail the installation.
  const pip = ['-m', 'pip', 'install', '--no-index', '--no-build-isolation', '--target', site]
  const python = join(root, '.cache/python-tools/bin/python')
  const ran = await run(python, [...pip, join(hub.folder, 'python/airflow-plugin')], { env: { HOME: hub.folder } })
  expect(ran).toMatchObject({ status: 0 })
  cpSync(join(import.meta.dirname, 'page_auth.py'), join(site, 'page_auth.py'))
}

beforeAll(async () => {
  hub = new TeamsHub()
  site = join(hub.folder, 'site')
  const port = await freePort()
  await new Promise<void>((resolve) => relay.listen(port, '127.0.0.1', resolve))
  uiUrl = `http://127.0.0.1:${await freePort()}`
  const airflow = { version: '3.4', provider: '4.8', backend: 'provider', page: true, ui_url: uiUrl }
  const projects = `${PROJECTS}marked: { owner: "${MARKUP}", variables: { literal: ${CANARY} } }`
  hub.declare({ airflow, teams: 'together', projects, vault: { airflow_address: `http://127.0.0.1:${port}` } })
  const home = join(hub.folder, 'airflow')
  mkdirSync(home)
  const migrate = run(pythonOf('3.4'), ['-m', 'airflow', ...MIGRATE], { env: environmentOf(home) })
  await Promise.all([hub.up(), install(), migrate])
  await hub.write(`variables/${encodeURIComponent(MARKUP)}`, { value: CANARY })
  const passwords = Object.fromEntries(USERS.map((name) => [name, name]))
  writeFileSync(join(home, 'simple_auth_manager_passwords.json.generated'), JSON.stringify(passwords))
  const config = await runPlenum(['airflow', 'config', 'json', '--hub', hub.folder], {
    env: { XDG_CONFIG_HOME: process.env['XDG_CONFIG_HOME'], VAULT_TOKEN: hub.target.token },
  })
  const logIn = async (address: string, username: string): Promise<string> => {
    const response = await fetch(`${address}/airflow/auth/token`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ username, password: username }),
    })
    return ((await response.json()) as { access_token: string }).access_token
  }
  server = await startApiServer('3.4', home, {
    apps: 'core',
    logIn: async (address) => ({ authorization: `Bearer ${await logIn(address, 'admin')}` }),
    env: {
      ...JSON.parse(config.stdout),
      PYTHONPATH: site,
      AIRFLOW__API__BASE_URL: '/airflow/',
      AIRFLOW__CORE__AUTH_MANAGER: 'page_auth.AuthManager',
      AIRFLOW__CORE__SIMPLE_AUTH_MANAGER_ALL_ADMINS: 'False',
      AIRFLOW__CORE__SIMPLE_AUTH_MANAGER_USERS: 'admin:admin,viewer:viewer,limited:op',
    },
  })
  base = `${server.address}/airflow`
  for (const name of USERS) tokens.set(name, await logIn(server.address, name))
  for (const id of ['broker', 'only_in_database'])
    await server.request('POST', 'connections', { connection_id: id, conn_type: 'http', password: CANARY })
})

afterAll(async () => {
  await browser?.close()
  await server?.stop()
  for (const socket of hanging ?? []) socket.destroy()
  relay.close()
})

interface Entries {
  readonly error: string | null
  readonly refreshing: boolean
  readonly at?: number
  readonly rows?: readonly { id: string; database: { state: string } | null }[]
}

function get(path: string, user?: string): Promise<Response> {
  const headers = user === undefined ? {} : { authorization: `Bearer ${tokens.get(user) ?? user}` }
  return fetch(base + path, { headers, redirect: 'manual' })
}

async function entries(user = 'admin'): Promise<Entries> {
  const text = await (await get('/plenum/entries', user)).text()
  expect(text).not.toContain(CANARY)
  expect(text).not.toContain(readFileSync(hub.file('airflow-page', 'secret_id'), 'utf8'))
  return JSON.parse(text)
}

const idsFor = async (user: string) => (await entries(user)).rows?.map(({ id }) => id)
const SLOW = { timeout: 60_000, interval: 250 }

it('lists only the entries that Airflow lets each user view', async () => {
  await expect
    .poll(() => idsFor('admin'), SLOW)
    .toEqual(['broker', 'logs', 'prices', 'warehouse', MARKUP, 'day', 'literal', 'region', 'symbols'])
  expect(await idsFor('limited')).toEqual(['broker', 'logs', 'prices'])
})

it.each(ROUTES)('denies %s to anonymous requests and to users without the permission', async (route) => {
  const statuses = []
  for (const user of [undefined, 'not-a-token', 'viewer']) {
    const response = await get(`/plenum${route}`, user)
    statuses.push(response.status)
    expect(Object.keys((await response.json()) as object)).toEqual(['detail'])
  }
  expect(statuses).toEqual([401, 403, 403])
  expect((await get(`/plenum${route}`, 'admin')).status).toBe(200)
})

it("opens from Airflow's menu, follows its theme, and links to the web UI", async ({ skip }) => {
  skip(findChromium() === undefined, NO_CHROMIUM)
  browser = await startChromium()
  const context = await browser.newContext()
  context.setDefaultTimeout(90_000)
  await context.route(`${uiUrl}/**`, (route) => route.fulfill({ body: 'the web UI' }))
  await context.addCookies([{ name: '_token', value: tokens.get('admin') ?? '', url: `${base}/` }])
  const page = await context.newPage()
  await page.goto(`${base}/providers`)
  await page.getByRole('button', { name: 'Admin' }).click()
  await page.getByText('Vault (Plenum)').click()
  const frame = page.frameLocator('iframe')
  const rows = frame.locator('#rows tr')
  await frame.getByRole('link', { name: MARKUP }).waitFor()
  expect(await frame.locator('img').count()).toBe(0)
  expect(await rows.filter({ hasText: 'Shadowed by Vault' }).locator('a').allTextContents()).toEqual(['broker'])

  const html = frame.locator('html')
  await page.frames()[1]?.evaluate(axe.source)
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme })
    await expect.poll(() => html.getAttribute('style')).toContain(colorScheme)
    expect(await page.frames()[1]?.evaluate('axe.run({ preload: false }).then((all) => all.violations)')).toEqual([])
  }

  await frame.getByRole('searchbox').fill('postgres')
  expect(await rows.allInnerTexts()).toEqual([expect.stringMatching(/^warehouse\s+postgres\s+analytics\s.* ago by /)])
  const [opened] = await Promise.all([context.waitForEvent('page'), rows.getByRole('link').click()])
  await opened.waitForURL(`${uiUrl}/ui/dev/connections/warehouse?project=analytics`)
  await page.close()
})

it('reports that Vault is not responding, and keeps Airflow responsive', async () => {
  const sockets: Socket[] = (hanging = [])
  await expect.poll(async () => (await entries()).refreshing && sockets.length > 0, SLOW).toBe(true)
  // Send more requests than Airflow's thread pool has threads. They must all share one request to Vault.
  const waiting = Array.from({ length: 50 }, () => entries())
  expect((await get('/api/v2/connections', 'admin')).status).toBe(200)
  await Promise.all(waiting)
  expect(sockets).toHaveLength(1)
  await expect.poll(async () => (await entries()).error, SLOW).toMatch(/^Vault is unavailable: no response/)
  const { at, rows } = await entries()
  expect(at).toBeLessThan(Date.now() - 10_000)
  expect(rows?.[0]).toMatchObject({ id: 'broker', database: { state: 'unchecked' } })
})

it('reports that Vault is sealed', async () => {
  hanging = undefined
  await hub.target.request('PUT', 'sys/seal')
  await expect.poll(async () => (await entries()).error, SLOW).toBe('Vault is unavailable: it is sealed.')
  const page = await browser?.contexts()[0]?.newPage()
  await page?.goto(`${base}/plenum/`)
  await page
    ?.getByText(/it is sealed\. This list is from .* ago and may be out of date.*fall back to .* database/)
    .waitFor()
})

async function loadPlugin(line: AirflowLine): Promise<unknown> {
  const { out, errors, status } = await run(pythonOf(line), [join(import.meta.dirname, 'page_plugin.py')], {
    env: { ...environmentOf(join(hub.folder, `bare-${line}`)), PYTHONPATH: site },
  })
  expect(status, errors).toBe(0)
  return JSON.parse(out.trim().split('\n').at(-1) ?? '')
}

it('loads only its entry point and settings, has no other routes, and is a menu link on Airflow 2.11', async () => {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string }
  expect(readdirSync(site)).toContain(`plenum_airflow-${version}.dist-info`)
  const modules = ['plenum_airflow.config', 'plenum_airflow.plugin']
  expect(await Promise.all([loadPlugin('3.4'), loadPlugin('2.11')])).toEqual([
    { modules, links: [], routes: ROUTES, entries: { configured: false } },
    { modules, links: [{ name: 'Plenum', category: 'Admin', href: 'http://127.0.0.1:8190/ui/' }] },
  ])
})
