/**
 * Shared setup for the tests that search for secrets leaked by an import: one folder for the home, temporary
 * files and hubs, a Vault with planted values, and the built CLI. All command output is recorded, and `leaks()`
 * searches everything at the end.
 */
import { type ChildProcess, execFileSync } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, beforeAll, expect } from 'vitest'
import { startTestServer, type TestServer } from '../../src/api/testing.ts'
import { enableSecretsEngine } from '../../src/vault/index.ts'
import { FERNET_KEY, hard, MARK, plain, plantSources } from './before-plenum-canaries.helper.ts'
import { filesBelow, type Search, searchFolder, searchFor } from './canary.helper.ts'
import { useDocker } from './docker/docker.helper.ts'
import { useFolder } from './folder.helper.ts'
import { runPlenum, startPlenum } from './plenum.helper.ts'

export const work: string = mkdtempSync(join(tmpdir(), 'plenum-import-canary-'))
export function place(name: string): string {
  const folder = join(work, name)
  mkdirSync(folder, { recursive: true })
  return folder
}
const home = join(work, 'home')
const temporary = join(work, 'tmp')
const kept = join(work, 'kept')
const children = join(work, 'children')
const bin = join(work, 'bin')

/** Files that the user wrote. No other file may contain planted values in plaintext. */
export const sources: Set<string> = new Set()
export function source(path: string, content: string): string {
  writeFileSync(path, content, { mode: 0o600 })
  sources.add(path)
  return path
}

/** Creates a hub folder that contains every import source. */
export function plantedHub(name: string): string {
  const hub = place(name)
  for (const path of plantSources(hub)) sources.add(path)
  return hub
}

/** All command output and any other text to search, keyed by where it came from. */
export const said: Map<string, string> = new Map()
/** Cleanup functions, called in reverse order after the tests. */
export const closing: (() => unknown)[] = []

/** The strings to search for. Fernet tokens are included, because anyone with the key can decrypt them. */
const PLANTED = [MARK, FERNET_KEY, 'gAAAAAB']
let secrets = [...PLANTED]
let searching: Search = searchFor(secrets)
export const search: Search = (where, what) => searching(where, what)

/** Starts a Vault for one hub, and adds its root token to the values to search for. */
export async function newVault(): Promise<TestServer> {
  const server = await startTestServer()
  closing.push(server.close)
  secrets.push(server.rootToken.reveal())
  searching = searchFor(secrets)
  return server
}

let planted: TestServer | undefined
/** Returns the Vault that has planted values in its `old` mount. */
export function oldVault(): TestServer {
  if (planted === undefined) throw new Error('usePlantedPlace has not run')
  return planted
}

/** Starts `oldVault` before the tests and removes everything after them. Call it at the top of a test file. */
export function usePlantedPlace(): void {
  useDocker()
  useFolder(work)
  for (const folder of [home, temporary, kept, children, bin]) mkdirSync(folder)
  beforeAll(async () => {
    plantPrograms()
    planted = await newVault()
    source(TOKEN_FILE, planted.rootToken.reveal())
    await plantVersions(planted)
  })
  afterAll(async () => {
    for (const close of closing.splice(0).reverse()) await close()
    for (const known of [sources, said, given]) known.clear()
    secrets = [...PLANTED]
  })
}

/** Puts a `python3` wrapper on the PATH that records its environment and arguments, then runs the real Python. */
function plantPrograms(): void {
  const python = execFileSync('python3', ['-c', 'import sys; print(sys.executable)'], { encoding: 'utf8' }).trim()
  const path = join(bin, 'python3')
  const notes = '"$PLENUM_PROBE_CHILDREN/python'
  writeFileSync(
    path,
    `#!/bin/sh\ncat /proc/$$/environ > ${notes}.$$"\nprintf '%s\\0' "$@" > ${notes}-words.$$"\nexec '${python}' "$@"\n`,
  )
  chmodSync(path, 0o755)
}

/** The file with the root token of `oldVault()`. */
export const TOKEN_FILE: string = join(work, 'token')

/** The entries in `oldVault()`, keyed by path. */
const OBJECTS: Readonly<Record<string, Record<string, unknown>>> = {
  'airflow/connections/vault_uri': { conn_uri: `http://user:${encodeURIComponent(hard('VaultUri'))}@h.example.com/` },
  'airflow/connections/vault_conn': { conn_type: 'http', password: hard('VaultConn'), extra: { t: plain('VaultX') } },
  'airflow/connections/vault_bad': { conn_type: 'http', port: plain('VaultPort'), other: plain('VaultOther') },
  'airflow/variables/vault_var': { value: hard('VaultVar') },
  'airflow/variables/vault_no': { valeu: plain('VaultNo') },
  'airflow/projects/trading/vault_keys': { main: hard('VaultProject'), deep: { list: [plain('VaultDeep')] } },
}

