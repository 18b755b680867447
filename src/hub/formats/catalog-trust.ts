/**
 * Validates a catalog, which is the copy of a project's declarations that is stored in Vault. Pure.
 *
 * With `teams: apart`, each team's pipeline writes its own catalog, so catalogs are untrusted input. A forged catalog
 * could trick a more privileged web UI user into acting on another team's entry.
 *
 * Invariant: after validation, every entry's `path` is inside the project's own folders. Only the `copies` of a shared
 * entry can be in other teams' folders. This module does not check whether the project may write those copies.
 */
import { checkConnectionId, checkVariableKey } from '../../airflow/ids.ts'
import { supportedRelease } from '../../airflow/versions.ts'
import { fieldsIn } from '../../base/json/record.ts'
import type { Catalog, CatalogEntry } from './catalog-format.ts'
import type { EnvVar, Reference, RotationRule } from '../hub.ts'
import { objectPath, SHARED } from '../layout.ts'
import { ROTATION_METHODS } from '../rotation-methods.ts'
import { storedEnvName } from '../env-var-entry.ts'

/** The facts that a stored catalog is validated against. They come from sources that teams cannot modify. */
export interface TrustedCatalogContext extends Pick<Catalog, 'project' | 'vaultName' | 'vault' | 'teams'> {
  /** The Vault names of all projects. */
  readonly vaultNames: ReadonlySet<string>
}

/** The message is a fragment that completes the sentence "The catalog of project x …". */
export class CatalogError extends Error {
  override readonly name = 'CatalogError'
}

/** One part of a catalog. Its entries have not been validated yet. */
export interface StoredCatalog extends Pick<Catalog, 'owner' | 'airflow' | 'vault' | 'teams' | 'newIds' | 'parts'> {
  readonly entries: readonly unknown[]
}

const MAX_PARTS = 100
const MAX_ENTRIES = 50_000

/** @throws {CatalogError} */
export function parseCatalog(json: string): StoredCatalog {
  const { format, owner = null, airflow, vault, teams, newIds, parts, entries } = fieldsIn(parseJson(json))
  if (typeof format === 'number' && format > 1)
    throw new CatalogError('was written by a newer version of Plenum. Serve the web UI with that version')
  const { version, provider, snowflakeProvider } = fieldsIn(airflow)
  const { mount, connections, variables, projects } = fieldsIn(vault)
  const isValid =
    format === 1 &&
    (owner === null || isText(owner)) &&
    isVersion(version, 'airflow') &&
    isVersion(provider, 'provider') &&
    isText(mount) &&
    isText(connections) &&
    isText(variables) &&
    isText(projects) &&
    (teams === 'together' || teams === 'moving' || teams === 'apart') &&
    (newIds === null || isText(newIds)) &&
    isInRange(parts, 1, Number.MAX_SAFE_INTEGER) &&
    Array.isArray(entries)
  if (!isValid) throw new CatalogError('is damaged')
  if (parts > MAX_PARTS) throw new CatalogError('is too large')
  const folders = { mount, connections, variables, projects }
  const versions = { version, provider, ...(isText(snowflakeProvider) ? { snowflakeProvider } : {}) }
  return { owner, airflow: versions, vault: folders, teams, newIds, parts, entries }
}

/**
 * Validates a catalog (Vault's copy of a project's declarations). Invalid entries and invalid paths of shared copies
 * are removed and listed in `ignored`.
 * @throws {CatalogError}
 */
export function trustCatalog(
  { owner, airflow, newIds, parts, entries }: StoredCatalog,
  { vaultNames, ...place }: TrustedCatalogContext,
): { readonly catalog: Catalog; readonly ignored: readonly string[] } {
  if (entries.length > MAX_ENTRIES) throw new CatalogError('is too large')
  const ignored: string[] = []
  const byPath = new Map<string, CatalogEntry>()
  for (const stored of entries) {
    const entry = ownEntry(stored, place)
    if (entry === undefined || byPath.has(entry.path)) {
      ignored.push(`entry ${quoted(fieldsIn(stored)['id'])}`)
      continue
    }
    const copies = new Set<string>()
    for (const copy of [fieldsIn(stored)['copies'] ?? []].flat()) {
      if (isCopyPath(copy, entry, { ...place, vaultNames })) copies.add(copy)
      else ignored.push(`copy ${quoted(copy)}`)
    }
    byPath.set(entry.path, { ...entry, copies: [...copies] })
  }
  const head = { ...place, owner, airflow, parts, newIds: place.teams === 'apart' ? '' : newIds }
  return { catalog: { format: 1, ...head, entries: [...byPath.values()] }, ignored }
}

