/**
 * Proves an import: reads each imported object back in the way that its reader does, and compares it field by field
 * with what the source had. Connections and variables are read with Airflow's role and interpreted as the declared
 * provider does; secrets are read with the role of their project.
 *
 * Invariant: no finding holds a value; fields are compared by keyed digest. Nothing is written.
 */
import { type AirflowReading, type JsonObject, providerOf } from '../../airflow/index.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { flattenData, type HubRole, readerOfProject, roleOf } from '../../hub/index.ts'
import { type FingerprintKey, fingerprint, type Sensitive } from '../../base/sensitive/index.ts'
import { readSecret, type VaultClient, VaultError } from '../../vault/index.ts'
import { differingFields, digestsOf } from './digest.ts'
import type { LookupOutcome } from './findings.ts'
import { makeLookup, readAs } from './lookup.ts'
import type { VerifyOptions } from './verify.ts'

/** What the source had, in the form in which it would lie in Vault. */
export interface ExpectedObject {
  readonly kind: 'connection' | 'variable' | 'secret'
  /** conn_id, variable key, or `<project>/<name>`. */
  readonly id: string
  readonly project: string
  /** Below the mount. */
  readonly path: string
  readonly data: Sensitive<JsonObject>
}

export type ArrivalOutcome =
  /**
   * `translatesType`: the declared provider gives the connection another type than the source has, whatever is stored.
   */
  | { readonly kind: 'equal'; readonly translatesType?: true }
  /**
   * The reader gets something else. `fields` names those with another value, without one, or with one that the source
   * does not have.
   */
  | { readonly kind: 'different'; readonly fields: readonly string[] }
  /** Airflow could not read it in the source either. */
  | { readonly kind: 'unreadable'; readonly reason: string }
  | Exclude<LookupOutcome, { kind: 'resolved' | 'untried' }>

export interface ArrivalFinding extends Omit<ExpectedObject, 'data'> {
  readonly outcome: ArrivalOutcome
  /** Set if this role, its reader, cannot log in here, and the entry was read with the user's own login instead. */
  readonly untriedRole?: string
}

export interface ArrivalOptions
  extends Pick<VerifyOptions, 'hub' | 'access' | 'concurrency' | 'onProgress' | 'signal'> {
  /** Makes a client that logs in as this role. Called once for each role; the client is closed here. */
  readonly clientFor: (role: HubRole) => VaultClient
  /** Whether `clientFor` gives the user's own login for this role. Default: never. */
  readonly isUntried?: ((role: HubRole) => boolean) | undefined
  readonly objects: readonly ExpectedObject[]
  readonly key: FingerprintKey
}

/** Gives one finding for each object, in the order of `objects`. */
export async function proveArrival(options: ArrivalOptions): Promise<ArrivalFinding[]> {
  const { hub, access, clientFor, isUntried, objects, concurrency, onProgress } = options
  const clients = new Map<HubRole, VaultClient>()
  /** Makes one client for each role, when its first object comes. */
  const clientOf = (role: HubRole): VaultClient => {
    const client = clients.get(role) ?? clientFor(role)
    clients.set(role, client)
    return client
  }
  let done = 0
  try {
    // In reverse order, because a server still has in memory what was written last.
    const backwards = await mapBounded(objects.toReversed(), concurrency, async ({ data, ...object }) => {
      const { kind, project } = object
      const role = roleOf(access, kind === 'secret' ? { kind: 'project', project } : readerOfProject(hub, project))
      const outcome = await proveOne({ data, ...object }, clientOf(role), options)
      done += 1
      onProgress?.(done, objects.length)
      return { ...object, outcome, ...(isUntried?.(role) === true && { untriedRole: role.name }) }
    })
    return backwards.reverse()
  } finally {
    await Promise.all([...clients.values()].map((client) => client.close()))
  }
}

/** Compares two sets of digests, field by field. Pure. */
export function compareDigests(
  expected: Readonly<Record<string, string>>,
  found: Readonly<Record<string, string>>,
): ArrivalOutcome {
  const fields = differingFields(expected, found)
  return fields.length === 0 ? { kind: 'equal' } : { kind: 'different', fields: [...fields].sort() }
}

async function proveOne(object: ExpectedObject, client: VaultClient, options: ArrivalOptions): Promise<ArrivalOutcome> {
  if (object.kind === 'secret') return proveSecret(object, client, options)
  const { hub, key, signal } = options
  const { kind, id, project, path, data } = object
  const { generation } = providerOf(hub.airflow.provider)
  const source = readAs({ kind, id }, data, generation)
  if (source.kind === 'lost') return { kind: 'unreadable', reason: source.reason }
  const { mount } = hub.vault
  const lookup = { kind, id, project, path, request: `${mount}/data/${path}` }
  const outcome = await makeLookup(client, lookup, { mount, generation, key, signal })
  if (outcome.kind === 'resolved') {
    const compared = compareDigests(digestsOf(source, key), outcome.digests)
    return compared.kind === 'equal' && isTypeTranslated(data, source)
      ? { ...compared, translatesType: true }
      : compared
  }
  if (outcome.kind === 'untried') throw new Error(`${path}: a look-up that was made cannot be untried`)
  return outcome
}

/**
 * Whether the provider changes the type of the connection. Providers up to 4.7.1 pass it on as it is in Vault; later
 * ones normalise it as in `AIRFLOW_CONN_…`.
 */
export function isTypeTranslated(data: Sensitive<JsonObject>, read: AirflowReading): boolean {
  return read.kind === 'connection' && (read.connection.connType ?? '') !== (data.reveal()['conn_type'] ?? '')
}

async function proveSecret(
  { path, data }: ExpectedObject,
  client: VaultClient,
  { hub, key, signal }: ArrivalOptions,
): Promise<ArrivalOutcome> {
  const digests = (one: Sensitive<JsonObject>): Readonly<Record<string, string>> =>
    Object.fromEntries([...flattenData('secret', one)].map(([name, value]) => [name, fingerprint(value, key)]))
  try {
    const read = await readSecret(client, hub.vault.mount, path, { exactNumbers: true, signal })
    if (read.kind !== 'found') return { kind: 'missing', deleted: read.kind === 'deleted' }
    const expected = digests(data)
    // A secret may have fields from other sources. Only those of this source are compared.
    const found = Object.entries(digests(read.data)).filter(([name]) => name in expected)
    return compareDigests(expected, Object.fromEntries(found))
  } catch (error) {
    if (!(error instanceof VaultError)) throw error
    return error.code === 'vault-denied' ? { kind: 'denied' } : { kind: 'failed', text: error.message }
  }
}
