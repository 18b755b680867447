/**
 * The endpoints that need no token and work while sealed: health, init, seal-status, unseal and leader. They return raw
 * JSON with no envelope and are not audited.
 */
import type { JsonObject } from '../../base/json/index.ts'
import { boolField, intField, stringField, stringListField } from '../logical/fields.ts'
import { invalidRequest, LogicalError } from '../logical/index.ts'
import type { SealStatus } from '../seal/index.ts'
import { rawReply } from './reply.ts'
import type { CoreReply, CoreRequest } from './request.ts'
import { VAULT_VERSION } from './vault-version.ts'

export interface StatusHost {
  status(): SealStatus
  initialize(options: {
    readonly shares: number
    readonly threshold: number
  }): Promise<{ readonly keys: readonly Buffer[]; readonly rootToken: string }>
  submitKey(text: string): Promise<SealStatus>
  resetUnseal(): SealStatus
  readonly storageType: string
  readonly now: () => number
}

type Answer = (request: CoreRequest, host: StatusHost) => CoreReply | Promise<CoreReply>

type Answers = Readonly<Partial<Record<CoreRequest['method'], Answer>>>

const ROUTES: ReadonlyMap<string, Answers> = new Map<string, Answers>([
  ['sys/health', { GET: health, HEAD: health }],
  ['sys/init', { GET: (_, host) => rawReply(200, { initialized: host.status().initialized }), PUT: init, POST: init }],
  ['sys/seal-status', { GET: (_, host) => rawReply(200, sealStatus(host.status(), host)) }],
  ['sys/unseal', { PUT: unseal, POST: unseal }],
  ['sys/leader', { GET: leader }],
])

export function isStatusPath(path: string): boolean {
  return ROUTES.has(path)
}

/** @throws {LogicalError} for an invalid request. */
export async function statusReply(request: CoreRequest, host: StatusHost): Promise<CoreReply> {
  const answer = ROUTES.get(request.path)?.[request.method]
  if (answer === undefined) return { status: 405, body: '{"errors":[]}\n' }
  return answer(request, host)
}

function health(request: CoreRequest, host: StatusHost): CoreReply {
  const { initialized, sealed } = host.status()
  const codes = healthCodes(request.query ?? {})
  if (codes === undefined) return { status: 400, body: '{"errors":[]}\n' }
  const status = codes[initialized ? (sealed ? 'sealedcode' : 'activecode') : 'uninitcode']
  const reply = rawReply(status, {
    initialized,
    sealed,
    standby: sealed,
    performance_standby: false,
    replication_performance_mode: 'disabled',
    replication_dr_mode: 'disabled',
    server_time_utc: Math.floor(host.now() / 1000),
    version: VAULT_VERSION,
    ...(sealed ? {} : cluster(host.status())),
  })
  return request.method === 'HEAD' || BODILESS.has(status) ? { ...reply, body: undefined } : reply
}

/**
 * Default status codes of `sys/health`, which a load balancer can override with query parameters. This server is never
 * a standby, but it still rejects an invalid value for a parameter such as `standbycode`.
 */
const HEALTH_CODES = {
  activecode: 200,
  sealedcode: 503,
  uninitcode: 501,
  standbycode: 429,
  drsecondarycode: 472,
  performancestandbycode: 473,
}
const BODILESS: ReadonlySet<number> = new Set([204, 205, 304])

/** Applies the query's status code overrides. Returns `undefined` if any of them is not a valid HTTP status. */
function healthCodes(query: JsonObject): typeof HEALTH_CODES | undefined {
  const codes = { ...HEALTH_CODES }
  for (const name of Object.keys(codes) as (keyof typeof codes)[]) {
    const given = query[name] ?? undefined
    if (given === undefined) continue
    if (typeof given !== 'string' || !/^[2-9]\d\d$/.test(given)) return undefined
    codes[name] = Number(given)
  }
  return codes
}

async function init({ body = {} }: CoreRequest, host: StatusHost): Promise<CoreReply> {
  if (host.status().initialized) throw invalidRequest('Vault is already initialized')
  refuseRecovery(body)
  // Ignoring these would return in plaintext what the client wants encrypted.
  if ((stringListField(body, 'pgp_keys') ?? []).length > 0 || (stringField(body, 'root_token_pgp_key') ?? '') !== '')
    throw invalidRequest('this server does not encrypt keys with PGP')
  const { keys, rootToken } = await host.initialize({
    shares: intField(body, 'secret_shares') ?? 0,
    threshold: intField(body, 'secret_threshold') ?? 0,
  })
  const reply = rawReply(200, {
    keys: keys.map((key) => key.toString('hex')),
    keys_base64: keys.map((key) => key.toString('base64')),
    root_token: rootToken,
  })
  for (const key of keys) key.fill(0)
  return reply
}

/**
 * Rejects recovery key parameters, which apply only to auto-unseal. 0 and empty lists are allowed, because clients send
 * them for unset values.
 */
function refuseRecovery(body: JsonObject): void {
  const given = [
    ...['recovery_shares', 'recovery_threshold'].filter((name) => (intField(body, name) ?? 0) !== 0),
    ...['recovery_pgp_keys'].filter((name) => (stringListField(body, name) ?? []).length > 0),
  ]
  if (given.length > 0) throw invalidRequest(`parameters ${given.join(',')} not applicable to seal type shamir`)
}

async function unseal({ body = {} }: CoreRequest, host: StatusHost): Promise<CoreReply> {
  const status = host.status()
  if (!status.initialized) throw invalidRequest('Vault is not initialized')
  if (boolField(body, 'reset') === true) {
    if (!status.sealed) throw invalidRequest('vault is unsealed')
    return rawReply(200, sealStatus(host.resetUnseal(), host))
  }
  const key = stringField(body, 'key') ?? ''
  if (key === '') throw invalidRequest("'key' must be specified in request body as JSON, or 'reset' set to true")
  if (!status.sealed) return rawReply(200, sealStatus(status, host))
  if (boolField(body, 'migrate') === true)
    throw new LogicalError('internal', "can't perform a seal migration, no migration seal found", 'bare')
  try {
    return rawReply(200, sealStatus(await host.submitKey(key), host))
  } catch (error) {
    if (error instanceof LogicalError) throw error
    // The server stays sealed if it cannot open its audit devices. Return that error's message to the client, so that
    // the operator knows which device to fix.
    throw new LogicalError('internal', error instanceof Error ? error.message : 'unseal failed', 'wrapped', {
      cause: error,
    })
  }
}

function sealStatus(status: SealStatus, host: StatusHost): Record<string, unknown> {
  return {
    type: 'shamir',
    initialized: status.initialized,
    sealed: status.sealed,
    t: status.threshold,
    n: status.shares,
    progress: status.progress,
    nonce: status.nonce,
    version: VAULT_VERSION,
    build_date: '',
    migration: false,
    recovery_seal: false,
    storage_type: host.storageType,
    ...(status.sealed ? {} : cluster(status)),
  }
}

function cluster({ storeId }: SealStatus): Record<string, unknown> {
  return { cluster_name: 'plenum', cluster_id: storeId }
}

function leader(): CoreReply {
  return rawReply(200, {
    ha_enabled: false,
    is_self: false,
    active_time: '0001-01-01T00:00:00Z',
    leader_address: '',
    leader_cluster_address: '',
    performance_standby: false,
    performance_standby_last_remote_wal: 0,
  })
}