/** Writes two versions of each entry to the KV version 2 mount `old`. */
async function plantVersions({ client }: TestServer): Promise<void> {
  await enableSecretsEngine(client, 'old', { type: 'kv', options: { version: '2' } })
  for (const [path, data] of Object.entries(OBJECTS)) {
    for (const version of [{ ...data, older: plain('VaultOlder') }, data])
      await client.request('POST', `old/data/${path}`, { body: { data: version as never } })
  }
}

/** Serves the same entries from a KV version 1 mount `old` at another address. Returns that address. */
export async function startVersionOne(): Promise<string> {
  const paths = Object.keys(OBJECTS)
  return startFront(oldVault(), ({ url = '' }, _, response) => {
    const asked = new URL(url, 'http://x')
    const path = asked.pathname.replace(/^\/v1\/old\/?/, '').replace(/\/$/, '')
    const prefix = path === '' ? '' : `${path}/`
    const below = paths.filter((one) => one.startsWith(prefix)).map((one) => one.slice(prefix.length))
    const keys = [...new Set(below.map((one) => one.replace(/\/.*/, '/')))]
    const data = asked.searchParams.has('list') ? (keys.length === 0 ? undefined : { keys }) : OBJECTS[path]
    response.writeHead(data === undefined ? 404 : 200, { 'content-type': 'application/json' })
    response.end(JSON.stringify(data === undefined ? { errors: [] } : { data }))
    return true
  })
}

export interface Ran {
  readonly status: number | null
  readonly signal: NodeJS.Signals | null
  readonly out: string
  readonly errors: string
}

export interface Call {
  readonly hub: string
  readonly env?: Readonly<Record<string, string>>
  /** Runs the command in a new process. Implied by `watch` and `started`. */
  readonly isOwnProcess?: boolean | undefined
  /** Called each time the process prints something, with the process and all its output so far. */
  readonly watch?: (child: ChildProcess, all: string) => void
  readonly started?: (child: ChildProcess) => void
}

const probe = pathToFileURL(join(import.meta.dirname, 'process-probe.mjs')).href
let calls = 0

function environment(hub: string, more: Readonly<Record<string, string>> = {}): Record<string, string> {
  return {
    PATH: `${bin}:${process.env['PATH'] ?? ''}`,
    HOME: home,
    XDG_CONFIG_HOME: join(home, '.config'),
    XDG_CACHE_HOME: join(home, '.cache'),
    XDG_STATE_HOME: join(home, '.state'),
    XDG_DATA_HOME: join(home, '.local'),
    TMPDIR: temporary,
    PWD: hub,
    NODE_OPTIONS: `--unhandled-rejections=strict --import=${probe}`,
    PLENUM_PROBE_KEPT: kept,
    PLENUM_PROBE_CHILDREN: children,
    ...more,
  }
}

/**
 * Runs `plenum`. Planted values in `args` are the user's own input, so they are omitted from the command's label in
 * `said`.
 */
export async function plenum(call: Call, ...args: readonly string[]): Promise<Ran> {
  const { hub, env, watch, started, isOwnProcess = watch !== undefined || started !== undefined } = call
  const options = { cwd: hub, env: environment(hub, env) }
  const words = args.map((word) => (search('', word).length > 0 ? '…' : word)).join(' ')
  const name = `${(calls += 1)}: ${basename(hub)}$ plenum ${words}`
  if (!isOwnProcess) {
    const { status, stdout, stderr } = await runPlenum(args, options)
    said.set(name, `${stdout}\n${stderr}`)
    return { status, signal: null, out: stdout, errors: stderr }
  }
  const { child, stdout, stderr, ended } = startPlenum(args, options)
  closing.push(() => child.kill('SIGKILL'))
  started?.(child)
  const tell = (): void => {
    said.set(name, `${stdout()}\n${stderr()}`)
    watch?.(child, stdout() + stderr())
  }
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', tell)
  const { status } = await ended
  return { status, signal: child.signalCode, out: stdout(), errors: stderr() }
}

/** Expects that the command exited normally, printed no planted value and hit no internal error. */
export function expectDone(ran: Ran, statuses: readonly number[] = [0, 1]): void {
  const all = `${ran.errors}${ran.out}`
  expect(search('output', all), search('', all).length > 0 ? all.replaceAll(MARK, '<MARK>') : '').toEqual([])
  expect(all).not.toMatch(/internal error/)
  expect(statuses, all).toContain(ran.status)
}

