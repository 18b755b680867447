/**
 * `plenum import vault`: reads secrets from another path, mount, KV version or Vault, including older versions and
 * custom metadata. Nothing is written.
 *
 * A secret is recognised as a connection or variable if it is in one of the folders that Airflow's backend reads.
 * Connections and variables are converted to Plenum's format. Everything else is imported unchanged as a secret.
 *
 * Invariant: `found` contains the latest version of each entry. `history` contains the earlier versions by path, oldest
 * first. Writing the earlier versions in order, followed by the latest one, leaves the entry with its current value.
 *
 * Version timestamps are not imported, because Vault assigns new ones. Custom metadata that Plenum wrote in the source,
 * such as `managed-by`, is not imported either.
 */
import type { JsonObject } from '../../../airflow/index.ts'
import { type ConcurrencyLimit, mapBounded } from '../../../base/concurrency/index.ts'
import { catalogFolder } from '../../../hub/index.ts'
import { type CustomMetadata, isMarked, OWN_KEYS } from '../../../hub/index.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import type { SecretSettings, VaultClient } from '../../../vault/index.ts'
import type { Finding, FoundEntry, Note, Origin, Problem, Reading } from '../found.ts'
import { type KvVersion, listSource } from './listing.ts'
import { type RawSecret, readRawSecret } from './read-secret.ts'
import { recognise, type Recognised, type SourceLayout, trimSlashes } from './recognise.ts'
import { storedForm } from './stored-form.ts'
import { plural } from '../../../base/text/plural.ts'

export interface VaultSourceOptions {
  readonly mount: string
  /** The folder to read. If empty, the whole mount is read. */
  readonly prefix: string
  readonly version: KvVersion
  /**
   * The Vault folders that hold connections, variables and service secrets. The paths are relative to the mount, not to
   * `prefix`.
   */
  readonly layout: SourceLayout
  /** The maximum number of concurrent requests. */
  readonly concurrency: ConcurrencyLimit
  /** Whether older versions are read as well. Default true. */
  readonly withVersions?: boolean | undefined
  readonly signal?: AbortSignal | undefined
}

export interface OlderVersion {
  readonly version: number
  /** The creation time in Unix milliseconds. */
  readonly createdAt: number
  /** The version's data, in the same format as `FoundEntry.data`. */
  readonly data: Sensitive<JsonObject>
}

export interface VaultReading extends Reading {
  /**
   * The older versions of each entry, keyed by the entry's path in the source Vault. Entries without older versions are
   * omitted.
   */
  readonly history: ReadonlyMap<string, readonly OlderVersion[]>
  /** The KV settings of the entries that have any, keyed by path. Empty unless `withVersions` is true. */
  readonly settings: ReadonlyMap<
    string,
    { readonly settings: SecretSettings; readonly isUntimed?: boolean | undefined }
  >
}

/**
 * Reads all secrets under a folder of the source Vault.
 * @throws {ImportError} 'import-vault-mount', 'import-vault-denied' or 'import-vault-version' if nothing can be read.
 * Throws a VaultError if Vault itself fails.
 */
export async function readVaultSource(client: VaultClient, options: VaultSourceOptions): Promise<VaultReading> {
  const { version, concurrency, withVersions = true, signal } = options
  const mount = trimSlashes(options.mount)
  const prefix = trimSlashes(options.prefix)
  const listing = await listSource(client, { mount, prefix, version, concurrency, signal })
  // If the prefix has no children, it may be the path of a single secret.
  const paths =
    listing.paths.length === 0 && prefix !== '' ? [prefix] : listing.paths.filter((path) => !isCatalog(path))
  const secrets = await mapBounded(paths, concurrency, async (path) => {
    const raw = await readRawSecret(client, path, { mount, version, withVersions, signal })
    return { path, raw, recognised: recognise(path, { mount, prefix, layout: options.layout }) }
  })
  const isEmpty = listing.paths.length === 0 && secrets.every(({ raw }) => raw.kind === 'absent')
  const results = isEmpty ? [] : secrets.map((secret) => entryOfSecret(mount, secret))
  const found = results.flatMap((one) => (one.kind === 'found' ? [one.found] : []))
  const older = results.flatMap((one) => (one.kind === 'found' && one.older.length > 0 ? [one] : []))
  const folder = prefix === '' ? mount : `${mount}/${prefix}`
  const empty = isEmpty && listing.findings.length === 0 ? [emptyFolderFinding(folder)] : []
  return {
    source: 'vault',
    label: `${folder} in the Vault at ${client.address}`,
    facts: factsOf(
      version,
      secrets.map(({ raw }) => raw),
    ),
    found,
    findings: [...empty, ...listing.findings, ...results.flatMap((one) => one.findings)],
    history: new Map(older.map((one) => [one.path, one.older])),
    settings: new Map(
      secrets.flatMap(({ path, raw }) =>
        withVersions && raw.kind === 'found' && raw.settings
          ? [[path, { settings: raw.settings, isUntimed: raw.isUntimed }]]
          : [],
      ),
    ),
  }
}

/**
 * Checks whether a path belongs to Plenum's catalog, the summary of plenum.yaml that is stored in Vault. The catalog is
 * not imported, because `plenum apply` regenerates it.
 */
function isCatalog(path: string): boolean {
  return path.startsWith(`${catalogFolder(path.split('/')[1] ?? '')}/`)
}

