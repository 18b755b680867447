/**
 * The `sys/` endpoints: health, mounts, auth methods, policies and capabilities.
 *
 * Mount paths are accepted with or without a trailing slash. Returned paths have a trailing slash, as in Vault.
 *
 * Not supported: tuning, remounting and disabling. Audit devices and quotas are in `safeguards.ts`.
 */
import type { Json } from '../base/sensitive/index.ts'
import { requestVault, requestKeys } from './typed-request.ts'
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
  /** Set if this mount's tuning disables user lockout. Lockout can also be disabled in the server's configuration. */
  readonly isLockoutDisabled?: true
  readonly type: string
  readonly accessor: string
  readonly description: string
}

export interface EnableOptions {
  readonly type: string
  readonly description?: string | undefined
  /**
   * The maximum TTL, as a duration (`2160h`) or in seconds. Longer TTLs on the mount's roles are capped at this value.
   */
  readonly maxLeaseTtl?: string | number | undefined
  /** Whether unauthenticated clients, such as sign-in pages, can see this auth method. Default false. */
  readonly isListed?: boolean | undefined
}

export interface EnableEngineOptions extends EnableOptions {
  /** For example `{ version: '2' }` for KV. */
  readonly options?: Readonly<Record<string, string>> | undefined
}

/**
 * Returns the server's health. Does not require a token. A sealed, standby or uninitialised server is reported in the
 * result, without throwing or retrying.
 */
export async function health(client: VaultRequester, signal?: AbortSignal): Promise<VaultHealth> {
  const body = await requestHealth(client, signal)
  return {
    initialized: body.at('initialized').boolean(),
    sealed: body.at('sealed').boolean(),
    standby: body.at('standby').boolean(),
    version: body.at('version').string(),
  }
}

/**
 * Checks whether the server ignores the namespace of a request. HashiCorp Vault's community edition does this, and
 * always uses the root namespace. Does not require a token. Returns false if a gateway blocks `sys/health`.
 */
export async function ignoresNamespaces(client: VaultRequester, signal?: AbortSignal): Promise<boolean> {
  try {
    return (await requestHealth(client, signal)).at('enterprise').optional()?.boolean() === false
  } catch (error) {
    if (
      error instanceof VaultError &&
      (ENDPOINT_UNAVAILABLE.has(error.code) || error.code === 'vault-malformed-answer')
    )
      return false
    throw error
  }
}

export async function requestHealth(client: VaultRequester, signal: AbortSignal | undefined): Promise<Field> {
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
  return (await requestVault(client, 'GET', 'sys/health', { query, signal })).body
}

/** Returns the server's current time in Unix ms, with one-second precision. */
export async function serverTime(client: VaultRequester, signal?: AbortSignal): Promise<number> {
  const { body } = await requestVault(client, 'GET', 'sys/health', {
    query: { standbyok: 'true', perfstandbyok: 'true' },
    signal,
  })
  return body.at('server_time_utc').count() * 1000
}

/**
 * Errors that mean an endpoint is unavailable: the server does not have it, or this token or namespace cannot access
 * it.
 */
const ENDPOINT_UNAVAILABLE: ReadonlySet<VaultErrorCode> = new Set([
  'vault-denied',
  'vault-not-found',
  'vault-unsupported',
  'vault-bad-request',
])

/** Returns the advertised address of each cluster node, or an empty list if the server does not list its nodes. */
export async function nodeAddresses(client: VaultRequester, signal?: AbortSignal): Promise<string[]> {
  try {
    const { status, body } = await requestVault(client, 'GET', 'sys/ha-status', { signal })
    if (status === 404) return []
    const nodes = body.at('data').at('nodes').items()
    return nodes.map((node) => node.at('api_address').string().replace(/\/+$/, ''))
  } catch (error) {
    if (error instanceof VaultError && ENDPOINT_UNAVAILABLE.has(error.code)) return []
    throw error
  }
}

/** Returns the secrets engines, keyed by path (such as `secret/`). */
export async function readMounts(client: VaultRequester, signal?: AbortSignal): Promise<Map<string, MountInfo>> {
  const { body } = await requestVault(client, 'GET', 'sys/mounts', { signal })
  return decodeTable(body.at('data'), decodeMount)
}

export interface Engine {
  readonly path: string
  readonly type: string
}

/** Returns the secrets engines, keyed by the UUID under which their data is stored. */
export async function readEngines(client: VaultRequester, signal?: AbortSignal): Promise<Map<string, Engine>> {
  const { body } = await requestVault(client, 'GET', 'sys/mounts', { signal })
  const mounts = decodeTable(body.at('data'), (mount) => mount)
  return new Map(
    [...mounts].map(([path, mount]) => [mount.at('uuid').string(), { path, type: mount.at('type').string() }]),
  )
}