function ownEntry(stored: unknown, place: Omit<TrustedCatalogContext, 'vaultNames'>): CatalogEntry | undefined {
  const { project, vaultName, vault, teams } = place
  const { kind, id, path, external, sharedWith, isFernetKey, rotate, envVars, fields } = fieldsIn(stored)
  if ((kind !== 'connection' && kind !== 'variable' && kind !== 'secret') || !isText(id)) return undefined
  const name = kind === 'secret' ? id.slice(id.indexOf('/') + 1) : id
  if (
    (kind === 'variable' ? checkVariableKey : checkConnectionId)(storedEnvName({ kind, id }) ?? name)?.severity ===
    'error'
  )
    return undefined
  const own =
    kind === 'secret'
      ? `${vault.projects}/${vaultName}/${name}`
      : objectPath(vault, kind, name, teams === 'apart' ? vaultName : undefined)
  const isSharing = sharedWith === 'all' || (Array.isArray(sharedWith) && sharedWith.every(isText))
  if (path !== own || typeof external !== 'boolean' || (sharedWith !== undefined && !isSharing)) return undefined
  const references = Object.entries(fieldsIn(fields))
  if (!references.every((pair): pair is [string, Reference] => isReference(pair[1]))) return undefined
  return {
    kind,
    id: kind === 'secret' ? `${project}/${name}` : name,
    path: own,
    external,
    fields: Object.fromEntries(references),
    ...(isSharing ? { sharedWith } : {}),
    ...(isFernetKey === true ? { isFernetKey } : {}),
    ...(isRotationRule(rotate) ? { rotate } : {}),
    ...(Array.isArray(envVars) ? { envVars: envVars.filter(isEnvVar) } : {}),
  }
}

/** Checks that `copy` is a valid path for a copy of the entry: the same id, in a team's folder. */
function isCopyPath(copy: unknown, { kind, id, path }: CatalogEntry, place: TrustedCatalogContext): copy is string {
  if (!isText(copy) || copy === path || kind === 'secret' || place.teams === 'together') return false
  const team = copy.slice(0, -id.length - 1).replace(/^.*\//, '')
  return (team === SHARED || place.vaultNames.has(team)) && copy === objectPath(place.vault, kind, id, team)
}

function isReference(stored: unknown): boolean {
  const { kind, value, name, path, field, length, alphabet } = fieldsIn(stored)
  switch (kind) {
    case 'literal':
      return value !== undefined
    case 'env':
      return typeof name === 'string'
    case 'file':
      return typeof path === 'string'
    case 'vault':
      return typeof path === 'string' && typeof field === 'string'
    case 'generate':
      return isInRange(length, 1, 1024) && typeof alphabet === 'string' && /^[ -~]{2,95}$/.test(alphabet)
    default:
      return kind === 'prompt'
  }
}

function isEnvVar(stored: unknown): stored is EnvVar {
  const { name, field, isFile, to = [], isSetting = true } = fieldsIn(stored)
  if (isSetting !== true) return false
  const hasServices = Array.isArray(to) && to.every((one) => isText(one) && /^[\w.-]+$/.test(one))
  return isText(name) && /^\w+$/.test(name) && isText(field) && typeof isFile === 'boolean' && hasServices
}

function isRotationRule(stored: unknown): stored is RotationRule {
  const { by, field, fields = [], everyMs, graceMs, admin, users, command } = fieldsIn(stored)
  return (
    ROTATION_METHODS.some((one) => one === by) &&
    isText(field) &&
    (everyMs === undefined || isInRange(everyMs, 1, Number.MAX_SAFE_INTEGER)) &&
    isInRange(graceMs, 0, Number.MAX_SAFE_INTEGER) &&
    (admin === undefined || isText(admin)) &&
    [fields, users, command].every((list) => Array.isArray(list) && list.every((one) => typeof one === 'string'))
  )
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (cause) {
    throw new CatalogError('is damaged', { cause })
  }
}

function isText(value: unknown): value is string {
  return typeof value === 'string' && value.length <= 1024
}

function isInRange(value: unknown, least: number, most: number): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= least && value <= most
}

function isVersion(value: unknown, what: 'airflow' | 'provider'): value is string {
  return isText(value) && supportedRelease(value, what) === value
}

function quoted(value: unknown): string {
  return typeof value === 'string' ? `"${value.slice(0, 80).replaceAll(/[^ -~]/g, '?')}"` : 'without a name'
}