interface Secret {
  readonly path: string
  readonly raw: RawSecret
  readonly recognised: Recognised
}

type Result =
  | {
      readonly kind: 'found'
      readonly path: string
      readonly found: FoundEntry
      readonly older: readonly OlderVersion[]
      readonly findings: readonly Finding[]
    }
  | { readonly kind: 'nothing'; readonly findings: readonly Finding[] }

function entryOfSecret(mount: string, { path, raw, recognised }: Secret): Result {
  const where = `${mount}/${path}`
  const { kind, id } = recognised
  const nothing = (finding: Problem): Result => ({
    kind: 'nothing',
    findings: [{ ...finding, where, id }],
  })
  if (raw.kind === 'absent') {
    const text = 'the secret was deleted while the source was being read'
    return nothing({ severity: 'warning', code: 'import-vault-gone', text, hint: undefined })
  }
  if (raw.kind === 'deleted') {
    return nothing({ severity: 'warning', code: 'import-vault-deleted', text: deletedText(raw), hint: UNDELETE })
  }
  if (raw.kind === 'unreadable') {
    return nothing({ severity: 'error', code: raw.code, text: raw.text, hint: undefined })
  }
  const form = storedForm(kind, id, raw.newest.data)
  if (form.kind === 'refused') {
    return nothing({ severity: 'error', code: 'import-vault-form', text: form.reason, hint: form.hint })
  }
  const older = raw.older.flatMap(({ version, createdAt = 0, data }) => {
    const past = storedForm(kind, id, data)
    return past.kind === 'stored' ? [{ version, createdAt, data: past.data }] : []
  })
  const unreadable = raw.older
    .map(({ version }) => version)
    .filter((version) => !older.some((one) => one.version === version))
  const origin: Origin = { source: 'vault', where, place: { kind: 'vault', path, version: raw.newest.version } }
  const { customMetadata, notes: metadataNotes } = foreignMetadata(raw.customMetadata)
  const found: FoundEntry = {
    kind,
    id,
    data: form.data,
    description: form.description ?? customMetadata['description'],
    team: undefined,
    origin,
    notes: [
      ...placeNotes(where, recognised),
      ...form.notes,
      ...metadataNotes,
      ...versionNotes(raw.gone, 'deleted or destroyed'),
      ...versionNotes(unreadable, 'unreadable by Airflow'),
    ],
    customMetadata,
  }
  return { kind: 'found', path, found, older, findings: [] }
}

const UNDELETE = 'to import the secret, undelete the version in the source Vault'

function deletedText({ version, destroyed, standing }: Extract<RawSecret, { kind: 'deleted' }>): string {
  const older =
    standing === 0 ? '' : `; ${plural(standing, 'older version still exists', 'older versions still exist')}`
  return `the latest version (${version}) is ${destroyed ? 'destroyed' : 'deleted'}, so the secret has no value${older}`
}

function placeNotes(where: string, { kind, superfluous }: Recognised): Note[] {
  if (superfluous === undefined) return []
  const right = kind === 'secret' ? 'clients never find the secret' : "Airflow's secrets backend never finds the entry"
  const text = `the path ${where} has an extra ${JSON.stringify(superfluous)} prefix, so ${right}; Plenum imports the entry without that prefix`
  return [{ kind: 'normalised', text }]
}

function versionNotes(versions: readonly number[], what: string): Note[] {
  if (versions.length === 0) return []
  const [noun, verb] = versions.length === 1 ? ['version', 'is'] : ['versions', 'are']
  return [{ kind: 'lossy', text: `${noun} ${versions.join(', ')} ${verb} ${what} and will not be imported` }]
}

/**
 * Returns the custom metadata without Plenum's own keys, such as `managed-by`. Those keys describe how the entry was
 * managed in the source Vault, and do not apply in the destination.
 */
function foreignMetadata(metadata: CustomMetadata): { customMetadata: CustomMetadata; notes: readonly Note[] } {
  const isOurs = (key: string): boolean => OWN_KEYS.includes(key) || key.startsWith('plenum-')
  const customMetadata = Object.fromEntries(Object.entries(metadata).filter(([key]) => !isOurs(key)))
  const taken = Object.keys(metadata).filter(isOurs)
  if (taken.length === 0 || isMarked(metadata)) return { customMetadata, notes: [] }
  const names = taken.map((key) => JSON.stringify(key)).join(', ')
  const text = `custom metadata ${names} is not imported, because Plenum reserves these keys`
  return { customMetadata, notes: [{ kind: 'kept-aside', text }] }
}

function factsOf(version: KvVersion, secrets: readonly RawSecret[]): string[] {
  const found = secrets.flatMap((raw) => (raw.kind === 'found' ? [raw] : []))
  const older = found.reduce((sum, raw) => sum + raw.older.length, 0)
  const newestOnly = found.filter(({ isNewestOnly }) => isNewestOnly).length
  return [
    `KV version ${version}`,
    `${found.length} secrets${version === 2 ? ` and ${older} older versions` : ''}`,
    ...(newestOnly === 0
      ? []
      : [
          `the token cannot read the metadata of ${newestOnly} of the secrets, so their older versions and custom metadata are unknown`,
        ]),
  ]
}

function emptyFolderFinding(folder: string): Finding {
  const text = 'no secrets found at this path'
  const hint = 'check the mount and folder with `vault kv list`'
  return { severity: 'warning', code: 'import-vault-empty', where: folder, id: undefined, text, hint }
}
