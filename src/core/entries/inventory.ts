/**
 * Reads the metadata of all entries that the token may see, using as few requests as the server and the token's
 * permissions allow.
 */
import { entryFoldersOf, unlessDenied } from '../apply/index.ts'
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

/** Version metadata by path. */
type MetadataByPath = Map<string, SecretVersions | 'hidden' | undefined>

export interface Survey {
  readonly entries: Entry[]
  /** The paths whose metadata the token may not read. They are known from plenum.yaml or from a folder listing. */
  readonly hidden: readonly string[]
  /** The paths that contain copies of shared entries. */
  readonly copies: readonly string[]
  /** All metadata that was read, keyed by path. Includes the copies of shared entries. */
  readonly stored: ReadonlyMap<string, SecretVersions | undefined>
  /** Checks whether the token may list this folder. If not, only the folder's declared entries are found. */
  isListed(folder: string): boolean
  /** Set if some metadata came from `recall`: when the oldest of it was read, in Unix ms. */
  readonly recalledAt?: number | undefined
}

/** Metadata from an earlier time, by path. */
export interface Recalled {
  readonly known: ReadonlyMap<string, SecretVersions>
  readonly at: number | undefined
}

/** With more entries than this, reading each one's metadata would keep a page waiting. */
const MAX_WITHOUT_RECALL = 100

export interface SurveyOptions {
  /** `total` is an estimate, because Vault may also have undeclared entries. */
  readonly onProgress?: ((done: number, total: number) => void) | undefined
  /**
   * Reads only this project's folders, and skips any entry in them that another project declares. Default: the whole
   * hub.
   */
  readonly project?: string | undefined
  /** Metadata that the caller already has, by path. These entries are not requested again individually. */
  readonly known?: ReadonlyMap<string, SecretVersions> | undefined
  /** Supplies older metadata in place of `known`. Called only for many entries that Vault cannot list with theirs. */
  readonly recall?: (() => Promise<Recalled>) | undefined
}

interface SurveyContext extends Reading {
  /** Returns the metadata that saves reading some of the paths. */
  readonly knownFor: (paths: readonly string[]) => Promise<SurveyOptions['known']>
  readonly skipped: ReadonlySet<string>
  readonly onRead: (entries: number) => void
}

/** Returns all entries that the token may see, including deleted ones. @throws {CommandError | VaultError} */
export async function readInventory(reading: Reading): Promise<Entry[]> {
  return (await surveyEntries(reading)).entries
}

/**
 * Returns the visible entries, along with the paths and folders that the token could not read.
 * @throws {CommandError | VaultError}
 */
export async function surveyEntries(
  given: Reading,
  { project, known, recall, onProgress }: SurveyOptions = {},
): Promise<Survey> {
  const { hub } = given
  const skipped = new Set(hub.entries.flatMap((one) => ((project ?? one.project) === one.project ? [] : one.path)))
  let done = 0
  const onRead = (entries: number): void => {
    done += entries
    onProgress?.(done, Math.max(done, hub.entries.length - skipped.size))
  }
  let recalled: Promise<Recalled> | undefined
  let recalledAt: number | undefined
  const knownFor: SurveyContext['knownFor'] = async (paths) => {
    const count = paths.length
    if (recall === undefined || count === 0 || Math.max(count, hub.entries.length) <= MAX_WITHOUT_RECALL) return known
    recalled ??= recall()
    const earlier = await recalled
    if (paths.some((path) => earlier.known.has(path))) recalledAt = earlier.at
    return earlier.known
  }
  const reading = { ...given, knownFor, skipped, onRead }
  const seen: MetadataByPath = new Map()
  const listed: string[] = []
  const isListed = (path: string): boolean => listed.some((folder) => path.startsWith(folder))
  const folders =
    project === undefined
      ? [
          ...entryFoldersOf(hub).map(({ folder }) => folder),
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
    throw new CommandError('entry-denied', `this token may not see any entries of hub ${hub.name}`, {
      hint: "ask the hub's operator for access, or log in again if the token has expired",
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
  return { entries, hidden, copies, stored: shown, isListed: (folder) => isListed(`${folder}/`), recalledAt }
}

/**
 * Like `surveyEntries`, but if the token may not see a shared entry, the team's copy is returned in its place. Use this
 * only in read-only commands.
 * @throws {CommandError | VaultError}
 */
export async function surveyWithCopies(reading: Reading, options: SurveyOptions = {}): Promise<Survey> {
  const survey = await surveyEntries(reading, options)
  const hidden = new Set(survey.hidden)
  // If a team has its own entry with the same ID, its DAGs get that entry instead of the shared one.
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

/**
 * The error codes with which a server may reject a list request that also asks for metadata. Such a server may still
 * allow a plain list request and reads of single entries.
 */
const NO_DETAILS: readonly string[] = [
  'vault-denied',
  'vault-not-found',
  'vault-unsupported',
  'vault-too-large',
  'vault-malformed-answer',
]

async function readFolder(reading: SurveyContext, folder: string): Promise<MetadataByPath> {
  const { hub, client, signal } = reading
  try {
    const detailed = await listSecretVersions(client, hub.vault.mount, folder, signal, { onPage: reading.onRead })
    // Trust only a non-empty result. A server that cannot list with metadata may respond as if the folder were empty.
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

async function readEach(
  { hub, client, signal, knownFor, skipped, onRead }: SurveyContext,
  paths: readonly string[],
): Promise<MetadataByPath> {
  const wanted = paths.filter((path) => !skipped.has(path))
  const known = await knownFor(wanted)
  const read = await mapBounded(wanted, client.pace, async (path) => {
    const stored =
      known?.get(path) ?? (await unlessDenied(() => readSecretVersions(client, hub.vault.mount, path, signal)))
    onRead(1)
    return [path, stored] as const
  })
  return new Map(read)
}
