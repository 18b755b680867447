/** Compares a record of exposure with Vault, to find what the revoked host or person can still use. Changes nothing. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { RENAMED_FROM } from '../../hub/index.ts'
import { readSecretVersions, type SecretData, serverTime } from '../../vault/index.ts'
import { locateInHub } from '../apply/index.ts'
import { type HubSecretId, isLive as isValid } from '../credentials/secret-ids.ts'
import { readContent } from '../entries/content.ts'
import { type Entry, isLive, undeclaredEntry, versionOf } from '../entries/entry.ts'
import type { Session } from '../entries/find.ts'
import type { Survey } from '../entries/inventory.ts'
import { firstWrite } from '../entries/writers.ts'
import { holdersIn, KEY_SET } from '../records/key-set.ts'
import { readRecord } from '../records/vault-record.ts'
import { Journal } from '../rotation/journal.ts'
import { endOfAccess, endOfTokens, type Exposure, type LingeringTokens } from './exposure.ts'
import { listAllSecretIds } from './held-secret-ids.ts'
import { readReach } from './reach.ts'
import {
  digestIn,
  digestOf,
  droppedFields,
  type FieldSecret,
  readSecretsAt,
  secretsIn,
  structuredFields,
} from './secrets.ts'

export interface ExposedEntry {
  readonly entry: Entry
  readonly fields: readonly string[]
  /** `retire`: the entry has a safe value, but the old one still works. `unread`: it has changed, and was not read. */
  readonly needs: 'rotate' | 'retire' | 'set' | 'unread'
}

interface EntryFields {
  readonly entry: Pick<Entry, 'kind' | 'id'>
  readonly fields: readonly string[]
}

export interface Remaining {
  readonly of: string
  readonly tokens: readonly LingeringTokens[]
  readonly entries: readonly ExposedEntry[]
  /** The fields, or without fields the entries, that were deleted. Nothing shows whether their secrets were replaced first. */
  readonly deleted: readonly EntryFields[]
  /** The structured values that were edited, but not rotated. They may still have a secret that Plenum does not recognise. */
  readonly edited: readonly EntryFields[]
  readonly suspects: readonly HubSecretId[]
  readonly mayHaveShares: boolean
  /** The keys of former holders for which backups are still encrypted. */
  readonly backupKeys: readonly string[]
}

interface Seen extends Pick<Survey, 'stored'> {
  readonly live: readonly Entry[]
  /** The values that were already read, by path. Without this map, no value is read. */
  readonly values: ReadonlyMap<string, SecretData> | undefined
}

export async function findRemaining(session: Session, exposure: Exposure, seen: Seen): Promise<Remaining> {
  const { client, signal } = session
  const now = await serverTime(client, signal)
  const digests = await exposedDigests(session, exposure, seen)
  const entries = (
    await mapBounded(seen.live, client.pace, (one) => assess(session, exposure, digests, seen, one))
  ).flat()
  const secretIds = exposure.suspects.length === 0 ? [] : await listAllSecretIds(session)
  return {
    of: exposure.of,
    tokens: exposure.tokens.filter((one) => endOfTokens(one) > now),
    entries,
    ...(await findUnproven(session, exposure, seen, entries)),
    suspects: secretIds.filter((one) => exposure.suspects.includes(one.accessor) && isValid(one, now)),
    ...(await keysLeft(session, exposure)),
  }
}

/** A rekey for the same holders gives the administrator a new share. */
async function keysLeft(session: Session, { mayHaveShares, holders, at }: Exposure) {
  if (!mayHaveShares) return { mayHaveShares, backupKeys: [] }
  const { content: set } = await readRecord(KEY_SET, session)
  const gone = holders?.filter((one) => holdersIn(set)?.includes(one) === false)
  const recipients = session.target.maintenance?.backup?.recipients ?? []
  return {
    mayHaveShares: (set?.replacedAt ?? 0) < at || gone?.length === 0,
    backupKeys: recipients.filter((one) => gone?.includes(one)),
  }
}

/** Adds the secrets that were written while a batch token could read them, and earlier versions that may have come back. */
async function exposedDigests(session: Session, exposure: Exposure, { live, values }: Seen): Promise<Set<string>> {
  const digests = new Set(Object.values(exposure.secrets).flat().map(digestIn))
  if (values === undefined) return digests
  const add = async (entry: Entry, version: number): Promise<void> => {
    for (const one of await readSecretsAt(session, entry, version)) digests.add(digestOf(one, exposure.key))
  }
  await mapBounded(live, session.client.pace, async (entry) => {
    const versions = entry.path in exposure.secrets ? (entry.stored?.versions ?? []) : []
    const earlier = versions.filter(({ createdAt }) => createdAt < exposure.at)
    if (earlier.length < versions.length) for (const { version } of earlier) await add(entry, version)
  })
  for (const tokens of exposure.tokens)
    await mapBounded(live.filter(await readReach(session, [tokens.policy])), session.client.pace, async (entry) => {
      for (const { version, at } of writesOf(entry))
        if (at >= exposure.at && at <= endOfTokens(tokens)) await add(entry, version)
    })
  return digests
}

