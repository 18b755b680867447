/**
 * Manages the three copies of the revocation log. `vault-log.ts` reads and writes the copy in Vault.
 *
 * - `plenum/HUB/revocation-log` in Vault: the events that were applied to this Vault. Every snapshot includes it.
 * - `HUB.ENV.revocations.json` next to the backups: all events. This copy survives the loss of Vault and the machine.
 * - `revocations.ENV.json`: this machine's events, for users who cannot write the other two copies.
 *
 * Invariant: an event is added to Vault's copy only together with the change that it describes. After a restore,
 * Vault's copy therefore lacks exactly the events that happened after the backup. No timestamps need to be compared.
 */
import * as z from 'zod'
import { MAX_FILE_SIZE, sizeText, decodeLossy } from '../../base/text/index.ts'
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
  /** When this log was last synced with Vault's copy, in Unix ms. Undefined if it never was. */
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

/**
 * Reads the revocation log from a backup destination. Throws if the file is too large, instead of treating it as
 * damaged. Plenum saves a copy before replacing a damaged file, and it cannot copy an oversized one.
 */
async function readLogFile(place: Destination, file: string): Promise<Buffer | undefined> {
  const bytes = await place.read(file, MAX_FILE_SIZE)
  if (bytes !== 'too-large') return bytes
  throw new BackupError(
    'backup-place',
    `${file} in ${place.address} is larger than ${sizeText(MAX_FILE_SIZE)}: move the file elsewhere`,
  )
}

/**
 * Adds events to the revocation log at a backup destination. Returns whether the log file was intact, missing or
 * damaged before the write. A damaged file is saved under another name.
 *
 * Concurrent writes can lose an event. The next write restores that event from Vault's log or the local log.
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
  const { data } = STORED.safeParse(parseStoredJson(decodeLossy({ bytes })))
  const events = parseEvents(data?.events)
  if (events !== undefined && data?.sha256 === sumOf(data?.events))
    return { state: 'ok', events, syncedAt: data.syncedAt }
  return { state: 'damaged', events: [] }
}

/**
 * Returns a checksum that detects accidental corruption. A signature would add no protection, because an attacker who
 * can edit the file could simply delete it.
 */
function sumOf(events: unknown): string {
  return sha256(Buffer.from(JSON.stringify(events)))
}
