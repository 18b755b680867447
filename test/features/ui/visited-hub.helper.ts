/**
 * A hub of three teams, with a local and a hosted web UI server. `dev` is a test server, and `prod` is the server from
 * `target.helper.ts` behind a relay that records every request. Both UI servers have the root tokens in their
 * environment, and must never use them. Every connection points to an HTTP server that this file starts.
 */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import {
  type ClientRequest,
  createServer,
  type IncomingMessage,
  request,
  type Server,
  type ServerResponse,
} from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import { afterAll, beforeAll } from 'vitest'
import { parse, stringify } from 'yaml'
import { applyHub, type OpenHub, openHub, sensitive, silent } from '../../../src/api/index.ts'
import { startTestServer, type TestServer } from '../../../src/api/testing.ts'
import { addEntry } from '../../../src/features/entries/add.ts'
import { setField } from '../../../src/features/entries/set.ts'
import { type ServedUi, serveUi } from '../../../src/features/ui/serve.ts'
import { PERSON_ROLES } from '../../../src/hub/access/people-roles.ts'
import { listAllSecrets } from '../../../src/vault/index.ts'
import { agreeing, smallPage } from '../../support/people.helper.ts'
import { field, openTarget, type Target } from '../../support/target.helper.ts'

/** Every value contains this string. */
export const CANARY = 'k4nary'
export const ROLES: readonly string[] = ['operator', ...PERSON_ROLES, ...PERSON_ROLES.map((role) => `${role}-trading`)]
export const SERVERS = ['local', 'hosted'] as const
export const TEAMS = ['together', 'apart'] as const

export type Where = (typeof SERVERS)[number]
type Environment = 'dev' | 'prod'

export const BROKER = { kind: 'connection', id: 'broker', project: 'trading' } as const
/** Declared and deleted in `prod`, at version 1. */
export const RETIRED = { kind: 'variable', id: 'retired', project: 'trading' } as const

const DELETED = `${CANARY}-deleted`
const HOSTED = 'plenum.example.com'

const projectsAt = (port: number): string => `
trading:
  connections:
    broker: { external: true }
    prices: { conn_type: http, host: 127.0.0.1, port: ${port}, password: { env: PRICES }, share_with: [analytics] }
  variables:
    symbols: AAPL
    ceiling: { external: true, share_with: [analytics] }
    retired: { external: true }
  secrets:
    exchange: { external: true }
analytics:
  connections:
    lake: { conn_type: http, host: 127.0.0.1, port: ${port}, password: { env: LAKE }, share_with: [trading] }
    warehouse: { external: true }
payroll:
  owner: paymaster@example.com
  connections:
    ledger: { conn_type: http, host: 127.0.0.1, port: ${port}, password: { env: LEDGER } }
  variables:
    salaries: { external: true }
  secrets:
    banking: { external: true }
  env_vars:
    WAGES_TOKEN: { env: WAGES }
`

export interface Relayed {
  readonly method: string
  /** Without `/v1/` and the query. */
  readonly path: string
  readonly token: string | undefined
}

export interface Answer {
  readonly status: number
  readonly text: string
  readonly result: ReturnType<typeof JSON.parse>
  readonly errors?: readonly string[]
}

interface Stored {
  readonly marks: Readonly<Record<string, string>>
  /** Null for a deleted version. */
  readonly versions: readonly (object | null)[]
}

export const relay: {
  readonly requests: Relayed[]
  /** Runs before a request is passed on. A status that it returns is the response instead. */
  before: ((request: Relayed) => number | undefined | Promise<number | undefined>) | undefined
} = { requests: [], before: undefined }

export const POLICIES = 'sys/policies/acl/'

export function writesOf(requests: readonly Relayed[]): string[] {
  return [...new Set(requests.flatMap(({ method, path }) => (method === 'GET' || method === 'LIST' ? [] : path)))]
}

let dev: TestServer
let prod: Target
let work: string
let relayPort: number
let apiPort: number
const servers: Server[] = []
const hubs: VisitedHub[] = []

