/**
 * The web UI's model of an entry. Describes the entry's path, the source of each field, and any problems. Contains no
 * values. Pure.
 */
import type { ChangeRecord } from '../../src/hub/formats/change-records.ts'
import { checkConnectionId, checkVariableKey } from '../../src/airflow/ids.ts'
import type { Catalog, CatalogEntry } from '../../src/hub/formats/catalog-format.ts'
import type { Reference } from '../../src/hub/hub.ts'
import { objectFolder } from '../../src/hub/layout.ts'
import { type CustomMetadata, PENDING_SET, PROJECT, wasApplied, writtenVersion } from '../../src/hub/formats/marks.ts'
import { applyCommand } from '../format.ts'
import { envNameOf } from '../../src/hub/env-var-entry.ts'

export type Kind = CatalogEntry['kind']
export const KINDS: readonly Kind[] = ['connection', 'variable', 'secret']

/**
 * The catalogs that the user can read. A catalog is a copy in Vault of one project's declarations from plenum.yaml.
 * Hub-wide settings are taken from the first catalog.
 */
export type Catalogs = readonly [Catalog, ...Catalog[]]

export interface Entry extends Pick<CatalogEntry, 'kind' | 'id' | 'path'> {
  readonly airflow: Catalog['airflow']
  /** The catalog of the entry's project, if the user can read it. */
  readonly catalog: Catalog | undefined
  /** `isUnapplied`: plenum.yaml declares the entry, but the last apply did not. */
  readonly declared?: CatalogEntry & { readonly isUnapplied?: boolean }
  /**
   * For a shared entry, the project that owns it. The project in `catalog` has read-only access. With `teams: apart`,
   * `path` points to a copy of the owner's entry.
   */
  readonly sharedBy?: string | undefined
}

export interface Written {
  readonly at: number
  readonly by: string | undefined
  readonly reported?: ChangeRecord | undefined
}

export interface Version extends Written {
  readonly number: number
  /** If this version was copied from a shared entry, the author and time of the source version. */
  readonly origin?: Written | undefined
  readonly state: 'there' | 'deleted' | 'destroyed'
  /** Who deleted this version, and when. */
  readonly deletion?: Written | undefined
}

/** The current version of an entry, plus all its versions, newest first. */
export interface History extends Version {
  readonly versions: readonly Version[]
  readonly marks: CustomMetadata
}

function entryOf(catalog: Catalog, declared: CatalogEntry): Entry {
  const { kind, id, path } = declared
  return { kind, id, path, airflow: catalog.airflow, catalog, declared }
}

export function declaredEntries(catalogs: readonly Catalog[]): Entry[] {
  return catalogs.flatMap((catalog) => catalog.entries.map((declared) => entryOf(catalog, declared)))
}

const byId = new WeakMap<Catalog, ReadonlyMap<string, CatalogEntry>>()

export function findDeclared(catalogs: Catalogs, kind: Kind, id: string): Entry | undefined {
  for (const catalog of catalogs) {
    const entries = byId.get(catalog) ?? new Map(catalog.entries.map((one) => [`${one.kind} ${one.id}`, one]))
    byId.set(catalog, entries)
    const declared = entries.get(`${kind} ${id}`)
    if (declared) return entryOf(catalog, declared)
  }
  return undefined
}

export function hasOwnFolder({ teams }: Catalog, kind: Kind): boolean {
  return kind === 'secret' || teams === 'apart'
}

/** Returns whether a value meant for the `chosen` project would be written to another project's folder. */
export function belongsToOtherProject({ kind, catalog }: Entry, chosen: Catalog): boolean {
  return hasOwnFolder(chosen, kind) && catalog?.vaultName !== chosen.vaultName
}

export function declaredElsewhere({ id, catalog }: Entry): string {
  return `${id} is declared by project ${catalog?.project}. Choose that project or use another name.`
}

export function folderOf({ vault, vaultName, teams }: Catalog, kind: Kind): string {
  return kind === 'secret'
    ? `${vault.projects}/${vaultName}`
    : objectFolder(vault, kind, teams === 'apart' ? vaultName : undefined)
}

/**
 * Builds an entry in the catalog's project. For a connection or variable, `name` is the id. For a service secret, it is
 * the name without the project prefix.
 */
export function entryIn(catalog: Catalog, kind: Kind, name: string): Entry {
  return {
    kind,
    id: kind === 'secret' ? `${catalog.project}/${name}` : name,
    path: `${folderOf(catalog, kind)}/${name}`,
    airflow: catalog.airflow,
    catalog,
  }
}

export function nameOf({ kind, id }: Pick<Entry, 'kind' | 'id'>): string {
  return kind === 'secret' ? id.slice(id.indexOf('/') + 1) : id
}

