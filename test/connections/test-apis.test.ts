/** `plenum test` with HttpHook and a project's own hooks, against an API that checks keys and signatures. */
import { createHmac, generateKeyPairSync, verify } from 'node:crypto'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest'
import { sensitive } from '../../src/base/sensitive/index.ts'
import { readContent } from '../../src/core/entries/content.ts'
import { findEntry, inSession } from '../../src/core/entries/find.ts'
import { configureAirflow } from '../../src/features/lifecycle/airflow-config.ts'
import { testCandidate, testConnections } from '../../src/features/test/index.ts'
import { openHub, silent } from '../../src/api/index.ts'
import { searchFolder, searchFor } from '../support/canary.helper.ts'
import { certify } from '../support/certificate.helper.ts'
import { usePlaces, work } from '../support/hub-place.helper.ts'
import {
  type Listening,
  listen,
  outcomesOf,
  PASSWORD,
  RIGHT_ONE,
  TestedHub,
  WRONG,
  WRONG_ONE,
} from '../support/tested-hub.helper.ts'
import { DRIVERS_PYTHON } from './drivers.helper.ts'

usePlaces()

const HOOKS = `
import base64, hmac, os, requests
from airflow.sdk import BaseHook
from cryptography.hazmat.primitives.serialization import load_pem_private_key

open(os.path.join(os.path.dirname(__file__), "imported"), "w").close()

class Exchange(BaseHook):
    def __init__(self, conn_id="another"):
        found = self.get_connection(conn_id)
        self.key, self.secret = found.password, found.extra_dejson.get("api_secret")
        self.address = "%s:%s" % (found.host, found.port)

    def get(self, path, signature=None, scheme="https"):
        return requests.get(scheme + "://" + self.address + path, {"signature": signature}, headers={"X-Key": self.key})

    def sign(self):
        if self.secret.startswith("-----"):
            return base64.b64encode(load_pem_private_key(self.secret.encode(), None).sign(b"text"))
        return hmac.new(self.secret.encode(), b"text", "sha256").hexdigest()

    def account(self): self.get("/account", self.sign()).raise_for_status()
    def careless(self): return self.get("/account", self.sign()).text
    def ping(self): self.get("/ping", self.sign())
    def keyed(self): self.get("/keyed").raise_for_status()
    def idle(self): return self.sign()
    def plain(self): self.get("/keyed", scheme="http")
    def away(self): self.get("/away")
    def refuses(self): return False, self.secret

async def with_httpx(conn_id):
    import httpx
    hook = Exchange(conn_id)
    async with httpx.AsyncClient() as client:
        await client.get("https://%s/account?signature=%s" % (hook.address, hook.sign()), headers={"X-Key": hook.key})

def with_http_hook(conn_id):
    from airflow.providers.http.hooks.http import HttpHook
    HttpHook("GET", conn_id).run("/keyed")

def by_url(conn_id): requests.get(BaseHook.get_connection(conn_id).extra_dejson["feed_url"]).raise_for_status()

def by_host(conn_id): requests.get(BaseHook.get_connection(conn_id).host).raise_for_status()

def other(conn_id): Exchange()
`

const SIGNING = 'made-up-signing-value'
const SIGNATURE = createHmac('sha256', SIGNING).update('text').digest('hex')
const BASIC = btoa(`etl:${PASSWORD}`)
const pair = generateKeyPairSync('ed25519')
const options = { timeoutMs: 120_000, observer: silent, signal: new AbortController().signal }
let [seen, unsafe]: string[][] = []
let api: Listening, plain: Listening, elsewhere: Listening, authority: string

const answer: RequestListener = ({ url, headers }, response) => {
  const { pathname, searchParams } = new URL(url, 'https://localhost')
  const signature = searchParams.get('signature') ?? ''
  const hasKey =
    (headers['x-key'] ?? searchParams.get('apikey')) === PASSWORD || headers.authorization === `Basic ${BASIC}`
  const isSigned =
    signature === SIGNATURE || verify(null, Buffer.from('text'), pair.publicKey, Buffer.from(signature, 'base64'))
  const isKnown = hasKey && (pathname !== '/account' || isSigned)
  const status = { '/ping': 200, '/away': 302, '/broken': 500 }[pathname] ?? (isKnown ? 200 : 401)
  seen.push(`${status} ${url} ${JSON.stringify(headers)}`)
  response.writeHead(status, { location: `https://localhost:${elsewhere.port}/` }).end(`you sent ${seen.at(-1)}`)
}

