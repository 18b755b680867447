/**
 * Reads the catalogs that the user can access. A catalog is a copy in Vault of one project's declarations from
 * plenum.yaml.
 *
 * With `teams: apart`, each team writes its own catalog, so catalogs cannot be trusted. Folders and names are therefore
 * taken from plenum.yaml instead. A corrupt catalog does not affect other projects.
 */
import { mapBounded } from '../../src/base/concurrency/index.ts'
import { abridged } from '../../src/base/text/plural.ts'
import { POLICIES } from '../../src/hub/access/access-policies.ts'
import { type Catalog, catalogFolder, catalogPath } from '../../src/hub/formats/catalog-format.ts'
import {
  CatalogError,
  MAX_CATALOG_SIZE,
  parseCatalog,
  type StoredCatalog,
  trustCatalog,
} from '../../src/hub/formats/catalog-trust.ts'
import type { Catalogs } from '../model/entry.ts'
import { applyCommand } from '../format.ts'
import { MAX_PARALLEL_REQUESTS, kv } from './kv.ts'
import { expecting, isRequestFailure, RequestFailure } from './request.ts'
import { requestVault, list, readOwnCapabilities, sessions } from './session.ts'
import { hubIn, namePrefixIn, site } from './site.ts'
import { environmentPath } from '../../src/hub/access/record-rules.ts'

interface Read {
  readonly catalogs: Catalogs
  /** A warning for each project whose catalog was partly or wholly ignored, keyed by the project's name in Vault. */
  readonly ignored: ReadonlyMap<string, string>
  /** The projects that exist in Vault, but whose catalog the user cannot read or Plenum cannot use. */
  readonly hidden: ReadonlySet<string>
}

/**
 * How long catalogs are cached: long enough for one screen's requests, and short enough for an apply to show up
 * quickly.
 */
const CATALOG_TTL_MS = 5000
const recent = new WeakMap<object, Promise<Read>>()

export async function readCatalogs(env: string): Promise<Catalogs> {
  return (await readRecent(env)).catalogs
}

export async function readIgnored(env: string): Promise<Read['ignored']> {
  return (await readRecent(env)).ignored
}

export async function readHidden(env: string): Promise<Read['hidden']> {
  return (await readRecent(env)).hidden
}

/** Clears the cached catalogs and indexes, so that the next read goes to Vault. */
export function forgetCatalogs(env: string): void {
  recent.delete(sessions.get(env) ?? {})
}

function readRecent(env: string): Promise<Read> {
  const session = sessions.get(env) ?? {}
  const known = recent.get(session)
  if (known !== undefined) return known
  const reading = readAll(env)
  recent.set(session, reading)
  void reading.then(
    () => setTimeout(() => recent.delete(session), CATALOG_TTL_MS),
    () => recent.delete(session),
  )
  return reading
}

function pathOf(env: string, name: string, part?: number): string {
  return kv('data', catalogPath(hubIn(env).hub, name, part))
}

async function readAll(env: string): Promise<Read> {
  const closed = new RequestFailure(
    'denied',
    `You have no access to any project in ${env}. An administrator can grant it with plenum people.`,
  )
  const names = (await list(env, kv('metadata', catalogFolder(hubIn(env).hub))).catch(expecting('denied')))?.filter(
    (name) => !name.endsWith('/'),
  )
  if (names === undefined) throw closed
  if (names.length === 0)
    throw new RequestFailure('absent', `There are no projects in ${env} yet. Run ${applyCommand(env)} to create them.`)
  const record = kv('data', environmentPath({ name: hubIn(env).hub }))
  const may = await readOwnCapabilities(env, [record, ...names.map((name) => pathOf(env, name))])
  if (may('read', record)) await refuseOtherEnvironment(env, record)
  const ignored = new Map<string, string>()
  const report = (name: string, problem: string) =>
    ignored.set(name, `The catalog of ${projectOf(name)} in ${env} ${problem}. Run ${applyCommand(env)} to rewrite it.`)
  const skip = (name: string, error: unknown): never[] => {
    if (!(error instanceof CatalogError)) throw error
    report(name, `${error.message}. That project is not shown`)
    return []
  }
  const open = names.filter((name) => may('read', pathOf(env, name)))
  const stored = (
    await mapBounded(open, MAX_PARALLEL_REQUESTS, (name) =>
      readStored(env, name).catch((error: unknown) => skip(name, error)),
    )
  ).flat()
  const hub = { teams: await teamsOf(env, stored), vaultNames: new Set(names) }
  const [first, ...rest] = stored.flatMap(({ vaultName, ...one }) => {
    try {
      const place = { ...hub, vault: hubIn(env).vault, vaultName, project: projectOf(vaultName) }
      const { catalog, ignored: dropped } = trustCatalog(one, place)
      if (dropped.length > 0)
        report(
          vaultName,
          `contains items that are invalid or outside the project’s folders. Ignored: ${abridged(dropped, 3)}`,
        )
      return [catalog]
    } catch (error) {
      return skip(vaultName, error)
    }
  })
  if (first === undefined) throw ignored.size === 0 ? closed : new Error([...ignored.values()].join(' '))
  const shown = new Set([first, ...rest].map(({ vaultName }) => vaultName))
  const hidden = names.filter((name) => !shown.has(name) && (!open.includes(name) || ignored.has(name)))
  return { catalogs: [first, ...rest], ignored, hidden: new Set(hidden.map(projectOf)) }
}

