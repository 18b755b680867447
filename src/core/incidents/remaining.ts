/** Compares a record of exposure with Vault, to find what the revoked host or person can still use. Changes nothing. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { RENAMED_FROM } from '../../hub/index.ts'
import { type SecretData, serverTime } from '../../vault/index.ts'
import { type HubSecretId, isLive as isValid } from '../credentials/secret-ids.ts'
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
import { digestOf, type FieldSecret, readSecretsAt, secretsIn } from './secrets.ts'

export interface ExposedEntry {
  readonly entry: Entry
  readonly fields: readonly string[]
  /** `retire`: the entry has a safe value, but the old one still works. `unread`: it has changed, and was not read. */
  readonly needs: 'rotate' | 'retire' | 'set' | 'unread'
}

export interface Remaining {
  readonly of: string
  readonly tokens: readonly LingeringTokens[]
  readonly entries: readonly ExposedEntry[]
  /** The entries that were deleted. Their last version cannot be read, so it may still have the exposed secret. */
  readonly deleted: readonly Entry[]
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
  const entries = await mapBounded(seen.live, client.pace, (entry) => assess(session, exposure, digests, seen, entry))
  const secretIds = exposure.suspects.length === 0 ? [] : await listAllSecretIds(session)
  return {
    of: exposure.of,
    tokens: exposure.tokens.filter((one) => endOfTokens(one) > now),
    entries: entries.flat(),
    deleted: deletedEntries(session, exposure, seen),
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
  const digests = new Set(Object.values(exposure.secrets).flat())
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

function deletedEntries({ hub }: Session, exposure: Exposure, { live, stored }: Seen): Entry[] {
  const moved = new Set(
    live.flatMap((one) => [one.id, one.stored?.customMetadata[RENAMED_FROM]].map((id) => `${one.kind}:${id}`)),
  )
  return [...stored]
    .flatMap(([path, one]) => (one && !isLive(one) && path in exposure.secrets ? undeclaredEntry(hub, path, one) : []))
    .filter((one) => !moved.has(`${one.kind}:${one.id}`))
}