beforeAll(async () => {
  const { certificate: cert, key, certificateFile } = certify(work, 'api', { isLeaf: true })
  const trap: RequestListener = ({ url }, response) => response.end(String(unsafe.push(url)))
  authority = certificateFile
  api = await listen(createTlsServer({ cert, key }, answer))
  elsewhere = await listen(createTlsServer({ cert, key }, trap))
  plain = await listen(createServer(trap))
})
beforeEach(() => {
  seen = []
  unsafe = []
})
afterAll(() => {
  for (const one of [api, plain, elsewhere]) one.close()
})

const calling = (name: string, more: object = {}): object => ({
  conn_type: 'http',
  host: '127.0.0.1',
  port: api.port,
  password: RIGHT_ONE,
  extra: { api_secret: { env: 'SIGNING' } },
  test: { call: `trading.hooks:${name}` },
  ...more,
})
const requesting = (path: string, more: object = {}) =>
  calling('', { schema: 'https', login: 'etl', test: { path }, ...more })

async function deploy(connections: object, isTeamFile = false) {
  const hub = new TestedHub()
  const { hub: folder, home } = hub.place
  mkdirSync(join(folder, 'dags/trading'), { recursive: true })
  writeFileSync(join(folder, 'dags/trading/hooks.py'), HOOKS)
  writeFileSync(join(folder, 'etl.yaml'), JSON.stringify({ connections }))
  Object.assign(hub.env, { SIGNING, PEM: pair.privateKey.export({ type: 'pkcs8', format: 'pem' }) })
  const url = (path: string, key: string) => `https://127.0.0.1:${api.port}/${path}?apikey=${encodeURIComponent(key)}`
  Object.assign(hub.env, { KEYED: url('keyed', PASSWORD), PUBLIC: url('ping', WRONG), DENIED: url('keyed', WRONG) })
  const server = await hub
    .declare(connections, {
      environments: { dev: { vault: 'embedded', airflow_location: { python: DRIVERS_PYTHON, home: '.' } } },
      ...(isTeamFile && { projects: { etl: { file: 'etl.yaml' } } }),
    })
    .up()
  onTestFinished(() => server.close())
  const processEnv = {
    PATH: process.env['PATH'],
    HOME: home,
    XDG_CONFIG_HOME: join(home, 'config'),
    REQUESTS_CA_BUNDLE: authority,
    SSL_CERT_FILE: authority,
  }
  const consent = { obtain: async () => true, isWithheld: () => false }
  const open = () => openHub({ hub: folder, environment: 'dev', processEnv, consent }, silent, 'unchecked')
  Object.assign(processEnv, JSON.parse((await configureAirflow(open(), { format: 'json', observer: silent })).text))
  const test = async (more: object = {}) => {
    const { results } = await testConnections(open(), { ...options, ...more })
    return Object.fromEntries(results.map((one) => [one.id, one]))
  }
  return { hub, open, test, wasImported: () => existsSync(join(folder, 'dags/trading/imported')) }
}

it('says ok about a key in a URL only if a declared call needed it', async () => {
  const at = (env: string, more = {}) =>
    calling('by_host', { host: { env }, port: undefined, password: undefined, extra: {}, ...more })
  const { test } = await deploy({
    right: at('KEYED'),
    in_extra: calling('by_url', { password: undefined, extra: { feed_url: { env: 'KEYED' } } }),
    public: at('PUBLIC'),
    no_call: at('PUBLIC', { test: undefined }),
    wrong: at('DENIED'),
  })
  const results = await test({ showsError: true })
  expect(outcomesOf(results)).toEqual({
    right: 'ok airflow',
    in_extra: 'ok airflow',
    public: 'unverified airflow',
    no_call: 'unverified airflow',
    wrong: 'failed airflow login',
  })
  expect(results['wrong'].error.reveal()).toContain('apikey=[sensitive]')
  expect(JSON.stringify(results) + results['wrong'].error.reveal()).not.toContain(WRONG)
})