/** Every page reads the catalogs, so none shows or changes another environment's entries under this one's name. */
async function refuseOtherEnvironment(env: string, record: string): Promise<void> {
  // An embedded store that is opened through its folder always belongs to its environment.
  if (site.environments.find(({ name }) => name === env)?.store !== undefined) return
  const found = await requestVault<{ data: { environment?: unknown } | null }>(env, 'GET', record).catch(
    expecting('absent'),
  )
  const owner = found?.data?.environment
  if (typeof owner === 'string' && owner !== env)
    throw new RequestFailure(
      'refused',
      `This Vault belongs to ${owner}, not ${env}. Check plenum.yaml and VAULT_ADDR, then restart plenum ui.`,
    )
}

type Named = StoredCatalog & Pick<Catalog, 'vaultName'>

/**
 * Reads a project's catalog, and returns it as a list of one. The list is empty if the project was removed: Vault still
 * lists the catalog's path, but the catalog is deleted.
 * @throws {CatalogError}
 */
async function readStored(env: string, vaultName: string): Promise<Named[]> {
  let size = 0
  const read = async (part: number) => {
    const found = await requestVault<{ data: { json?: unknown } | null }>(
      env,
      'GET',
      pathOf(env, vaultName, part),
    ).catch((error: unknown) => {
      if (isRequestFailure(error, 'refused')) throw new CatalogError('cannot be read', { cause: error })
      return expecting('absent')(error)
    })
    if (found === undefined) return undefined
    const json = typeof found.data?.json === 'string' ? found.data.json : ''
    size += json.length
    if (size > MAX_CATALOG_SIZE) throw new CatalogError('is too large')
    return parseCatalog(json)
  }
  const head = await read(1)
  if (head === undefined) return []
  const parts = [head]
  while (parts.length < head.parts) {
    const next = await read(parts.length + 1)
    if (next === undefined) throw new CatalogError('is incomplete')
    parts.push(next)
  }
  return [{ ...head, vaultName, entries: parts.flatMap(({ entries }) => entries) }]
}

export function projectOf(vaultName: string): string {
  return site.layout.renamed.find((one) => one.vaultName === vaultName)?.project ?? vaultName
}

/**
 * Returns the `teams:` mode that was last applied in this environment. It may differ from the mode in plenum.yaml.
 *
 * The mode comes from the catalogs. In `apart` mode, however, a team can edit its catalog to claim that teams are not
 * isolated. If plenum.yaml says `apart`, such a claim is accepted only if Airflow's hub-wide read policy exists in
 * Vault.
 */
async function teamsOf(env: string, stored: readonly Named[]): Promise<Catalog['teams']> {
  if (stored.some(({ teams }) => teams === 'apart')) return 'apart'
  const claimed = stored[0]?.teams ?? 'together'
  if (site.layout.teams !== 'apart') return claimed
  const common = await requestVault(env, 'GET', `${POLICIES}/${namePrefixIn(env)}airflow`).catch(
    expecting('absent', 'denied'),
  )
  return common === undefined ? 'apart' : claimed
}
