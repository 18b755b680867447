/**
 * `sys/`: health, mounts, auth methods, policies, capabilities.
 *
 * Paths of mounts are given without the slash at the end or with it; the tables that come back have it, as Vault
 * writes them.
 *
 * Left out: tuning, remounting, disabling. Audit devices and quotas are in `safeguards.ts`.
 */
import type { Json } from '../base/sensitive/index.ts'
import { ask, askForKeys } from './ask.ts'
import type { Field } from './decode.ts'
import { VaultError, type VaultErrorCode } from './errors.ts'
import { encodeFolder, encodeName } from './path.ts'
import type { VaultRequester } from './requester.ts'

export interface VaultHealth {
  readonly initialized: boolean
  readonly sealed: boolean
  readonly standby: boolean
  readonly version: string
}

export interface MountInfo {
  readonly type: string
  /** The version of a KV engine; undefined for every other engine. */
  readonly version: '1' | '2' | undefined
  readonly description: string
}

export interface AuthMountInfo {
  /** By the tuning of this mount. The server's configuration may turn it off too. */
  readonly isLockoutDisabled?: true
  readonly type: string
  readonly accessor: string
  readonly description: string
}

export interface EnableOptions {
  readonly type: string
  readonly description?: string | undefined
  /** `2160h`, or seconds. Longer times that its roles ask for are cut to this. */
  readonly maxLeaseTtl?: string | number | undefined
  /** Whether pages for signing in may see the auth method without a token. Default false. */
  readonly isListed?: boolean | undefined
}

export interface EnableEngineOptions extends EnableOptions {
  /** For example `{ version: '2' }` for KV. */
  readonly options?: Readonly<Record<string, string>> | undefined
}

/**
 * Needs no token. For a sealed, standby or uninitialised server this returns an answer, not an error, and does not
 * retry.
 */
export async function health(client: VaultRequester, signal?: AbortSignal): Promise<VaultHealth> {
  const body = await askHealth(client, signal)
  return {
    initialized: body.at('initialized').boolean(),
    sealed: body.at('sealed').boolean(),
    standby: body.at('standby').boolean(),
    version: body.at('version').string(),
  }
}

/**
 * Whether the server is HashiCorp Vault's community edition, which accepts any namespace and serves the root namespace.
 * Needs no token. False if a gateway hides `sys/health`.
 */
export async function ignoresNamespaces(client: VaultRequester, signal?: AbortSignal): Promise<boolean> {
  try {
    return (await askHealth(client, signal)).at('enterprise').optional()?.boolean() === false
  } catch (error) {
    if (error instanceof VaultError && (UNTOLD.has(error.code) || error.code === 'vault-malformed-answer')) return false
    throw error
  }
}

export async function askHealth(client: VaultRequester, signal: AbortSignal | undefined): Promise<Field> {
  const codes = [
    'standbycode',
    'sealedcode',
    'uninitcode',
    'drsecondarycode',
    'performancestandbycode',
    'haunhealthycode',
    'removedcode',
  ]
  const query = Object.fromEntries(codes.map((code) => [code, '299']))
  return (await ask(client, 'GET', 'sys/health', { query, signal })).body
}

/** The server's own clock in Unix ms, exact to a second. */
export async function serverTime(client: VaultRequester, signal?: AbortSignal): Promise<number> {
  const { body } = await ask(client, 'GET', 'sys/health', {
    query: { standbyok: 'true', perfstandbyok: 'true' },
    signal,
  })
  return body.at('server_time_utc').count() * 1000
}

/**
 * Errors that mean that the server does not list its nodes: it has none, or this token or namespace may not see them.
 */
const UNTOLD: ReadonlySet<VaultErrorCode> = new Set([
  'vault-denied',
  'vault-not-found',
  'vault-unsupported',
  'vault-bad-request',
])

/** Returns the address that each node of a cluster announces. Empty when the server does not list its nodes. */
export async function nodeAddresses(client: VaultRequester, signal?: AbortSignal): Promise<string[]> {
  try {
    const { status, body } = await ask(client, 'GET', 'sys/ha-status', { signal })
    if (status === 404) return []
    const nodes = body.at('data').at('nodes').items()
    return nodes.map((node) => node.at('api_address').string().replace(/\/+$/, ''))
  } catch (error) {
    if (error instanceof VaultError && UNTOLD.has(error.code)) return []
    throw error
  }
}

/** Secret engines by path, for example `secret/`. */
export async function readMounts(client: VaultRequester, signal?: AbortSignal): Promise<Map<string, MountInfo>> {
  const { body } = await ask(client, 'GET', 'sys/mounts', { signal })
  return decodeTable(body.at('data'), decodeMount)
}

export interface Engine {
  readonly path: string
  readonly type: string
}

/** Secret engines by the UUID under which their data is stored. */
export async function readEngines(client: VaultRequester, signal?: AbortSignal): Promise<Map<string, Engine>> {
  const { body } = await ask(client, 'GET', 'sys/mounts', { signal })
  const mounts = decodeTable(body.at('data'), (mount) => mount)
  return new Map(
    [...mounts].map(([path, mount]) => [mount.at('uuid').string(), { path, type: mount.at('type').string() }]),
  )
}

/**
 * Reads one secrets engine, or one auth method if the path begins with `auth/`. This also works for a token that may
 * not list all mounts: it may see a mount when it may do anything below it. Undefined when the path belongs to another
 * mount.
 */