/** Returns what users call the entry: its ID, or the name of the environment variable that it is. */
export function titleOf(entry: Pick<Entry, 'kind' | 'id' | 'declared'>): string {
  return envNameOf(entry) ?? entry.id
}

export function kindOf(entry: Pick<Entry, 'kind' | 'id'>): string {
  return envNameOf(entry) === undefined
    ? entry.kind === 'secret'
      ? 'service secret'
      : entry.kind
    : 'environment variable'
}

/**
 * Finds the project that owns an undeclared entry in a shared folder. Checks the entry's custom metadata first, and
 * then the prefix of its id.
 */
export function projectOf(catalogs: Catalogs, id: string, history: History | undefined): Catalog | undefined {
  const marked = history?.marks[PROJECT]
  return (
    catalogs.find(({ project, vaultName }) => marked === project || marked === vaultName) ??
    catalogs.find(({ newIds }) => newIds && id.startsWith(newIds))
  )
}

export function nameProblem(kind: Kind, name: string): string | undefined {
  const finding = kind === 'variable' ? checkVariableKey(name) : checkConnectionId(name)
  if (finding?.severity !== 'error') return undefined
  return `This name cannot be used: ${kind === 'secret' ? '' : `${finding.text}; `}${finding.hint}.`
}

/** Returns whether plenum.yaml defines the entry's fields. */
export function isDefinedInConfig({ declared }: Entry): boolean {
  return declared?.external === false
}

/**
 * Returns where a field's value comes from, according to plenum.yaml. A nested key, such as `extra.sslmode`, inherits
 * the source of its parent field. If a connection is declared with `uri`, every field has the source of the URI.
 */
export function sourceOf({ declared, kind }: Entry, field: string): Reference | undefined {
  const found = Object.entries(declared?.fields ?? {}).find(([name]) => name === field || field.startsWith(`${name}.`))
  return found?.[1] ?? (kind === 'connection' ? declared?.fields['uri'] : undefined)
}

export function isEditable(entry: Entry, field: string): boolean {
  const kind = sourceOf(entry, field)?.kind
  return !isDefinedInConfig(entry) || kind === 'generate' || kind === 'prompt'
}

export function editedIn(entry: Entry): 'here' | 'both' | 'plenum.yaml' {
  const free = Object.keys(entry.declared?.fields ?? {}).map((field) => isEditable(entry, field))
  return free.every(Boolean) ? 'here' : free.includes(true) ? 'both' : 'plenum.yaml'
}

export function declaredType({ kind, declared }: Entry): string | undefined {
  const source = kind === 'connection' ? declared?.fields['conn_type'] : undefined
  return source?.kind === 'literal' && typeof source.value === 'string' ? source.value : undefined
}

export function isWrittenByPlenum({ marks, number }: History): boolean {
  return writtenVersion(marks) === number
}

/**
 * Returns whether the value in Vault should still match the catalog (the copy of plenum.yaml's declarations in Vault).
 * Returns false after a change outside Plenum. Also returns false after `plenum set`, because that command does not
 * update the catalog.
 */
export function matchesCatalog(history: History): boolean {
  return isWrittenByPlenum(history) && history.marks[PENDING_SET] === undefined
}

export interface Attention {
  /** `bad` means that Airflow does not receive the entry's value. */
  readonly tone: 'warn' | 'bad'
  /** One word, for a table cell. */
  readonly label: string
  readonly text: string
}

/** The problem of a newly declared entry that the user's role does not cover yet. */
export function unappliedIssue(env: string): Attention {
  const text = `Declared, but not applied in ${env}. Ask the hub’s operator to run ${applyCommand(env)}.`
  return { tone: 'warn', label: 'missing', text }
}

/** Returns the problem to show for an entry, if any. `loss` is the reason why Airflow cannot use the entry. */
export function attentionOf(
  env: string,
  entry: Entry,
  history: History | undefined,
  loss?: string,
): Attention | undefined {
  if (history?.state !== 'there') {
    const label = history?.state ?? 'missing'
    const fix = isDefinedInConfig(entry) ? `Run ${applyCommand(env)}.` : 'Open the entry to add a value.'
    return entry.declared && { tone: 'warn', label, text: `Declared, but ${label} in ${env}. ${fix}` }
  }
  if (loss !== undefined) {
    const text = `Airflow cannot use this entry in ${env}: ${loss.replace(/, which [^"]*$/, '')}.`
    return { tone: 'bad', label: 'invalid', text }
  }
  if (!isDefinedInConfig(entry) || isWrittenByPlenum(history)) return undefined
  return wasApplied(history.marks)
    ? { tone: 'warn', label: 'drift', text: `Changed outside Plenum in ${env} since the last apply.` }
    : { tone: 'warn', label: 'pending', text: `Not applied in ${env} yet. Run plenum plan -e ${env}.` }
}
