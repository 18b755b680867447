/**
 * Finds entries that plenum.yaml does not declare. Used where listing all entries would be too slow, or where the token
 * may not list the folders.
 */
import { checkVariableKey } from '../../airflow/index.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { parseRecord } from '../../base/json/record.ts'
import { changeListPath, indexPath } from '../../hub/formats/entry-index.ts'
import { foldersOfProject, newIdsOf, OBJECT_KINDS, objectFolder, vaultNameOf } from '../../hub/index.ts'
import { isFromUi, isImportedOrSynced, isMarkedFor } from '../../hub/formats/marks.ts'
import { listAllSecrets, readSecret, readSecretVersions } from '../../vault/index.ts'
import { MAX_PARTS } from '../apply/applied-catalog.ts'
import { entryFoldersOf, unlessDenied } from '../apply/index.ts'
import { parseChangeList } from '../store/index.ts'
import { type Entry, isLive, undeclaredEntry } from './entry.ts'
import { readGrants, type Reading } from './refusals.ts'

/** Returns the visible entries that were created in the web UI and are not declared yet. @throws {VaultError} */
export async function awaitingDeclaration(reading: Reading, withImports = false): Promise<Entry[]> {
  const { hub, client, signal } = reading
  const { mount } = hub.vault
  const paths = new Set<string>()
  const listed: string[] = []
  const common = entryFoldersOf(hub).map(({ folder }) => folder)
  for (const folder of new Set([...common, ...hub.projects.flatMap(({ name }) => foldersOfProject(hub, name))])) {
    if (listed.some((above) => folder.startsWith(`${above}/`))) continue
    const names = await unlessDenied(() => listAllSecrets(client, mount, folder, { concurrency: client.pace, signal }))
    if (names === 'hidden') continue
    listed.push(folder)
    for (const name of names) paths.add(`${folder}/${name}`)
  }
  if (!common.every((folder) => listed.includes(folder)))
    for (const path of await unlistedPaths(reading)) paths.add(path)
  for (const { path, copies = [] } of hub.entries) for (const one of [path, ...copies]) paths.delete(one)
  const found = await mapBounded([...paths].sort(), client.pace, async (path) => {
    const stored = await unlessDenied(() => readSecretVersions(client, mount, path, signal))
    if (stored === 'hidden' || stored === undefined || !isLive(stored)) return []
    const marks = stored.customMetadata
    const isImport = withImports && isImportedOrSynced(marks) && isMarkedFor(marks, hub.name)
    return isImport || isFromUi(marks, hub.name) ? undeclaredEntry(hub, path, stored) : []
  })
  return found.flat()
}

/**
 * Returns the paths of entries that the user cannot find by listing folders.
 *
 * With `teams: together`, all projects use the same folders. A member of one project may add entries to those folders,
 * but may not list them. The paths therefore come from the project's index and from its list of recent changes. Other
 * users can write to both sources, so only paths with the project's prefix are trusted.
 * @throws {VaultError}
 */
export async function unlistedPaths(reading: Reading): Promise<string[]> {
  const { hub } = reading
  if (hub.teams === 'apart') return []
  const paths = new Set<string>()
  for (const project of new Set((await readGrants(reading)).flatMap((grant) => grant.project ?? []))) {
    const prefix = newIdsOf(hub, project)
    if (prefix === null) continue
    const starts = OBJECT_KINDS.map((kind) => `${objectFolder(hub.vault, kind)}/${prefix}`)
    for (const path of await publishedPaths(reading, vaultNameOf(hub, project)))
      if (starts.some((start) => path.startsWith(start)) && checkVariableKey(path)?.severity !== 'error')
        paths.add(path)
  }
  return [...paths]
}

async function publishedPaths({ hub, client, signal }: Reading, vaultName: string): Promise<string[]> {
  const jsonAt = async (path: string): Promise<unknown> => {
    const read = await unlessDenied(() => readSecret(client, hub.vault.mount, path, { signal }))
    return read !== 'hidden' && read.kind === 'found' ? read.data.reveal()['json'] : undefined
  }
  const paths = parseChangeList(await jsonAt(changeListPath(hub.name, vaultName))).map(({ path }) => path)
  for (let part = 1; part <= MAX_PARTS; part += 1) {
    const { entries, parts } = parseRecord(String(await jsonAt(indexPath(hub.name, vaultName, part)))) ?? {}
    for (const row of Array.isArray(entries) ? (entries as unknown[]) : []) {
      const { path }: Record<string, unknown> = { ...(row as object) }
      if (typeof path === 'string') paths.push(path)
    }
    if (typeof parts !== 'number' || part >= parts) break
  }
  return paths
}