function writesOf({ stored }: Entry): { version: number; at: number }[] {
  return stored?.versions.map((one) => ({ version: one.version, at: firstWrite(stored, one).at })) ?? []
}

async function assess(
  session: Session,
  exposure: Exposure,
  digests: ReadonlySet<string>,
  { values }: Seen,
  entry: Entry,
): Promise<ExposedEntry[]> {
  const { kind, id, path, declared, stored } = entry
  const rule = declared?.rotate
  const until = endOfAccess(exposure)
  const { rotatedAt, open } = rule === undefined ? {} : (await Journal.read(session, entry)).record
  const [written] = open?.written ?? []
  if (rule !== undefined && exposure.rotated.includes(`${kind}:${id}`) && (rotatedAt ?? 0) <= until)
    return [{ entry, fields: [rule.field], needs: (written?.at ?? 0) > until ? 'retire' : 'rotate' }]
  if (values === undefined) {
    if (stored?.versions.some(({ createdAt }) => createdAt >= exposure.at))
      return [{ entry, fields: [], needs: 'unread' }]
    return path in exposure.secrets ? [{ entry, fields: [], needs: rule === undefined ? 'set' : 'rotate' }] : []
  }
  const exposedIn = (secrets: readonly FieldSecret[]): string[] => [
    ...new Set(secrets.flatMap((one) => (digests.has(digestOf(one, exposure.key)) ? one.field : []))),
  ]
  const data = values.get(path)
  const fields = exposedIn(data ? secretsIn(entry, data) : await readSecretsAt(session, entry, versionOf(entry)))
  if (fields.length > 0) return [{ entry, fields, needs: rule && fields.includes(rule.field) ? 'rotate' : 'set' }]
  // The rule may be newer than the record.
  const old = written === undefined ? [] : exposedIn(await readSecretsAt(session, entry, written.version - 1))
  return old.length === 0 ? [] : [{ entry, fields: old, needs: 'retire' }]
}

/** Finds the changes that do not show whether a secret was replaced. `listed` are the entries that are known to be exposed. */
async function findUnproven(
  session: Session,
  exposure: Exposure,
  seen: Seen,
  listed: readonly ExposedEntry[],
): Promise<Pick<Remaining, 'deleted' | 'edited'>> {
  const { live, stored, values } = seen
  const byPath = new Map(live.map((one) => [one.path, one]))
  const byName = new Map(
    live.flatMap((one) => [one.stored?.customMetadata[RENAMED_FROM], one.id].map((id) => [`${one.kind}:${id}`, one])),
  )
  const known = new Map(listed.map(({ entry, fields }) => [entry, fields]))
  const found = await mapBounded(Object.entries(exposure.secrets), session.client.pace, async ([path, traces]) => {
    const gone = await deletedAt(session, path, stored.get(path))
    const entry = byPath.get(path) ?? (gone && byName.get(`${gone.kind}:${gone.id}`))
    if (entry === undefined) return { deleted: gone && { entry: gone, fields: [] } }
    if (values === undefined || entry.stored?.versions.every(({ createdAt }) => createdAt < exposure.at)) return {}
    const data = values.get(entry.path) ?? (await readContent(session, entry))?.data
    if (data === undefined) return {}
    const dropped = droppedFields(traces, entry, data)
    const settled = [...dropped, ...(known.get(entry) ?? []), ...(await rotatedFields(session, exposure, entry))]
    const edited = structuredFields(traces, entry, data).filter((field) => !settled.includes(field))
    const some = (fields: string[]): EntryFields | undefined => (fields.length === 0 ? undefined : { entry, fields })
    return { deleted: some(dropped), edited: some(edited) }
  })
  return { deleted: found.flatMap((one) => one.deleted ?? []), edited: found.flatMap((one) => one.edited ?? []) }
}

async function rotatedFields(session: Session, exposure: Exposure, entry: Entry): Promise<string[]> {
  const rule = entry.declared?.rotate
  if (rule === undefined) return []
  const { rotatedAt } = (await Journal.read(session, entry)).record
  return (rotatedAt ?? 0) > endOfAccess(exposure) ? [rule.field] : []
}

/** An entry whose metadata was deleted too is missing from the survey, like one that the survey did not cover. */
async function deletedAt(
  { hub, client, mount, signal }: Session,
  path: string,
  surveyed: Entry['stored'],
): Promise<Pick<Entry, 'kind' | 'id'> | undefined> {
  if (surveyed !== undefined) return isLive(surveyed) ? undefined : undeclaredEntry(hub, path, surveyed)[0]
  return (await readSecretVersions(client, mount, path, signal)) === undefined ? locateInHub(hub, path) : undefined
}
