/**
 * The main steps of an import, called by `import.ts`: planning the writes to Vault, and verifying that clients can read
 * the entries.
 *
 * An import writes the values to Vault first, and the declarations to plenum.yaml second. In the opposite order, an
 * interruption would leave declared entries with missing values. An undeclared value is harmless: its metadata has
 * `source: import`, so plans list it but never delete it. The next import recognizes such a value and does not write it
 * again.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { abridged } from '../../base/text/plural.ts'
import {
  accessOf,
  flattenData,
  type HubAccess,
  type HubRole,
  isReader,
  isRoleInUse,
  isSampleFile,
  type ResolvedEntry,
  type ResolvedField,
  SOURCE,
  type ValueSource,
} from '../../hub/index.ts'
import { FROM_BACKEND } from '../../hub/formats/marks.ts'
import type { ImportedEntry } from '../../sources/read/index.ts'
import { addressOf, type Change, type Drift, type Plan } from '../../core/plan/index.ts'
import { fingerprintKey } from '../../base/sensitive/index.ts'
import { readSecret, type VaultClient, VaultError } from '../../vault/index.ts'
import { type ArrivalFinding, type ExpectedObject, verifyImportedEntries } from '../../core/verify/index.ts'
import { requestRoleTokens } from '../../core/kubernetes/account-tokens.ts'
import type { Kubectl } from '../../core/kubernetes/kubectl.ts'
import { missingToken } from '../../core/reconcile/verify-roles.ts'
import { compareWithVault } from '../../core/reconcile/compare.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { Endpoint } from '../../core/runtime/endpoint.ts'
import { type DeclaredEntries, declaredEntries } from './declared-entries.ts'
import { begunHistory, type HistoryOptions, olderVersions } from './history.ts'
import { type OperationOptions, withStep } from '../../core/runtime/observer.ts'
import { connect } from '../../core/runtime/connect.ts'
import { borrowCredentials } from '../../core/credentials/borrowed-credentials.ts'
import { storesLogin } from '../../core/runtime/stored-logins.ts'
import { withClient } from '../../vault/with-client.ts'

export interface ImportPlan {
  readonly plan: Plan
  readonly access: HubAccess
  readonly resolved: readonly ResolvedEntry[]
}

/** Plans the import. The hub's other entries are not checked. */
export async function planImport(
  hub: OpenHub,
  entries: readonly ImportedEntry[],
  { endpoint, client, history, overwrite, observer, signal }: PlanImportOptions,
): Promise<ImportPlan> {
  const access = accessOf(hub.hub, hub.target)
  const declared = declaredEntries(hub.hub)
  const { mount } = hub.hub.vault
  const merged = await mapBounded(entries, client.pace, async (entry) => {
    const path = entry.kind === 'secret' ? declared.get(addressOf(entry.kind, entry.id))?.path : undefined
    return path === undefined ? entry : withOtherFields(entry, { client, mount, path, signal })
  })
  const resolved = resolvedEntries(declared, merged, olderVersions(hub.hub, entries, history))
  const plan = await compareWithVault(hub, {
    access,
    resolved,
    endpoint,
    client,
    overwrite,
    observer,
    signal,
    partial: true,
  })
  const begun = await begunHistory(hub.hub, entries, { client, history, observer, signal })
  const growing = new Set(entries.flatMap(({ kind, id, addsFields }) => (addsFields ? addressOf(kind, id) : [])))
  const onlyGrows = ({ address, reason, fields }: Drift): boolean =>
    ['foreign', 'changed'].includes(reason) && growing.has(address) && fields.every(({ change }) => change === 'added')
  const drifted = plan.drifted.map((one): Drift => {
    const isRevoked = one.returns?.some(({ reason }) => reason === 'revoked') === true
    return isRevoked && onlyGrows(one) ? { ...one, reason: 'goes-back' } : one
  })
  const ours = drifted.filter((one) => (one.reason === 'foreign' && begun.has(one.address)) || onlyGrows(one))
  const checked = { ...plan, drifted }
  const guarded = overwrite ? checked : await keepingBackendValues(checked, resolved, { client, mount, signal })
  return { plan: withUpdates(guarded, ours), access, resolved }
}

/** Skips as drift each update that would replace a secrets backend's value with one that the backend used to hide. */
async function keepingBackendValues(
  plan: Plan,
  resolved: readonly ResolvedEntry[],
  { client, mount, signal }: Omit<SecretReadOptions, 'path'>,
): Promise<Plan> {
  const others = resolved.filter(({ metadata }) => metadata?.[FROM_BACKEND] === undefined)
  const paths = new Map(others.map(({ entry }) => [addressOf(entry.kind, entry.id), entry.path]))
  const updates = plan.changes.filter(({ action }) => action === 'update')
  const found = await mapBounded(updates, client.pace, async ({ kind, address, fields }): Promise<Drift[]> => {
    const path = paths.get(address)
    const read = path === undefined ? undefined : await readSecret(client, mount, path, { signal })
    if (read?.kind !== 'found' || !(FROM_BACKEND in read.customMetadata)) return []
    return [{ kind, address, fields, reason: 'foreign', version: read.version, changedAt: read.createdAt }]
  })
  const kept = new Map(found.flat().map((one) => [one.address, one]))
  const changes = plan.changes.filter(({ address }) => !kept.has(address))
  return { ...plan, changes, drifted: [...plan.drifted, ...kept.values()] }
}

