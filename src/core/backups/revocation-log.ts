/**
 * The three copies of the revocation log. `vault-log.ts` reads and writes the first.
 *
 *   in Vault, `plenum/HUB/revocation-log`   the events that this store reflects; a snapshot has those before it
 *   `HUB.ENV.revocations.json`              beside the backups: all events, also after Vault and the machine are lost
 *   `.plenum/revocations.ENV.json`       this machine's events, for logins that cannot write the other two
 *
 * Invariant: an event enters Vault's copy only with the change that it describes. So the events that a restored store
 * lacks are those after its backup, whatever the clocks said.
 */
import { z } from 'zod'
import { MAX_FILE_SIZE, sizeText, textWithGaps } from '../../base/text/index.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { sha256 } from './archive.ts'
import type { Destination } from './destination.ts'
import { readLocal, writeLocal } from './local-files.ts'
import { mergeEvents, parseEvents, type RevocationEvent } from './revocation-events.ts'
import type { Owner } from './stored.ts'
import { BackupError } from './errors.ts'
import { parseStoredJson } from '../../base/json/stored.ts'

type Events = readonly RevocationEvent[]

export const EVENTS: z.ZodType<RevocationEvent[]> = z.unknown().transform((stored, context) => {
  const events = parseEvents(stored)
  if (events === undefined) context.addIssue('expected a list of revocation events')
  return events ?? z.NEVER
})

const LOCAL = z.object({ version: z.literal(1), events: EVENTS })

export function readLocalLog(hub: OpenHub): Events {
  return readLocal(hub, 'revocations', LOCAL)?.events ?? []
}

export function addToLocalLog(hub: OpenHub, added: Events): void {
  writeLocal(hub, 'revocations', { events: mergeEvents(readLocalLog(hub), added) })
}

export interface StoredLog {
  readonly state: 'ok' | 'missing' | 'damaged'
  readonly events: Events
  /** When it last received all of Vault's copy, in Unix ms. Undefined if it never has. */
  readonly syncedAt?: number | undefined
}

const STORED = z.object({
  version: z.literal(1),
  syncedAt: z.number().min(0).max(8e15).optional(),
  events: z.unknown(),
  sha256: z.string(),
})

export function logFileOf({ hub, environment }: Owner): string {
  return `${hub}.${environment}.revocations.json`
}

export async function readStoredLog(place: Destination, owner: Owner): Promise<StoredLog> {
  return decode(await readLogFile(place, logFileOf(owner)))
}

/** A file that is too large is an error, and not a damaged log: it could not be kept before it is replaced. */
async function readLogFile(place: Destination, file: string): Promise<Buffer | undefined> {
  const bytes = await place.read(file, MAX_FILE_SIZE)
  if (bytes !== 'too-large') return bytes
  throw new BackupError(
    'backup-place',
    `${file} in ${place.address} is larger than ${sizeText(MAX_FILE_SIZE)}: move it away`,
  )
}

/**
 * Returns the state that the file had. A damaged one is kept under another name. Two writers at once can lose an event
 * here, which the next write adds again from its other copies.
 */
export async function addToStoredLog(
  place: Destination,
  owner: Owner,
  { fromVault, others }: { readonly fromVault: Events | undefined; readonly others: Events },
): Promise<StoredLog['state']> {
  const file = logFileOf(owner)
  const bytes = await readLogFile(place, file)
  const before = decode(bytes)
  if (bytes !== undefined && before.state === 'damaged') await place.write(`${file}.damaged`, bytes)
  const events = mergeEvents(before.events, fromVault ?? [], others)
  const syncedAt = fromVault === undefined ? before.syncedAt : Date.now()
  const content = { version: 1, syncedAt, events, sha256: sumOf(events) }
  await place.write(file, Buffer.from(`${JSON.stringify(content, undefined, 2)}\n`))
  return before.state
}

function decode(bytes: Buffer | undefined): StoredLog {
  if (bytes === undefined) return { state: 'missing', events: [] }
  const { data } = STORED.safeParse(parseStoredJson(textWithGaps({ bytes })))
  const events = parseEvents(data?.events)
  if (events !== undefined && data?.sha256 === sumOf(data?.events))
    return { state: 'ok', events, syncedAt: data.syncedAt }
  return { state: 'damaged', events: [] }
}

/** Detects damage. It does not authenticate: whoever can write the file can also delete it. */
function sumOf(events: unknown): string {
  return sha256(Buffer.from(JSON.stringify(events)))
}