async function listen(server: Server): Promise<number> {
  servers.push(server)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}

async function passOn(asked: IncomingMessage, response: ServerResponse): Promise<void> {
  const { method = '', url = '', headers } = asked
  const one = { method, path: url.replaceAll(/^\/v1\/|\?.*/g, ''), token: headers['x-vault-token']?.toString() }
  relay.requests.push(one)
  const body = await buffer(asked)
  const status = await relay.before?.(one)
  if (status !== undefined) return void response.writeHead(status).end('{"errors":[]}')
  const passed = { method, headers: { ...headers, host: new URL(prod.address).host } }
  const [answer] = (await once(request(prod.address + url, passed).end(body), 'response')) as [IncomingMessage]
  answer.pipe(response.writeHead(answer.statusCode, answer.headers))
}

/** Registers the hooks that start the servers. Call this at the top of a test file. */
export function useVisitedHubs(): void {
  beforeAll(async () => {
    work = mkdtempSync(join(tmpdir(), 'plenum-visited-'))
    dev = await startTestServer({ mount: null, audit: false })
    prod = await openTarget()
    relayPort = await listen(
      createServer((asked, response) => void passOn(asked, response).catch((error) => response.destroy(error))),
    )
    apiPort = await listen(createServer((_, response) => response.end()))
  })
  afterAll(async () => {
    for (const hub of hubs.splice(0)) await hub.close()
    for (const server of servers.splice(0)) server.close().closeAllConnections()
    await Promise.all([dev.close(), prod.close()])
    rmSync(work, { recursive: true })
  })
}

export const connection = (password: string) => ({ conn_type: 'http', host: '127.0.0.1', port: apiPort, password })

/** Returns the change that a form with these fields sends. */
export function saving(entry: object, version: number, values: Readonly<Record<string, string | number>>): object {
  const fields = Object.entries(values).map(([name, value]) => [name, { text: String(value) }])
  return { action: 'save', entry, version, fields: Object.fromEntries(fields) }
}

/** Sends a request as the web UI does. A string is sent as it is. */
export function send(served: ServedUi, path: string, token: string, body: unknown): ClientRequest {
  const headers = { host: new URL(served.address).host, 'x-vault-token': token }
  return request({ host: '127.0.0.1', port: served.port, path, method: 'POST', headers }).end(
    typeof body === 'string' ? body : JSON.stringify(body),
  )
}

export async function answerTo(sent: ClientRequest): Promise<Answer> {
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  const body = await text(response)
  return { status: response.statusCode, text: body, ...JSON.parse(body) }
}

/** The browser of one user. */
export class Browser {
  readonly #served: ServedUi
  readonly #environment: string
  readonly token: string
  /** Every reply so far. */
  readonly replies: { readonly route: string; readonly sent: unknown; readonly answer: Answer }[] = []

  constructor(served: ServedUi, environment: string, token: string) {
    this.#served = served
    this.#environment = environment
    this.token = token
  }

  send(route: string, body: unknown = {}): ClientRequest {
    return send(this.#served, `/api/${this.#environment}/${route}`, this.token, body)
  }

  async ask(route: string, sent: unknown = {}): Promise<Answer> {
    const answer = await answerTo(this.send(route, sent))
    this.replies.push({ route, sent, answer })
    return answer
  }

  /** Asks for the review, and returns the request that confirms it. */
  async review(route: 'change' | 'grant', body: object): Promise<object> {
    const { result } = await this.ask(route, body)
    const digests = (result?.entries ?? [result]).flatMap((one) => one?.digest ?? [])
    return { ...body, confirm: { digests, attempt: randomUUID() } }
  }

  /** Confirms even a refused review, which a browser would not offer. */
  async change(change: object): Promise<Answer> {
    return this.ask('change', await this.review('change', { change }))
  }

  async grant(body: object): Promise<Answer> {
    return this.ask('grant', await this.review('grant', body))
  }
}

export class VisitedHub {
  readonly name: string = prod.unique(`ui${hubs.push(this)}`)
  /** Has the checkout, and the config and data folders. */
  readonly home: string = mkdtempSync(join(work, 'home-'))
  readonly file: string = join(this.home, 'checkout/plenum.yaml')
  readonly target: Target = prod
  readonly teams: string
  readonly served: Partial<Record<Where, ServedUi>> = {}
  /** What the UI servers told their observer. */
  readonly told: unknown[] = []
  readonly #tokens = new Map<string, Record<Environment, string>>()
  readonly #saved = new Map<string, Stored | undefined>()
  readonly #policies = new Map<string, unknown>()
  #yaml = ''

