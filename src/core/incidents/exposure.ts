/**
 * The record of what a revoked host or person may still have. There is one for each, which stays until somebody closes it.
 *
 * Invariant: only logins that can read every entry can read a record, because its digests let a reader test guesses.
 */
import * as z from 'zod'
import { mapBounded } from '../../base/concurrency/index.ts'
import { type Hub, ownFolder } from '../../hub/index.ts'
import { listSecrets } from '../../vault/index.ts'
import type { Session } from '../entries/find.ts'
import { changeRecord, readRecord, type VaultRecord } from '../records/vault-record.ts'
import { setExposed } from '../rotation/exposed.ts'

/** The batch tokens of one role. */
export interface LingeringTokens {
  readonly policy: string
  readonly expiresAt: number
  /** When a revocation of the whole role blocked them. */
  readonly blockedAt?: number | undefined
}

/** Times are in Unix ms, by Vault's clock. */
export interface Exposure {
  /** `host:NAME` or `person:NAME`. */
  readonly of: string
  readonly at: number
  readonly closedAt?: number | undefined
  readonly tokens: readonly LingeringTokens[]
  readonly key: string
  /** The secrets that were readable, by the entry's path. Each is a `traceOf`, or only a digest. */
  readonly secrets: Readonly<Record<string, readonly string[]>>
  /** The readable entries (`kind:id`) whose old value works until a rotation retires it. */
  readonly rotated: readonly string[]
  /** The accessors of secret IDs whose owner is unknown. */
  readonly suspects: readonly string[]
  /** The machines whose secret IDs were ended, in lower case. */
  readonly machines: readonly string[]
  readonly mayHaveShares: boolean
  /** For an administrator: the public keys of all holders of that time, any of which may be theirs. */
  readonly holders?: readonly string[] | undefined
}

const EXPOSURE = z.object({
  of: z.string(),
  at: z.number(),
  closedAt: z.number().optional(),
  tokens: z.array(z.object({ policy: z.string(), expiresAt: z.number(), blockedAt: z.number().optional() })),
  key: z.base64(),
  secrets: z.record(z.string(), z.array(z.string())),
  rotated: z.array(z.string()),
  suspects: z.array(z.string()),
  machines: z.array(z.string()),
  mayHaveShares: z.boolean(),
  holders: z.array(z.string()).optional(),
})

export const exposuresFolder = (hub: Pick<Hub, 'name'>): string => `${ownFolder(hub)}/exposures`

function recordOf(of: string): VaultRecord<Exposure | undefined> {
  return { pathOf: (hub) => `${exposuresFolder(hub)}/${of}`, schema: EXPOSURE, empty: undefined, isLarge: true }
}

export const endOfTokens = ({ expiresAt, blockedAt = expiresAt }: LingeringTokens): number =>
  Math.min(expiresAt, blockedAt)

/** Returns when the host or person could last read Vault. */
export function endOfAccess({ at, tokens }: Exposure): number {
  return Math.max(at, ...tokens.map(endOfTokens))
}

export async function readExposure(session: Session, of: string): Promise<Exposure | undefined> {
  return (await readRecord(recordOf(of), session)).content
}

export async function listOpenExposures(session: Session): Promise<Exposure[]> {
  const { hub, client, mount, signal } = session
  const names = await listSecrets(client, mount, exposuresFolder(hub), signal)
  const all = await mapBounded(names, client.pace, (of) => readExposure(session, of))
  return all.flatMap((one) => (one === undefined || one.closedAt !== undefined ? [] : one))
}

export async function changeExposure(
  session: Session,
  of: string,
  change: (stored: Exposure | undefined) => Exposure | undefined,
): Promise<void> {
  await changeRecord(recordOf(of), session, change)
  const saved = await readExposure(session, of)
  if (saved !== undefined) await setExposed(session, { of, until: endOfAccess(saved), entries: saved.rotated })
}

/** Does nothing if the host or person was revoked again after `seen` was read. */
export function closeExposure(session: Session, seen: Exposure, closedAt: number): Promise<void> {
  const nothing = { tokens: [], secrets: {}, rotated: [], suspects: [], mayHaveShares: false, holders: undefined }
  return changeExposure(session, seen.of, (stored) =>
    stored?.at === seen.at ? { ...stored, ...nothing, closedAt } : undefined,
  )
}

/** Records that these policies deny everything since `at`. Without `at`, records that their tokens work again. */
export async function markBlocked(session: Session, policies: readonly string[], at?: number): Promise<void> {
  const isAffected = ({ policy, blockedAt }: LingeringTokens): boolean =>
    policies.includes(policy) && (at === undefined || blockedAt === undefined)
  const mark = (one: LingeringTokens): LingeringTokens => (isAffected(one) ? { ...one, blockedAt: at } : one)
  for (const { of, tokens } of await listOpenExposures(session))
    if (tokens.some(isAffected))
      await changeExposure(session, of, (stored) => stored && { ...stored, tokens: stored.tokens.map(mark) })
}
