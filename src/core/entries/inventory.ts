/** Reads the metadata of all entries that the token may see, with as few requests as the server and its rights allow. */
import { placesOf, unlessDenied } from '../apply/index.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { foldersOfProject, isCopy } from '../../hub/index.ts'
import {
  listAllSecrets,
  listSecretVersions,
  readSecretVersions,
  type SecretVersions,
  VaultError,
} from '../../vault/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { declaredEntry, type Entry, isLive, undeclaredEntry } from './entry.ts'
import { type Reading, requireCurrentCheckout } from './refusals.ts'
import { visibleCopy } from './team-copies.ts'
import { unlistedPaths } from './undeclared.ts'

/** By path. */
type Seen = Map<string, SecretVersions | 'hidden' | undefined>

export interface Survey {
  readonly entries: Entry[]
  /** The paths that are declared or listed, and whose metadata the token may not read. */
  readonly hidden: readonly string[]
  /** The paths that hold copies of shared entries. */
  readonly copies: readonly string[]
  /** The metadata that was read, also of copies, by path. */
  readonly stored: ReadonlyMap<string, SecretVersions | undefined>
  /** Whether the token may list this folder. Elsewhere only declared entries are found. */
  isListed(folder: string): boolean
}

interface Narrowing {
  /** Only the folders of this project, without what other projects declare there. Default: the whole hub. */
  readonly project?: string | undefined
  /** What the caller knows already, by path. It saves the requests for single entries. */
  readonly known?: ReadonlyMap<string, SecretVersions> | undefined
}

interface Surveying extends Reading, Pick<Narrowing, 'known'> {
  readonly skipped: ReadonlySet<string>
}

/** Deleted entries are among them. @throws {CommandError | VaultError} */
export async function readInventory(reading: Reading): Promise<Entry[]> {
  return (await surveyEntries(reading)).entries
}

/** The inventory, and what may be missing from it. @throws {CommandError | VaultError} */
export async function surveyEntries(given: Reading, { project, known }: Narrowing = {}): Promise<Survey> {
  const { hub } = given
  const skipped = new Set(hub.entries.flatMap((one) => ((project ?? one.project) === one.project ? [] : one.path)))
  const reading = { ...given, known, skipped }
  const seen: Seen = new Map()
  const listed: string[] = []
  const isListed = (path: string): boolean => listed.some((folder) => path.startsWith(folder))
  const folders =
    project === undefined
      ? [
          ...placesOf(hub).map(({ folder }) => folder),
          ...hub.projects.flatMap(({ name }) => foldersOfProject(hub, name)),
        ]
      : foldersOfProject(hub, project)
  let isPartial = false
  for (const folder of new Set(folders)) {
    if (isListed(folder)) continue
    const below = await unlessDenied(() => readFolder(reading, folder))
    isPartial ||= below === 'hidden'
    if (below === 'hidden') continue
    listed.push(`${folder}/`)
    for (const [path, stored] of below) seen.set(path, stored)
  }
  if (isPartial) await requireCurrentCheckout(reading)
  const declared = new Set(hub.entries.map(({ path }) => path))
  for (const [path, stored] of await readEach(
    reading,
    [...declared].filter((one) => !isListed(one)),
  ))
    seen.set(path, stored)
  const unlisted = isPartial ? await unlistedPaths(reading) : []
  for (const [path, stored] of await readEach(
    reading,
    unlisted.filter((one) => !seen.has(one) && !isListed(one)),
  ))
    if (stored !== 'hidden') seen.set(path, stored)
  const shown = new Map([...seen].flatMap(([path, stored]) => (stored === 'hidden' ? [] : [[path, stored] as const])))
  if (listed.length === 0 && shown.size === 0)
    throw new CommandError('entry-denied', `this token may see nothing of hub ${hub.name}`, {
      hint: "ask the hub's operator for access; if the token has ended, sign in again",
    })
  const entries = [
    ...hub.entries
      .filter(({ path }) => !skipped.has(path) && (shown.has(path) || isListed(path)))
      .map((one) => declaredEntry(one, shown.get(one.path))),
    ...[...shown].flatMap(([path, stored]) =>
      stored === undefined || declared.has(path) ? [] : undeclaredEntry(hub, path, stored),
    ),
  ]
  const hidden = [...seen.keys()].filter((path) => !shown.has(path))
  const copies = [...shown].flatMap(([path, stored]) => (stored && isCopy(stored.customMetadata) ? path : []))
  return { entries, hidden, copies, stored: shown, isListed: (folder) => isListed(`${folder}/`) }
}

/** For commands that only read: a copy stands in for each shared entry that is hidden. @throws {CommandError | VaultError} */
export async function surveyWithCopies(reading: Reading): Promise<Survey> {
  const survey = await surveyEntries(reading)
  const hidden = new Set(survey.hidden)
  // A team's own entry hides a shared one with the same id from its DAGs.
  const own = new Set(survey.entries.flatMap(({ kind, id, stored }) => (isLive(stored) ? `${kind}:${id}` : [])))
  const originals = reading.hub.entries.filter(({ kind, id, path }) => hidden.has(path) && !own.has(`${kind}:${id}`))
  const found = await mapBounded(originals, reading.client.pace, (one) => visibleCopy(reading, one))
  const copies = found.filter((one) => one !== undefined)
  const replaced = new Set(copies.map(({ declared }) => declared?.path))
  return {
    ...survey,
    entries: [...survey.entries.filter(({ path }) => !replaced.has(path)), ...copies],
    hidden: survey.hidden.filter((path) => !replaced.has(path)),
  }
}

/** How a server refuses one list with all metadata, although it may give names and single entries. */
const NO_DETAILS: readonly string[] = [
  'vault-denied',
  'vault-not-found',
  'vault-unsupported',
  'vault-too-large',
  'vault-malformed-answer',
]

async function readFolder(reading: Surveying, folder: string): Promise<Seen> {
  const { hub, client, signal } = reading
  try {
    const detailed = await listSecretVersions(client, hub.vault.mount, folder, signal)
    // A server without this list may answer as for an empty folder.
    if (detailed.size > 0) return detailed
  } catch (error) {
    if (!(error instanceof VaultError) || !NO_DETAILS.includes(error.code)) throw error
  }
  const names = await listAllSecrets(client, hub.vault.mount, folder, { concurrency: client.pace, signal })
  return readEach(
    reading,
    names.map((name) => `${folder}/${name}`),
  )
}

async function readEach({ hub, client, signal, known, skipped }: Surveying, paths: readonly string[]): Promise<Seen> {
  const wanted = paths.filter((path) => !skipped.has(path))
  const read = await mapBounded(wanted, client.pace, async (path) => {
    const stored =
      known?.get(path) ?? (await unlessDenied(() => readSecretVersions(client, hub.vault.mount, path, signal)))
    return [path, stored] as const
  })
  return new Map(read)
}