/**
 * Changes the plan to update entries that look like changes made outside Plenum: those that an interrupted import left
 * partly written, and secrets that only get new fields.
 */
function withUpdates(plan: Plan, ours: readonly Drift[]): Plan {
  const updates = ours.map(
    ({ kind, address, version, fields }): Change => ({ action: 'update', kind, address, cas: version, fields }),
  )
  return {
    ...plan,
    changes: [...plan.changes, ...updates],
    drifted: plan.drifted.filter((one) => !ours.includes(one)),
  }
}

export interface PlanImportOptions extends HistoryOptions {
  readonly endpoint?: Endpoint
  readonly overwrite: boolean
}

/**
 * Merges in the fields that a service secret already has in Vault. The secret's fields may come from several sources,
 * so importing a second `.env` must not remove the fields that came from the first `.env`.
 */
async function withOtherFields(
  entry: ImportedEntry,
  { client, mount, path, signal }: SecretReadOptions,
): Promise<ImportedEntry> {
  try {
    const read = await readSecret(client, mount, path, { exactNumbers: true, signal })
    if (read.kind !== 'found') return entry
    return { ...entry, data: entry.data.map((fields) => ({ ...read.data.reveal(), ...fields })) }
  } catch (error) {
    // The mount does not exist yet. It is created when the plan is applied.
    if (error instanceof VaultError && error.code === 'vault-not-found') return entry
    throw error
  }
}

interface SecretReadOptions {
  readonly client: VaultClient
  readonly mount: string
  readonly path: string
  readonly signal: AbortSignal
}

/**
 * Prepares the entries for planning, by treating them as managed by Plenum during this import. They are declared with
 * `external: true`, which would normally stop a plan from writing them.
 */
function resolvedEntries(
  declared: DeclaredEntries,
  entries: readonly ImportedEntry[],
  older: ReadonlyMap<string, number>,
): ResolvedEntry[] {
  return entries.flatMap(({ kind, id, data, metadata, origins, isOwnSource }): ResolvedEntry[] => {
    const entry = declared.get(addressOf(kind, id))
    if (entry === undefined) return []
    if (isOwnSource === true) return [{ entry, fields: new Map() }]
    const fields = [...flattenData(kind, data)].map(([name, value]): [string, ResolvedField] => [
      name,
      { kind: 'value', value },
    ])
    const backend = origins.find(({ source }) => source === 'backend')
    return [
      {
        entry: { ...entry, external: false },
        fields: new Map(fields),
        metadata: { ...metadata, [SOURCE]: 'import', ...(backend && { [FROM_BACKEND]: backend.where }) },
        source: sourceOf(origins),
        followsHistory: older.get(entry.path),
      },
    ]
  })
}

function sourceOf(origins: ImportedEntry['origins']): ValueSource {
  const isSample = origins.some(({ place }) => 'file' in place && isSampleFile(place.file))
  return { text: abridged([...new Set(origins.map(({ where }) => where))], 3), isSample }
}

interface VerifyImportOptions extends OperationOptions {
  readonly endpoint: Endpoint
  /** Used to get tokens for roles that log in with a service account. */
  readonly kubectl?: Kubectl | undefined
  /**
   * Some roles log in with a platform token, such as a Kubernetes service account token. If true, verification fails
   * when that token is unavailable. By default, verification falls back to the user's Vault token.
   */
  readonly requiresReaders?: boolean
}

/** Reads each entry back with the role that normally reads it, and compares it with the source. */
export async function verifyImport(
  hub: OpenHub,
  entries: readonly ImportedEntry[],
  { endpoint, kubectl, requiresReaders = false, observer, signal }: VerifyImportOptions,
): Promise<readonly ArrivalFinding[]> {
  const access = accessOf(hub.hub, hub.target)
  const declared = declaredEntries(hub.hub)
  const objects = entries.flatMap(({ kind, id, project, data }): ExpectedObject[] => {
    const path = declared.get(addressOf(kind, id))?.path
    return path === undefined ? [] : [{ kind, id, project, path, data }]
  })
  const tokens = await requestRoleTokens(hub, kubectl)
  const used = access.roles.filter((role) => isReader(role.purpose) || isRoleInUse(hub.hub, role))
  const lacking = used.filter((role) => endpoint.kind !== hub.target.kind || !storesLogin(hub, role))
  const borrowed = lacking.some(({ login }) => login === undefined)
    ? await withClient(connect(hub, { as: 'operator', endpoint }), (user) =>
        borrowCredentials(lacking, { access, operator: () => user, signal }),
      )
    : undefined
  const clientFor = (role: HubRole): VaultClient => {
    const missing = missingToken(hub, role, tokens)
    if (missing === undefined)
      return connect(hub, { as: role, endpoint, issued: borrowed?.get(role), jwt: tokens.get(role.name)?.jwt })
    if (!requiresReaders) return connect(hub, { as: 'operator', endpoint })
    throw new CommandError('platform-token-missing', `cannot log in as role ${role.name}: ${missing.text}`, {
      hint:
        kubectl === undefined
          ? 'pass --kubectl to get a token from the cluster, or run this command where Airflow runs'
          : missing.hint,
    })
  }
  return withStep(observer, 'prove', (onProgress) =>
    verifyImportedEntries({
      hub: hub.hub,
      access,
      objects,
      key: fingerprintKey(),
      concurrency: endpoint.connection.pace,
      clientFor,
      isUntried: (role) => missingToken(hub, role, tokens) !== undefined,
      onProgress,
      signal,
    }),
  )
}
