/** Tests what `plenum ui` serves, proxies and rejects. The Vaults are mocks on 127.0.0.1 that record every request. */
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage, request, type Server } from 'node:http'
import { createServer as createTlsServer, type RequestOptions, request as tlsRequest } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { stringify } from 'yaml'
import { bringUpHere, openHub, silent } from '../../../src/api/index.ts'
import { uiAddressOf } from '../../../src/core/runtime/ui-address.ts'
import { SECURITY_HEADERS } from '../../../src/features/ui/reply.ts'
import { type ServedUi, serveUi, type ServeUiOptions } from '../../../src/features/ui/serve.ts'
import { certify } from '../../support/certificate.helper.ts'
import { agreeing, smallPage } from '../../support/people.helper.ts'
import { startPlenum } from '../../support/plenum.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-serving-'))
const tls = certify(work, 'tls')
const seen: (Pick<IncomingMessage, 'method' | 'url' | 'headers'> & { vault: string; body: string })[] = []
const servers: Server[] = []
const pages: ServedUi[] = []
const SELF = '/v1/auth/token/lookup-self'
const MOUNTS = '/v1/sys/internal/ui/mounts'
let undeclared: string
let served: ServedUi

async function standIn(vault: string, server: Server = createServer(), scheme = 'http'): Promise<string> {
  server.on('request', (asked, response) => {
    const { method, url, headers } = asked
    void text(asked).then((body) => {
      seen.push({ vault, method, url, headers, body })
      if (vault === 'broken') return response.destroy()
      if (url === '/v1/auth/silent/login') return response
      if (url === '/v1/auth/huge/login') return response.writeHead(200, { 'Content-Length': 2 ** 26 }).write('{')
      if (url === '/v1/auth/moved/login') return response.writeHead(307, { Location: `${undeclared}/v1/x` }).end()
      const unwanted = { 'Content-Type': 'text/html', 'Set-Cookie': 'a=b', 'Access-Control-Allow-Origin': '*' }
      return response.writeHead(200, unwanted).end(vault)
    })
  })
  servers.push(server)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`
}

const open = (environment = 'dev') => openHub({ hub: work, environment }, silent)

async function serve(options: Partial<ServeUiOptions> = {}): Promise<ServedUi> {
  const page = await serveUi(open(), { ...agreeing(), port: 0, folder: smallPage(work), ...options })
  pages.push(page)
  return page
}

/** Sends a request to the web UI. Unlike `fetch`, it sends the path and the `Host` header unmodified. */
async function ask(path: string, { body, ...options }: RequestOptions & { body?: string | Buffer } = {}) {
  const send = options.ca === undefined ? request : tlsRequest
  const sent = send({ host: '127.0.0.1', port: served.port, path, ...options }).end(body)
  const [answer] = (await once(sent, 'response')) as [IncomingMessage]
  return { status: answer.statusCode, headers: answer.headers, body: await text(answer) }
}

beforeAll(async () => {
  vi.stubEnv('VAULT_TOKEN', 'token-of-the-process')
  vi.stubEnv('XDG_CONFIG_HOME', join(work, 'config')).stubEnv('XDG_DATA_HOME', join(work, 'data'))
  undeclared = await standIn('undeclared')
  const broken = await standIn('broken')
  const mutual = createTlsServer({ cert: tls.certificate, key: tls.key, ca: tls.certificate, requestCert: true })
  const address = await standIn('prod', mutual, 'https')
  const environments = {
    dev: { vault: { address: await standIn('dev') } },
    prod: { vault: { address, namespace: 'data', ca_cert: 'tls.pem', client_cert: 'tls.pem', client_key: 'tls.key' } },
    untrusted: { vault: { address } },
    broken: { vault: { address: broken } },
    cluster: { vault: { address: broken, other_addresses: [await standIn('active')] } },
    local: { vault: 'embedded' },
  }
  const airflow = { version: '3.3', provider: '4.8' }
  writeFileSync(
    join(work, 'plenum.yaml'),
    stringify({ version: 1, hub: 'demo', airflow, environments, projects: { trading: { variables: { a: 'x' } } } }),
  )
  served = await serve()
})
beforeEach(() => void seen.splice(0))
afterAll(async () => {
  for (const page of pages) await page.close()
  for (const server of servers) server.close().closeAllConnections()
  vi.unstubAllEnvs()
  rmSync(work, { recursive: true })
})

it('serves the static files, hub.json, and the app at each of its routes', async () => {
  expect(await ask('/ui/page.js')).toMatchObject({
    body: 'the script',
    headers: { 'content-type': 'text/javascript; charset=utf-8' },
  })
  for (const path of ['/ui/', '/ui/dev/connections/page.js', '/ui/dev/oidc/callback?code=a/../b'])
    expect((await ask(path, { headers: { 'Sec-Fetch-Site': 'cross-site' } })).body).toBe('the page')
  const posted = {
    method: 'POST',
    headers: { Origin: 'https://sso.example.com' },
    body: 'state=a&code=b%0A&id_token=c',
  }
  expect((await ask('/ui/dev/oidc/callback', posted)).headers.location).toBe(
    '/ui/dev/oidc/callback?state=a&code=b%0A#id_token=c',
  )
  expect((await ask('/v1/auth/oidc/oidc/callback', posted)).status).toBe(403)
  expect(JSON.parse((await ask('/ui/hub.json')).body)).toEqual({
    hub: 'demo',
    environment: 'dev',
    environments: expect.arrayContaining([
      expect.objectContaining({ name: 'local', address: 'embedded', userpass: 'plenum-demo', oidcRole: 'plenum-demo' }),
    ]),
    signedOut: [],
    isLocal: true,
  })
})

it('adds the security headers that the docs list for other web servers to every response', async () => {
  const manual = readFileSync(join(import.meta.dirname, '../../../docs/reference/access.md'), 'utf8')
  const answers = await Promise.all(['/', '/ui/', SELF, '/api/dev/list', '/other'].map((path) => ask(path)))
  for (const [name, value] of Object.entries(SECURITY_HEADERS)) {
    expect(manual).toContain(`add_header ${name} "${value}" always;`)
    for (const { headers } of answers) expect(headers[name.toLowerCase()]).toBe(value)
  }
})

it("proxies a request unchanged, with the environment's certificates and namespace", async () => {
  const kept = { 'x-vault-token': 'own', 'content-type': 'application/json' }
  const sent = { method: 'POST', body: '{"n": 1.0, "é": 9007199254740993}' }
  const url = '/v1/auth/people/users/ana/password?a=b%20c'
  const { headers } = await ask(`/env/prod${url}`, {
    ...sent,
    headers: { ...kept, 'x-vault-namespace': 'other', origin: served.address },
  })
  expect(seen).toMatchObject([{ vault: 'prod', url, ...sent, headers: { ...kept, 'x-vault-namespace': 'data' } }])
  expect([headers['content-type'], headers['set-cookie'], headers['access-control-allow-origin']]).toEqual([
    'application/json',
    undefined,
    undefined,
  ])
})

it('adds no token, and drops cookies and other credentials', async () => {
  await ask(SELF, { headers: { cookie: 'a=b', authorization: 'Bearer x', 'x-forwarded-for': '127.0.0.2' } })
  expect(Object.keys(seen[0]?.headers ?? {}).sort()).toEqual(['connection', 'host', 'x-vault-request'])
})

it.each([MOUNTS, '/v1/auth/people/login/ana', '/v1/auth/oidc/oidc/auth_url', '/v1/auth/approle/role/login/secret-id'])(
  "drops the user's token from %s, which is or looks like a sign-in",
  async (path) => {
    await ask(path, { headers: { 'x-vault-token': 'own' } })
    expect(seen.map(({ url, headers }) => [url, headers['x-vault-token']])).toEqual([[path, undefined]])
  },
)

it.each([
  'secret/data/airflow/variables/a',
  'secret/data/auth/people/login',
  'sys/health',
  'sys/policies/acl/default',
  'sys/internal/ui/mounts/secret',
  'auth/token/create',
  'auth/token/lookup-self/more',
  'auth/people/users/ana',
  'auth/people/users/ana/policies',
  'auth/approle/role/airflow/secret-id',
])('does not forward %s', async (path) => {
  for (const prefix of ['', '/env/dev'])
    for (const method of ['GET', 'POST', 'PUT'])
      expect((await ask(`${prefix}/v1/${path}`, { method, headers: { 'x-vault-token': 'own' } })).status).toBe(404)
  expect(seen).toEqual([])
})

it.each<[number, string, Parameters<typeof ask>[1]?]>([
  [403, '/ui/hub.json', { headers: { host: 'other.example.com' } }],
  [403, SELF, { headers: { host: 'other.example.com' } }],
  [403, SELF, { method: 'POST', headers: { origin: 'https://other.example.com' } }],
  [403, SELF, { method: 'POST', headers: { origin: 'null' } }],
  [403, SELF, { headers: { 'sec-fetch-site': 'same-site' } }],
  [403, '/env/prod/v1/auth/cert/login', { method: 'POST' }],
  [404, '/env/prod/v1/child/auth/machines%2Flogi%6e/?a', { method: 'PUT' }],
  [403, '/env/prod/v1/auth/machines/login/logi%6e?a', { method: 'PUT' }],
  [400, '/env/prod/v1/auth/cert/login#'],
  [400, '/v1/../metrics'],
  [400, '/v1/%2e%2E%2fmetrics'],
  [400, '/v1/..\\metrics'],
  [400, '/v1//x'],
  [400, '/v1/%zz'],
  [400, '/v1/a%0d%0ab'],
  [400, '/ui/../tls.key'],
  [400, '/ui/..%2ftls.key'],
  [400, SELF, { method: 'POST', body: Buffer.of(0xff) }],
  [404, `/env/constructor${SELF}`],
  [404, '/env/prod/metrics'],
  [405, SELF, { method: 'OPTIONS' }],
  [405, SELF, { method: 'DELETE' }],
  [405, '/ui/', { method: 'POST' }],
  [413, SELF, { method: 'POST', body: Buffer.alloc(256 * 1024 + 1) }],
  [502, `/env/untrusted${SELF}`],
])('responds with %i to %s without contacting Vault (%#)', async (status, path, options) => {
  const answer = await ask(path, options)
  expect([answer.status, JSON.parse(answer.body), seen]).toEqual([status, { errors: [expect.any(String)] }, []])
})

it('does not pass on a response that is too large', async () => {
  expect(await ask('/v1/auth/huge/login')).toMatchObject({ status: 502, body: expect.stringContaining('larger than') })
})

it('connects only to the addresses in plenum.yaml', async () => {
  expect([(await ask('/v1/auth/moved/login')).status, (await ask(undeclared + SELF)).status]).toEqual([502, 400])
  expect(seen.map(({ vault }) => vault)).toEqual(['dev'])
})

it('applies VAULT_ADDR only to the selected environment', async () => {
  vi.stubEnv('VAULT_ADDR', undeclared)
  onTestFinished(() => void vi.stubEnv('VAULT_ADDR', undefined))
  const { port } = await serve()
  for (const prefix of ['', '/env/dev', '/env/prod', '/env/local']) await ask(prefix + SELF, { port })
  expect(seen.map(({ vault }) => vault)).toEqual(['undeclared', 'undeclared', 'prod'])
})

it('reports a Vault that disconnects or times out, retries no write, and finds the working node', async () => {
  expect(await ask(`/env/broken${SELF}`, { method: 'POST', body: '{}' })).toMatchObject({
    status: 502,
    body: expect.stringContaining('may have succeeded'),
  })
  expect(seen).toHaveLength(1)
  expect((await ask(`/env/cluster${SELF}`)).body).toBe('active')
  expect((await ask('/v1/auth/silent/login', { port: (await serve({ timeoutMs: 100 })).port })).status).toBe(504)
})

it('serves a shared deployment over TLS, only under its configured URL', async () => {
  const { port } = await serve({ tlsCert: tls.certificateFile, tlsKey: tls.keyFile, url: 'https://plenum.example.com' })
  const how = { port, ca: tls.certificate, servername: 'localhost' }
  const headers = { host: 'plenum.example.com', origin: 'https://plenum.example.com' }
  expect(await ask(SELF, { ...how, headers })).toMatchObject({
    body: 'dev',
    headers: { 'strict-transport-security': 'max-age=31536000' },
  })
  expect((await ask(SELF, how)).status).toBe(403)
})

it('refuses to start with plain HTTP on a non-loopback address, or with an invalid setup', async () => {
  const url = 'https://plenum.example.com'
  for (const options of [{ host: '0.0.0.0', url }, { host: '::' }, { host: '' }, { url: 'http://plenum.example.com' }])
    expect(() => uiAddressOf(options)).toThrow('would cross the network in plaintext')
  for (const [code, options] of [
    ['call-wrong', { tlsCert: tls.certificateFile, url }],
    ['call-wrong', { allowPlainHttp: true }],
    ['ui-needs-tls', { allowPlainHttp: true, url: 'http://plenum.example.com' }],
    ['call-wrong', { url: `${url}/below` }],
    ['listen-tls', { tlsCert: tls.keyFile, tlsKey: tls.keyFile, url }],
    ['listen-port-taken', { port: served.port }],
    ['ui-not-built', { folder: work }],
  ] as const)
    await expect(serve(options)).rejects.toMatchObject({ code })
})

it('follows an embedded server as it starts and stops, and opens its store only for local use', async () => {
  const down = { status: 502, body: expect.stringContaining('plenum up -e local') }
  expect(await ask(`/env/local${MOUNTS}`)).toMatchObject(down)
  const started = await bringUpHere(open('local'), 0, agreeing())
  expect((await ask(`/env/local${MOUNTS}`)).status).toBe(200)
  await started.close()
  expect((await ask(`/env/local${MOUNTS}`)).status).toBe(200)
  const { port } = await serve({ url: 'https://plenum.example.com' })
  expect(await ask(`/env/local${MOUNTS}`, { port, headers: { host: 'plenum.example.com' } })).toMatchObject(down)
})

it.each(['browser', 'no-browser'])(
  'signs the operator in and prints no token when run as a command with %s',
  async (browser) => {
    const started = await bringUpHere(open('local'), 0, agreeing())
    onTestFinished(() => started.close())
    const opened = join(work, 'browser.opened')
    writeFileSync(join(work, 'browser'), '#!/bin/sh\necho "$@" > "$0.opened"\n', { mode: 0o700 })
    const env = { ...process.env, VAULT_TOKEN: '', BROWSER: join(work, browser) }
    const { child, stdout, stderr } = startPlenum(['ui', '-e', 'local', '--port', '0'], { cwd: work, env })
    onTestFinished(() => void child.kill())
    const said = () => stdout() + stderr()
    const file = await vi.waitFor(() => {
      expect(said()).toContain('Ctrl-C')
      return new URL(/file:\S+/.exec(browser === 'browser' ? readFileSync(opened, 'utf8') : said())?.[0] ?? '')
    }, 50_000)
    const [, port, wrap = ''] = /:(\d+)\/ui\/sign-in#wrap=([^"]+)/.exec(readFileSync(file, 'utf8')) ?? []
    const unwrapped = await ask('/v1/sys/wrapping/unwrap', { port, method: 'POST', headers: { 'x-vault-token': wrap } })
    const { token } = JSON.parse(unwrapped.body).data
    const as = { port, headers: { 'x-vault-token': token } }
    expect((await ask('/v1/auth/token/lookup-self', as)).body).toContain('plenum-demo-operator')
    await ask('/v1/auth/token/revoke-self', { ...as, method: 'POST' })
    expect((await ask('/v1/auth/token/lookup-self', as)).status).toBe(403)
    child.kill('SIGINT')
    expect(await once(child, 'close')).toEqual([0, null])
    expect([existsSync(file), said().includes(wrap), said().includes(token)]).toEqual([false, false, false])
  },
)