/**
 * Reads the mount at `path`: a secrets engine, or an auth method if `path` starts with `auth/`. Any capability under
 * the mount is enough, so the token does not need permission to list mounts. Returns undefined if `path` is only a
 * subpath of another mount.
 */
export async function readMount(
  client: VaultRequester,
  path: string,
  signal?: AbortSignal,
): Promise<MountInfo | undefined> {
  const { status, body } = await requestVault(client, 'GET', `sys/internal/ui/mounts/${encodeFolder(path)}`, { signal })
  if (status === 404) return undefined
  const mount = body.at('data')
  // Vault returns an auth method's path without the `auth/` prefix, while the embedded server includes it.
  const names = [`${path}/`, `${path.replace(/^auth\//, '')}/`]
  return names.includes(mount.at('path').string()) ? decodeMount(mount) : undefined
}

/** Enables a secrets engine. Throws 'vault-bad-request' if the path is already in use. */
export async function enableSecretsEngine(
  client: VaultRequester,
  path: string,
  options: EnableEngineOptions,
  signal?: AbortSignal,
): Promise<void> {
  const body = { type: options.type, description: options.description ?? '', options: options.options ?? {} }
  await requestVault(client, 'POST', `sys/mounts/${encodeFolder(path)}`, { body, signal, retry: 'checked' })
}

/** Returns the auth methods, keyed by path (such as `approle/`). */
export async function readAuthMounts(
  client: VaultRequester,
  signal?: AbortSignal,
): Promise<Map<string, AuthMountInfo>> {
  const { body } = await requestVault(client, 'GET', 'sys/auth', { signal })
  return decodeTable(body.at('data'), (mount) => ({
    type: mount.at('type').string(),
    accessor: mount.at('accessor').string(),
    description: description(mount),
    ...(mount.at('config').optional()?.at('user_lockout_config').optional()?.record()['user_lockout_disable'] === true
      ? { isLockoutDisabled: true }
      : {}),
  }))
}

/** Enables an auth method. Throws 'vault-bad-request' if the path is already in use. */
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
  await requestVault(client, 'POST', `sys/auth/${encodeFolder(path)}`, { body, signal, retry: 'checked' })
}

/** Returns the sorted policy names, including the built-in `default` and `root`. */
export async function listPolicies(client: VaultRequester, signal?: AbortSignal): Promise<string[]> {
  return requestKeys(client, 'sys/policies/acl', signal)
}

/** Returns the policy's text, or undefined if the policy does not exist. */
export async function readPolicy(
  client: VaultRequester,
  name: string,
  signal?: AbortSignal,
): Promise<string | undefined> {
  const reply = await requestVault(client, 'GET', policyPath(name), { signal })
  return reply.status === 404 ? undefined : reply.body.at('data').at('policy').string()
}

/** Creates or replaces a policy. Vault lower-cases the name. The change applies to existing tokens immediately. */
export async function writePolicy(
  client: VaultRequester,
  name: string,
  text: string,
  signal?: AbortSignal,
): Promise<void> {
  await requestVault(client, 'PUT', policyPath(name), { body: { policy: text }, signal })
}

/** Deletes a policy. Does nothing if it does not exist. */
export async function deletePolicy(client: VaultRequester, name: string, signal?: AbortSignal): Promise<void> {
  await requestVault(client, 'DELETE', policyPath(name), { signal })
}

/** The maximum number of paths per request. OpenBao rejects JSON that contains more than 1,000 strings. */
const PATHS_PER_REQUEST = 200

/**
 * Returns the capabilities of the client's token for each API path (such as `secret/data/a`). A path with no access
 * maps to `['deny']`.
 */
export async function capabilitiesSelf(
  client: VaultRequester,
  paths: readonly string[],
  signal?: AbortSignal,
): Promise<Map<string, string[]>> {
  const capabilities = new Map<string, string[]>()
  for (let start = 0; start < paths.length; start += PATHS_PER_REQUEST) {
    const part = paths.slice(start, start + PATHS_PER_REQUEST)
    const { body } = await requestVault(client, 'POST', 'sys/capabilities-self', { body: { paths: part }, signal })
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

/**
 * Returns the accessors of all secrets engines and auth methods. Two Vaults have different accessors, unless one Vault
 * is a restored copy of the other.
 */
export async function readMountAccessors(client: VaultRequester, signal?: AbortSignal): Promise<Set<string>> {
  const accessors = new Set<string>()
  for (const path of ['sys/mounts', 'sys/auth']) {
    const mounts = (await requestVault(client, 'GET', path, { signal })).body.at('data')
    for (const name of Object.keys(mounts.record())) accessors.add(mounts.at(name).at('accessor').string())
  }
  return accessors
}