  constructor(teams: string) {
    this.teams = teams
  }

  /** `more` has further variables of `trading`, which `reset` does not restore. With any, `dev` stays empty. */
  async start(more: object = {}): Promise<this> {
    const projects = parse(projectsAt(apiPort))
    Object.assign(projects.trading.variables, more)
    const at = (address: string, env: string) => ({ vault: { address, auth: { token: { env } } } })
    this.#yaml = stringify({
      version: 1,
      hub: this.name,
      airflow: { version: '3.3', provider: '4.8' },
      teams: this.teams,
      vault: { mount: this.name },
      env_files: ['.env'],
      environments: { dev: at(dev.address, 'DEV_TOKEN'), prod: at(`http://127.0.0.1:${relayPort}`, 'PROD_TOKEN') },
      projects,
    })
    mkdirSync(join(this.file, '..'))
    writeFileSync(this.file, this.#yaml)
    const values = ['PRICES', 'LAKE', 'LEDGER', 'WAGES'].map((name, index) => `${name}=${CANARY}-file-${index}\n`)
    writeFileSync(join(this.file, '../.env'), values.join(''))
    this.#tokens.set('root', { dev: dev.rootToken.reveal(), prod: prod.token })
    if (Object.keys(more).length === 0) await this.#fill('dev')
    await this.#fill('prod')
    await this.#request('DELETE', 'data', this.pathOf('variables', 'retired'))
    for (const path of await listAllSecrets(prod.client, this.name, '', { concurrency: 4 }))
      if (!Object.hasOwn(more, basename(path))) this.#saved.set(path, await this.stored(path))
    for (const path of writesOf(relay.requests).filter((one) => one.startsWith(`${POLICIES}plenum-${this.name}-`)))
      this.#policies.set(path, field(await prod.request('GET', path), 'data', 'policy'))
    relay.requests.length = 0
    for (const role of ROLES) await this.signIn(role)
    const observer = { tell: (event: unknown) => void this.told.push(event) }
    const options = { ...agreeing(), observer, port: 0, folder: smallPage(work) }
    this.served.local = await serveUi(this.open(), options)
    this.served.hosted = await serveUi(this.open(), { ...options, url: `https://${HOSTED}` })
    return this
  }

