/**
 * The server that a suite runs against. By default this is the embedded server. To use any Vault or OpenBao, set
 * PLENUM_TEST_VAULT_ADDR and PLENUM_TEST_VAULT_TOKEN (a root token). Each suite creates its own mounts, policies and
 * roles under unique names, and removes them afterwards.
 */
import { randomBytes } from 'node:crypto'
import { startTestServer } from '../../src/api/testing.ts'
import { sensitive, staticToken, VaultClient } from '../../src/vault/index.ts'

export interface Target {
  readonly address: string
  readonly token: string
  readonly client: VaultClient
  /** False for an external Vault or OpenBao. */
  readonly embedded: boolean
  readonly server: 'embedded' | 'vault' | 'openbao'
  /** HashiCorp Vault before 1.21, which lacks some features and fixes. */
  readonly isOlderVault: boolean
  /** Returns a unique name, such as `what-3f9a01cd`. */
  readonly unique: (what: string) => string
  /** Sends a plain HTTP request, to check details that the typed client hides. */
  request(method: string, path: string, options?: RawOptions): Promise<RawAnswer>
  close(): Promise<void>
}

export interface RawOptions {
  readonly token?: string
  readonly body?: unknown
  readonly headers?: Readonly<Record<string, string>>
}

export interface RawAnswer {
  readonly status: number
  readonly headers: Headers
  readonly text: string
  /** The parsed body; `undefined` when there is none. */
  // biome-ignore lint/suspicious/noExplicitAny: a test looks into answers of every shape
  readonly json: Record<string, never> & { readonly [key: string]: unknown }
}

/** Whether this run is against the embedded server. */
export function isEmbeddedRun(): boolean {
  return process.env['PLENUM_TEST_VAULT_ADDR'] === undefined
}

/**
 * Registers tests only when running against the embedded server. Use it for behaviour that only that server has, and
 * for tests whose result does not depend on the server.
 */
export function embeddedOnly(register: () => void): void {
  if (isEmbeddedRun()) register()
}

/**
 * Opens the server under test. `auditFolder` is where the embedded server may write audit files. Other servers do not
 * need it, because tests pass them absolute paths.
 */
export async function openTarget({ auditFolder }: { readonly auditFolder?: string } = {}): Promise<Target> {
  const { PLENUM_TEST_VAULT_ADDR: address, PLENUM_TEST_VAULT_TOKEN: token } = process.env
  if (address !== undefined && token !== undefined) {
    const client = new VaultClient({ address, tokens: staticToken(sensitive(token)) })
    // Only HashiCorp Vault has an `enterprise` field in its health response.
    const health = (await (await fetch(`${address}/v1/sys/health`)).json()) as { version: string }
    const server = 'enterprise' in health ? 'vault' : 'openbao'
    const isOlderVault = server === 'vault' && health.version.localeCompare('1.21', 'en', { numeric: true }) < 0
    return target({ address, token, client, server, isOlderVault, close: () => client.close() })
  }
  const server = await startTestServer({
    mount: null,
    audit: false,
    ...(auditFolder === undefined ? {} : { auditFolder }),
  })
  return target({
    address: server.address,
    token: server.rootToken.reveal(),
    client: server.client,
    server: 'embedded',
    isOlderVault: false,
    close: () => server.close(),
  })
}

function target(parts: Omit<Target, 'embedded' | 'unique' | 'request'>): Target {
  const run = randomBytes(4).toString('hex')
  return {
    ...parts,
    embedded: parts.server === 'embedded',
    unique: (what) => `${what}-${run}`,
    async request(method, path, { token = parts.token, body, headers = {} } = {}) {
      const answer = await fetch(`${parts.address}/v1/${path}`, {
        method,
        headers: {
          ...(token === '' ? {} : { 'X-Vault-Token': token }),
          ...(body === undefined ? {} : { 'Content-Type': 'application/json' }),
          ...headers,
        },
        ...(body === undefined ? {} : { body: typeof body === 'string' ? body : JSON.stringify(body) }),
        redirect: 'manual',
      })
      const text = await answer.text()
      const isJson = text !== '' && answer.headers.get('content-type') === 'application/json'
      return { status: answer.status, headers: answer.headers, text, json: isJson ? JSON.parse(text) : undefined }
    },
  }
}

/** Returns the value at a path of keys in a response body. Throws if an intermediate key is missing. */
export function field(answer: RawAnswer, ...path: string[]): unknown {
  return path.reduce<unknown>((value, key) => (value as Record<string, unknown>)[key], answer.json)
}