it('says ok only if the server accepted every secret, and exposes none', async () => {
  const wrong = { extra: { api_secret: WRONG_ONE } }
  const broker = { login: 'etl', extra: { client_id: 0, read_only: true } }
  const cases: Record<string, [string, object]> = {
    signed: ['ok airflow', calling('Exchange.account')],
    key_pair: ['ok airflow', calling('Exchange.account', { extra: { api_secret: { env: 'PEM' } } })],
    httpx: ['ok airflow', calling('with_httpx')],
    broker: ['ok airflow', calling('Exchange.keyed', broker)],
    wrong_key: ['failed airflow login', calling('Exchange.account', { password: WRONG_ONE })],
    swallowed: ['failed airflow login', calling('Exchange.careless', wrong)],
    public: ['unverified airflow', calling('Exchange.ping', wrong)],
    unsigned: ['unverified airflow', calling('Exchange.keyed', wrong)],
    idle: ['unverified airflow', calling('Exchange.idle')],
    refuses: ['failed airflow hook', calling('Exchange.refuses')],
    misspelt: ['failed airflow settings', calling('Exchange.acount')],
    other: ['unverified reachability', calling('other')],
    plain: ['unverified airflow', calling('Exchange.plain', { port: plain.port })],
    away: ['unverified airflow', calling('Exchange.away')],
    as_header: ['unverified airflow', calling('with_http_hook', { schema: 'https' })],
    path: ['ok airflow', requesting('/keyed', { extra: {} })],
    withheld: ['unverified airflow', requesting('/keyed')],
    asked: ['ok airflow', requesting('', { ...wrong, test: { path: '/keyed', send: ['extra.api_secret'] } })],
    broken: ['failed airflow request', requesting('/broken')],
    no_scheme: ['unverified reachability', requesting('/keyed', { schema: undefined, port: plain.port })],
  }
  const part = (index: number) => Object.fromEntries(Object.entries(cases).map(([id, one]) => [id, one[index]]))
  const { test } = await deploy(part(1))
  const results = await test({ showsError: true })
  expect(outcomesOf(results)).toEqual(part(0))
  expect(results['signed'].evidence).toContain('interpreter')
  const errors = ['wrong_key', 'broken', 'refuses'].map((id) => results[id].error.reveal())
  expect(errors).toEqual([expect.stringContaining('you sent'), expect.stringContaining('you sent'), '[sensitive]'])
  for (const secret of [PASSWORD, WRONG, SIGNATURE, BASIC.slice(0, 20)]) expect(errors.join()).not.toContain(secret)
  // Only the two wrong connections caused a rejection that the server could count against an account.
  expect(seen.filter((one) => /^401.*(?:x-key|authorization|signature)/.test(one))).toHaveLength(2)

  const here = await test({ python: DRIVERS_PYTHON, ids: ['signed', 'as_header', 'withheld', 'no_scheme', 'broken'] })
  expect(
    Object.values(here)
      .map(({ status }) => status)
      .join(),
  ).toBe('ok,unverified,unverified,unverified,failed')
  expect(here['broken']).not.toHaveProperty('error')
  expect([unsafe, seen.filter((one) => one.includes(SIGNING))]).toEqual([[], []])
})

it('tests values that are not in Vault, and stores them nowhere', async () => {
  const { hub, open } = await deploy({ exchange: calling('Exchange.account', { extra: { api_secret: WRONG_ONE } }) })
  await inSession(open(), options, 'change', async (session) => {
    const entry = await findEntry(session, 'exchange')
    const fields = new Map((await readContent(session, entry)).fields).set('extra.api_secret', sensitive(SIGNING))
    expect(await testCandidate(session, entry, fields, options)).toMatchObject({ status: 'ok' })
    fields.set('password', sensitive(WRONG))
    expect(await testCandidate(session, entry, fields, { ...options, python: DRIVERS_PYTHON })).toMatchObject({
      step: 'login',
    })
  })
  expect([hub.place.hub, hub.place.home].flatMap((one) => searchFolder(searchFor([SIGNING]), one))).toEqual([])
})

it("runs no code without consent, and none from a team's file as the person who tests", async () => {
  const connections = { exchange: calling('Exchange.ping', { password: undefined, extra: {} }) }
  const own = await deploy(connections)
  expect(await own.hub.outcomes(['exchange', '--airflow', DRIVERS_PYTHON])).toEqual({
    exchange: 'unverified reachability',
  })
  const teams = await deploy(connections, true)
  for (const python of [undefined, DRIVERS_PYTHON])
    expect(outcomesOf(await teams.test({ python }))).toEqual({ exchange: 'unverified reachability' })
  expect([own.wasImported(), teams.wasImported()]).toEqual([false, false])
})
