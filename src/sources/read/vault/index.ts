/**
 * `plenum import vault`: reads secrets from another path, mount, KV version or Vault, with their older versions and
 * custom metadata. Nothing is written.
 *
 * Connections and variables are recognised by the folders in which Airflow's backend looks for them, and are converted
 * to Plenum's form. Everything else is a secret and stays as it is.
 *
 * Invariant: `found` holds the newest version of each object. `history` holds the versions before it, under the same
 * path and the oldest first, so that writing all of them in that order ends with the current value.
 *
 * Not imported: the times of the versions (Vault gives every new version its own time), and the marks of another
 * Plenum.
 */
import type { JsonObject } from '../../../airflow/index.ts'
import { type Bound, mapBounded } from '../../../base/concurrency/index.ts'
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
  /** Folder to read; empty: all of the mount. */
  readonly prefix: string
  readonly version: KvVersion
  /** Folders below the mount, not below the prefix. */
  readonly layout: SourceLayout
  /** Requests under way at once. */
  readonly concurrency: Bound
  /** Whether older versions are read as well. Default true. */
  readonly withVersions?: boolean | undefined
  readonly signal?: AbortSignal | undefined
}

export interface OlderVersion {
  readonly version: number
  /** Unix ms. */
  readonly createdAt: number
  /** In the form of `FoundEntry`. */
  readonly data: Sensitive<JsonObject>
}

export interface VaultReading extends Reading {
  /** Older versions, by the path in the object's `origin.place`. Objects without older versions are not in it. */
  readonly history: ReadonlyMap<string, readonly OlderVersion[]>
  /** The settings of the objects that have some, by the same path. Empty without `withVersions`. */
  readonly settings: ReadonlyMap<
    string,
    { readonly settings: SecretSettings; readonly isUntimed?: boolean | undefined }
  >
}

/**
 * @throws {ImportError} 'import-vault-mount', 'import-vault-denied', 'import-vault-version': nothing can be read.
 * A VaultError where Vault itself fails.
 */
export async function readVaultSource(client: VaultClient, options: VaultSourceOptions): Promise<VaultReading> {
  const { version, concurrency, withVersions = true, signal } = options
  const mount = trimSlashes(options.mount)
  const prefix = trimSlashes(options.prefix)
  const listing = await listSource(client, { mount, prefix, version, concurrency, signal })
  // The folder may be a secret itself.
  const paths =
    listing.paths.length === 0 && prefix !== '' ? [prefix] : listing.paths.filter((path) => !isCatalog(path))
  const secrets = await mapBounded(paths, concurrency, async (path) => {
    const raw = await readRawSecret(client, path, { mount, version, withVersions, signal })
    return { path, raw, recognised: recognise(path, { mount, prefix, layout: options.layout }) }
  })
  const isEmpty = listing.paths.length === 0 && secrets.every(({ raw }) => raw.kind === 'absent')
  const results = isEmpty ? [] : secrets.map((secret) => objectOf(mount, secret))
  const found = results.flatMap((one) => (one.kind === 'found' ? [one.found] : []))
  const older = results.flatMap((one) => (one.kind === 'found' && one.older.length > 0 ? [one] : []))
  const folder = prefix === '' ? mount : `${mount}/${prefix}`
  const empty = isEmpty && listing.findings.length === 0 ? [nothingThere(folder)] : []
  return {
    source: 'vault',
    label: `${folder} of the Vault at ${client.address}`,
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

/** The catalog of a hub is no secret: each apply writes it from plenum.yaml. */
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

function objectOf(mount: string, { path, raw, recognised }: Secret): Result {
  const where = `${mount}/${path}`
  const { kind, id } = recognised
  const nothing = (finding: Problem): Result => ({
    kind: 'nothing',
    findings: [{ ...finding, where, id }],
  })
  if (raw.kind === 'absent') {
    const text = 'it was deleted while the rest was read'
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
      ...versionNotes(unreadable, 'not readable for Airflow'),
    ],
    customMetadata,
  }
  return { kind: 'found', path, found, older, findings: [] }
}

const UNDELETE = 'undelete the version in the source if you want to import it'

function deletedText({ version, destroyed, standing }: Extract<RawSecret, { kind: 'deleted' }>): string {
  const older = standing === 0 ? '' : `; ${plural(standing, 'older one still exists', 'older ones still exist')}`
  return `its newest version (${version}) is ${destroyed ? 'destroyed' : 'deleted'}, so there is no value${older}`
}

function placeNotes(where: string, { kind, superfluous }: Recognised): Note[] {
  if (superfluous === undefined) return []
  const right = kind === 'secret' ? 'nobody looks' : "Airflow's backend never asks"
  const text = `it lies at ${where}, with ${JSON.stringify(superfluous)} in its path once too often, where ${right}; it is imported to the right path`
  return [{ kind: 'normalised', text }]
}

function versionNotes(versions: readonly number[], what: string): Note[] {
  if (versions.length === 0) return []
  const [noun, verb] = versions.length === 1 ? ['version', 'is'] : ['versions', 'are']
  return [{ kind: 'lossy', text: `${noun} ${versions.join(', ')} ${verb} ${what}, and not imported` }]
}

/**
 * Custom metadata without Plenum's own keys. Those name the hub that manages a secret and the state of its sync, which
 * mean nothing in this hub.
 */
function foreignMetadata(metadata: CustomMetadata): { customMetadata: CustomMetadata; notes: readonly Note[] } {
  const isOurs = (key: string): boolean => OWN_KEYS.includes(key) || key.startsWith('plenum-')
  const customMetadata = Object.fromEntries(Object.entries(metadata).filter(([key]) => !isOurs(key)))
  const taken = Object.keys(metadata).filter(isOurs)
  if (taken.length === 0 || isMarked(metadata)) return { customMetadata, notes: [] }
  const names = taken.map((key) => JSON.stringify(key)).join(', ')
  const text = `its custom metadata ${names} uses keys of Plenum itself, and is not imported`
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
          `the token may not read the metadata of ${newestOnly}: their older versions and custom metadata are not known`,
        ]),
  ]
}

function nothingThere(folder: string): Finding {
  const text = 'there are no secrets there'
  const hint = 'is it the right mount and folder? `vault kv list` shows what there is'
  return { severity: 'warning', code: 'import-vault-empty', where: folder, id: undefined, text, hint }
}