/**
 * Records the command line and environment of a process, which other processes of the same user can read. Variables
 * that the test passed on purpose are omitted.
 */
export function noteProcess({ pid }: ChildProcess): void {
  const environ = readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0')
  said.set(`environment of ${pid}`, environ.filter((line) => !isGiven(line)).join('\n'))
  said.set(`command line of ${pid}`, readFileSync(`/proc/${pid}/cmdline`, 'utf8'))
}

/** Environment variables that tests passed to commands on purpose. */
const given = new Set<string>()
export function inEnvironment(values: Readonly<Record<string, string>>): Record<string, string> {
  for (const [name, value] of Object.entries(values)) given.add(`${name}=${value}`)
  return { ...values }
}
const isGiven = (line: string): boolean => given.has(line)

/**
 * Each child program recorded its environment and arguments in a file. Removes the variables that the test passed to
 * the command from those files.
 */
function noteChildren(): void {
  for (const path of filesBelow(children)) {
    const lines = readFileSync(path, 'utf8').split('\0')
    writeFileSync(path, lines.filter((line) => !isGiven(line)).join('\n'))
  }
}

/**
 * Intercepts a request on its way to Vault. Returns true if it has responded, in which case the request is not
 * forwarded.
 */
export type Meddle = (request: IncomingMessage, body: string, response: ServerResponse) => boolean

/** Starts a proxy in front of a Vault. Returns its address. */
export async function startFront(vault: TestServer, meddle: Meddle): Promise<string> {
  const server = createServer((request, response) => {
    const chunks: Buffer[] = []
    request.on('data', (chunk: Buffer) => chunks.push(chunk))
    request.on('end', () => {
      const body = Buffer.concat(chunks)
      if (!meddle(request, body.toString(), response)) void handOn(vault, request, body, response)
    })
  })
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve)
  })
  closing.push(() => {
    server.close()
    server.closeAllConnections()
  })
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

async function handOn(
  vault: TestServer,
  request: IncomingMessage,
  body: Buffer,
  response: ServerResponse,
): Promise<void> {
  const { method = 'GET', url = '', headers } = request
  const answer = await fetch(`${vault.address}${url}`, {
    method,
    headers: {
      'x-vault-token': String(headers['x-vault-token']),
      'content-type': headers['content-type'] ?? 'application/json',
    },
    ...(body.length === 0 ? {} : { body }),
  })
  response.writeHead(answer.status, { 'content-type': 'application/json' })
  response.end(await answer.text())
}

/** Returns environment variables that point a command at a Vault. `front` is the address of a proxy in front of it. */
export function inVault({ address, rootToken }: TestServer, front: string = address): Record<string, string> {
  return inEnvironment({ VAULT_ADDR: front, VAULT_TOKEN: rootToken.reveal() })
}

/** Returns whether a request writes an entry, as opposed to one of Plenum's own secrets. */
export function isObjectWritten({ method, url = '' }: IncomingMessage): boolean {
  return (method === 'POST' || method === 'PUT') && /^\/v1\/secret\/data\/(?!plenum\/)/.test(url)
}

export type Answer = (body: string, token: string) => { status: number; text: string; location?: string }

export const errorsOf: (status: number, text: string) => { status: number; text: string } = (
  status: number,
  text: string,
) => ({ status, text: JSON.stringify({ errors: [text] }) })
/** Returns an interceptor that responds to the requests for which `isEchoed` returns true. */
export function echo(answer: Answer, isEchoed: Meddle): Meddle {
  return (request, body, response) => {
    if (!isEchoed(request, body, response)) return false
    const { status, text, location } = answer(body, String(request.headers['x-vault-token']))
    response.writeHead(status, { 'content-type': 'application/json', ...(location === undefined ? {} : { location }) })
    response.end(text)
    return true
  }
}

/**
 * Searches everything that was printed, written, removed or passed to other programs, and returns where planted values
 * were found. Call it last. Unless the commands remove no file, it fails if the probe has copied none.
 */
export function leaks({ removesFiles = true } = {}): string[] {
  noteChildren()
  // Node's diagnostic reports and core dumps can contain any secret, so each one counts as a leak.
  const reports = filesBelow(work).filter((path) => /\/(?:report\.\d+\.[^/]*\.json|core(?:\.\d+)?)$/.test(path))
  if (removesFiles && readdirSync(kept).length === 0) throw new Error('the probe was not at work')
  return [
    ...[...said].flatMap(([who, text]) => search(who, text)),
    ...searchFolder(search, work, sources),
    ...reports.map((path) => `${path}: a crash report`),
  ]
}