export async function readMount(
  client: VaultRequester,
  path: string,
  signal?: AbortSignal,
): Promise<MountInfo | undefined> {
  const { status, body } = await ask(client, 'GET', `sys/internal/ui/mounts/${encodeFolder(path)}`, { signal })
  if (status === 404) return undefined
  const mount = body.at('data')
  // Vault names an auth method without `auth/`, and Plenum's own server with it.
  const names = [`${path}/`, `${path.replace(/^auth\//, '')}/`]
  return names.includes(mount.at('path').string()) ? decodeMount(mount) : undefined
}

/** Fails with 'vault-bad-request' when the path is taken. */
export async function enableSecretsEngine(
  client: VaultRequester,
  path: string,
  options: EnableEngineOptions,
  signal?: AbortSignal,
): Promise<void> {
  const body = { type: options.type, description: options.description ?? '', options: options.options ?? {} }
  await ask(client, 'POST', `sys/mounts/${encodeFolder(path)}`, { body, signal, retry: 'checked' })
}

/** Auth methods by path, for example `approle/`. */
export async function readAuthMounts(
  client: VaultRequester,
  signal?: AbortSignal,
): Promise<Map<string, AuthMountInfo>> {
  const { body } = await ask(client, 'GET', 'sys/auth', { signal })
  return decodeTable(body.at('data'), (mount) => ({
    type: mount.at('type').string(),
    accessor: mount.at('accessor').string(),
    description: description(mount),
    ...(mount.at('config').optional()?.at('user_lockout_config').optional()?.record()['user_lockout_disable'] === true
      ? { isLockoutDisabled: true }
      : {}),
  }))
}

/** Fails with 'vault-bad-request' when the path is taken. */
export async function enableAuth(
  client: VaultRequester,
  path: string,
  options: EnableOptions,
  signal?: AbortSignal,
): Promise<void> {
  const { type, description = '', maxLeaseTtl, isListed = false } = options
  const config = {
    ...(maxLeaseTtl === undefined ? {} : { max_lease_ttl: maxLeaseTtl }),
    ...(isListed ? { listing_visibility: 'unauth' } : {}),
  }
  const body = { type, description, ...(Object.keys(config).length === 0 ? {} : { config }) }
  await ask(client, 'POST', `sys/auth/${encodeFolder(path)}`, { body, signal, retry: 'checked' })
}

/** Names in order, with Vault's own `default` and `root`. */
export async function listPolicies(client: VaultRequester, signal?: AbortSignal): Promise<string[]> {
  return askForKeys(client, 'sys/policies/acl', signal)
}

/** The policy's text; undefined when there is none of that name. */
export async function readPolicy(
  client: VaultRequester,
  name: string,
  signal?: AbortSignal,
): Promise<string | undefined> {
  const reply = await ask(client, 'GET', policyPath(name), { signal })
  return reply.status === 404 ? undefined : reply.body.at('data').at('policy').string()
}

/** Creates or replaces. Vault lower-cases the name. Takes effect for existing tokens at once. */
export async function writePolicy(
  client: VaultRequester,
  name: string,
  text: string,
  signal?: AbortSignal,
): Promise<void> {
  await ask(client, 'PUT', policyPath(name), { body: { policy: text }, signal })
}

/** Nothing happens when there is none of that name. */
export async function deletePolicy(client: VaultRequester, name: string, signal?: AbortSignal): Promise<void> {
  await ask(client, 'DELETE', policyPath(name), { signal })
}

/** Paths in one request: OpenBao refuses JSON of more than 1,000 strings. */
const PATHS_PER_REQUEST = 200

/** What the client's own token may do at each path (API paths, such as `secret/data/a`); `['deny']` for nothing. */
export async function capabilitiesSelf(
  client: VaultRequester,
  paths: readonly string[],
  signal?: AbortSignal,
): Promise<Map<string, string[]>> {
  const capabilities = new Map<string, string[]>()
  for (let start = 0; start < paths.length; start += PATHS_PER_REQUEST) {
    const part = paths.slice(start, start + PATHS_PER_REQUEST)
    const { body } = await ask(client, 'POST', 'sys/capabilities-self', { body: { paths: part }, signal })
    for (const path of part) capabilities.set(path, body.at('data').at(path).strings())
  }
  return capabilities
}

function policyPath(name: string): string {
  return `sys/policies/acl/${encodeName(name)}`
}

function decodeMount(mount: Field): MountInfo {
  const type = mount.at('type').string()
  return { type, version: kvVersion(type, mount.at('options').stringMap()), description: description(mount) }
}

function kvVersion(type: string, options: Readonly<Record<string, Json>>): MountInfo['version'] {
  if (type !== 'kv' && type !== 'generic') return undefined
  return options['version'] === '2' ? '2' : '1'
}

function description(mount: Field): string {
  return mount.at('description').optional()?.string() ?? ''
}

function decodeTable<T>(data: Field, decode: (mount: Field) => T): Map<string, T> {
  return new Map(Object.keys(data.record()).map((path) => [path, decode(data.at(path))]))
}

/** The accessors of all engines and auth methods. Another Vault has others, unless it is a restored copy. */
export async function readMountAccessors(client: VaultRequester, signal?: AbortSignal): Promise<Set<string>> {
  const accessors = new Set<string>()
  for (const path of ['sys/mounts', 'sys/auth']) {
    const mounts = (await ask(client, 'GET', path, { signal })).body.at('data')
    for (const name of Object.keys(mounts.record())) accessors.add(mounts.at(name).at('accessor').string())
  }
  return accessors
}