  async #fill(environment: Environment): Promise<void> {
    const open = this.open('root', environment)
    const value = (name: string): string => `${CANARY}-${environment}-${name}`
    const apply = async () => assert.deepEqual((await applyHub(open, agreeing())).applied?.notDone ?? [], [])
    await apply()
    for (const [kind, id, entered] of [
      ['connection', 'broker', JSON.stringify(connection(value('first')))],
      ['connection', 'warehouse', JSON.stringify(connection(value('a')))],
      ['variable', 'ceiling', value('b')],
      ['variable', 'retired', DELETED],
      ['variable', 'salaries', value('d')],
      ['secret', 'trading/exchange', JSON.stringify({ key: value('e') })],
      ['secret', 'payroll/banking', JSON.stringify({ key: value('f') })],
    ] as const)
      await addEntry(open, { kind, id, value: sensitive(entered) }, agreeing())
    await setField(open, 'broker', { ...agreeing(), field: 'password', value: sensitive(value('second')) })
    this.#yaml = readFileSync(this.file, 'utf8')
    await apply()
  }

  /** Gives the role new tokens, about which no server remembers anything. */
  async signIn(role: string): Promise<void> {
    const body = { policies: [`plenum-${this.name}-${role}`] }
    const created = await fetch(`${dev.address}/v1/auth/token/create`, {
      method: 'POST',
      headers: { 'x-vault-token': dev.rootToken.reveal() },
      body: JSON.stringify(body),
    })
    this.#tokens.set(role, {
      dev: JSON.parse(await created.text()).auth.client_token,
      prod: String(field(await prod.request('POST', 'auth/token/create', { body }), 'auth', 'client_token')),
    })
  }

  tokenOf(role: string, environment: Environment = 'prod'): string {
    return this.#tokens.get(role)?.[environment] ?? assert.fail(`unknown role ${role}`)
  }

  get tokens(): string[] {
    return [...this.#tokens.values()].flatMap(Object.values)
  }

  /** Opens the hub as a command does that runs with the role's tokens. */
  open(role: string = 'root', environment: Environment = 'prod'): OpenHub {
    const tokens = { DEV_TOKEN: this.tokenOf(role, 'dev'), PROD_TOKEN: this.tokenOf(role) }
    const processEnv = { HOME: this.home, PATH: process.env['PATH'], ...tokens }
    return openHub({ hub: this.file, environment, processEnv }, silent, 'unchecked')
  }

  browser(where: Where, role: string): Browser {
    return new Browser(this.served[where], 'prod', this.tokenOf(role))
  }

  pathOf(folder: 'connections' | 'variables', id: string, team: string = 'trading'): string {
    return `airflow/${folder}/${this.teams === 'apart' ? `${team}/` : ''}${id}`
  }

  #request(method: string, api: string, path: string, body?: object) {
    return prod.request(method, `${this.name}/${api}/${path}`, { body })
  }

  /** Writes past Plenum, until the next `reset`. */
  async write(path: string, data: object): Promise<void> {
    relay.requests.push({ method: 'POST', path: `${this.name}/data/${path}`, token: undefined })
    assert.equal((await this.#request('POST', 'data', path, { data })).status, 200)
  }

  async stored(path: string): Promise<Stored | undefined> {
    const { status, json } = await this.#request('GET', 'metadata', path)
    if (status === 404) return undefined
    const read = async (version: string) => (await this.#request('GET', 'data', `${path}?version=${version}`)).json
    const versions = await Promise.all(Object.keys(json.data.versions).map(read))
    return { marks: json.data.custom_metadata ?? {}, versions: versions.map((one) => one.data.data) }
  }

  /** Returns the KV paths that were written to since the last `reset`. */
  written(): string[] {
    const kv = new RegExp(`^${this.name}/(?:data|metadata|delete|undelete|destroy)/(.+)`)
    return [...new Set(writesOf(relay.requests).flatMap((path) => kv.exec(path)?.[1] ?? []))].sort()
  }

  /** Returns what `start` left at the path, and what `reset` brings back. */
  remembered(path: string): Stored | undefined {
    return this.#saved.get(path)
  }

  async reset(): Promise<void> {
    writeFileSync(this.file, this.#yaml)
    const restore = async (path: string): Promise<void> => {
      await this.#request('DELETE', 'metadata', path)
      const { marks, versions = [] } = this.#saved.get(path) ?? {}
      for (const [cas, data] of versions.entries()) {
        await this.#request('POST', 'data', path, { data: data ?? { value: DELETED }, options: { cas } })
        if (data === null) await this.#request('DELETE', 'data', path)
      }
      if (marks !== undefined) await this.#request('POST', 'metadata', path, { custom_metadata: marks })
    }
    await Promise.all(this.written().map(restore))
    for (const path of writesOf(relay.requests).filter((one) => this.#policies.has(one)))
      await prod.request('PUT', path, { body: { policy: this.#policies.get(path) } })
    relay.requests.length = 0
  }

  async close(): Promise<void> {
    for (const served of Object.values(this.served)) await served.close()
  }
}
