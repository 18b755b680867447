/**
 * Replaces the entries and projects in a copy of the hub with those that were last applied.
 *
 * Invariant: pipelines write the catalogs, so the result decides only what is checked. No job acts on its rules.
 */
import { resolve } from 'node:path'
import { mapBounded } from '../../base/concurrency/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { parseRecord } from '../../base/json/record.ts'
import type { Catalog } from '../../hub/formats/catalog-format.ts'
import { CatalogError, parseCatalog, trustCatalog } from '../../hub/formats/catalog-trust.ts'
import {
  catalogFolder,
  catalogPath,
  type DeclaredEntry,
  type Hub,
  isProjectName,
  type Project,
} from '../../hub/index.ts'
import { listSecrets, readSecret, type VaultClient } from '../../vault/index.ts'
import { unlessDenied, capabilitiesOn } from './unreadable.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { abridged } from '../../base/text/plural.ts'

/** The limit for all parts of one catalog, in characters. */
const MAX_CATALOG_SIZE = 20_000_000

interface Access {
  readonly hub: Hub
  readonly client: VaultClient
  readonly signal: AbortSignal
}

/** Returns the copy itself if Vault has no catalog. @throws {CommandError | VaultError} */
export async function readAppliedHub(at: Access): Promise<Hub> {
  const { hub, client, signal } = at
  const listed = await unlessDenied(() => listSecrets(client, hub.vault.mount, catalogFolder(hub.name), signal))
  if (listed === 'hidden') throw unreadable("the service's policy does not let it read the applied entries")
  const names = new Set(listed.filter(isProjectName))
  const found = await mapBounded([...names], client.pace, (name) =>
    readProject(at, name, names).catch((error: unknown) => {
      throw error instanceof CatalogError ? unreadable(`the catalog of project ${name} ${error.message}`) : error
    }),
  )
  const catalogs = found.filter((one) => one !== undefined)
  if (catalogs.length === 0) return hub
  if (new Set(catalogs.map(({ project }) => project)).size < catalogs.length)
    throw unreadable('two catalogs name the same project')
  return {
    ...hub,
    projects: catalogs.map(({ project: name, vaultName, owner }) => ({ name, vaultName, owner: owner ?? undefined })),
    entries: catalogs.flatMap((catalog) => entriesOf(hub, catalog)),
  }
}

export interface VisibleHub {
  readonly hub: Hub
  /** Says which catalogs were left out, in whole or in part, because they are invalid. */
  readonly warnings: readonly string[]
  /** Whether there are projects that the token may not see. */
  readonly hidesProjects: boolean
}

/**
 * Like `readAppliedHub`, but with only the projects that the token may see. One team's catalog must not affect the
 * others, so what is invalid is left out, and a project is named as in `named`, whatever its catalog says.
 * @throws {CommandError | VaultError}
 */
export async function readVisibleHub(at: Access, named: readonly Project[]): Promise<VisibleHub> {
  const { hub, client, signal } = at
  const listed = await unlessDenied(() => listSecrets(client, hub.vault.mount, catalogFolder(hub.name), signal))
  const names = new Set(listed === 'hidden' ? [] : listed.filter(isProjectName))
  if (listed !== 'hidden' && names.size === 0)
    throw new CommandError('environment-not-applied', 'there are no projects yet', { hint: `run ${plenum('apply')}` })
  const pathOf = (name: string): string => `${hub.vault.mount}/data/${catalogPath(hub.name, name)}`
  const may = names.size === 0 ? () => false : await capabilitiesOn(client, [...names].map(pathOf), signal)
  const visible = [...names].filter((name) => may(pathOf(name), 'read') !== false)
  if (visible.length === 0)
    throw new CommandError('entry-denied', 'you have no access to any project', {
      hint: `ask the hub's operator to run ${plenum('people add')}`,
    })
  const warnings: string[] = []
  const found = await mapBounded(visible, client.pace, (vaultName) => {
    const project = named.find((one) => (one.vaultName ?? one.name) === vaultName)?.name ?? vaultName
    const report = (text: string): undefined => void warnings.push(`the catalog of project ${project} ${text}`)
    return readProject(at, vaultName, names, { project, report }).catch((error: unknown) => {
      if (!(error instanceof CatalogError)) throw error
      return report(`${error.message}, so the project is not shown`)
    })
  })
  const catalogs = found.filter((one) => one !== undefined)
  const projects = catalogs.map(({ project: name, vaultName, owner, newIds }) => ({
    name,
    vaultName,
    owner: owner ?? undefined,
    newIds,
  }))
  const entries = catalogs.flatMap((catalog) => entriesOf(hub, catalog))
  return { hub: { ...hub, projects, entries }, warnings, hidesProjects: visible.length < names.size }
}

function unreadable(why: string): CommandError {
  return new CommandError('job-outdated', why, { hint: `run ${plenum('apply')} as the operator` })
}

/** Returns undefined for a project that was removed. */
async function readProject(
  { hub, client, signal }: Access,
  vaultName: string,
  vaultNames: ReadonlySet<string>,
  lenient?: { readonly project: string; readonly report: (text: string) => void },
): Promise<Catalog | undefined> {
  const { vault, teams = 'together' } = hub
  let size = 0
  const readPart = async (part: number): Promise<string | undefined> => {
    const read = await readSecret(client, vault.mount, catalogPath(hub.name, vaultName, part), { signal })
    if (read.kind !== 'found') return undefined
    const { json } = read.data.reveal()
    const text = typeof json === 'string' ? json : ''
    size += text.length
    if (size > MAX_CATALOG_SIZE) throw new CatalogError('is too large')
    return text
  }
  const json = await readPart(1)
  if (json === undefined) return undefined
  const first = parseCatalog(json)
  const project = lenient?.project ?? String(parseRecord(json)?.['project'])
  if (!isProjectName(project)) throw new CatalogError('is damaged')
  const parts = [first.entries]
  for (let part = 2; part <= first.parts; part += 1) parts.push(parseCatalog((await readPart(part)) ?? '').entries)
  const place = { project, vaultName, vault, teams, vaultNames } as const
  const { catalog, ignored } = trustCatalog({ ...first, entries: parts.flat() }, place)
  if (ignored.length > 0 && lenient === undefined) throw new CatalogError(`has an invalid ${ignored[0]}`)
  if (ignored.length > 0) lenient?.report(`has invalid items, which are not shown: ${abridged(ignored, 3)}`)
  return catalog
}

function entriesOf({ file, folder }: Hub, { project, entries }: Catalog): DeclaredEntry[] {
  return entries.map((entry) => {
    const fields = Object.entries(entry.fields).map(
      ([name, one]) => [name, one.kind === 'file' ? { ...one, path: resolve(folder, one.path) } : one] as const,
    )
    return { ...entry, project, fields: new Map(fields), at: { file, line: 1, column: 1 } }
  })
}
