/** Reports the due date and rotation state of each entry that has a rotation rule. */
import { mapBounded } from '../../base/concurrency/index.ts'
import type { LoginState, RotationRule } from '../../hub/index.ts'
import { readSecretVersions } from '../../vault/index.ts'
import { declaredEntry, type Entry, expiresAt, isLive, type Kind, versionOf } from '../entries/entry.ts'
import { type EntryOptions, inSession, type Session } from '../entries/find.ts'
import { firstWrite } from '../entries/writers.ts'
import { warnOfExpiry } from '../reconcile/expiry.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { warn } from '../runtime/observer.ts'
import { unreachableRules } from './compose-hosts.ts'
import { isHolderActive, isRunningHere, Journal } from './journal.ts'
import { loginStateOf } from './login.ts'
import { isoOrNull } from '../../base/text/time.ts'
import { parseRuleText, type RotationRecord, ruleText, type Stage } from './record.ts'

export interface Rotation {
  readonly kind: Kind
  readonly id: string
  readonly project: string
  readonly by: RotationRule['by']
  /** When the entry was last rotated, in ISO 8601. Null if it has never been rotated. */
  readonly rotatedAt: string | null
  /** When the next rotation is due, in ISO 8601. Null if the rule has no `every` or Vault has no value. */
  readonly dueAt: string | null
  readonly isDue: boolean
  /** The next stage of an unfinished rotation. */
  readonly stage: Stage | null
  /**
   * Whether the rotation has stalled. A stalled rotation is unfinished, but appears to be neither running nor waiting
   * for anything.
   */
  readonly isStopped: boolean
  /**
   * Whether the database or service accepted the current value in Vault. Null if there is nothing to test against, or
   * if the entry was never rotated or tested.
   */
  readonly login: LoginState | null
  /**
   * What is missing. `value` means that Vault has no value for the entry. `rule` means that the entry's rotation rule
   * was deleted during a rotation.
   */
  readonly lacks: 'value' | 'rule' | null
  /** When Vault will delete the value because of `delete_version_after`, in ISO 8601. */
  readonly expiresAt?: string
}

/** @throws {CommandError | VaultError} */
export function listRotations(hub: OpenHub, options: EntryOptions): Promise<Rotation[]> {
  return inSession(hub, options, 'look', async (session) => {
    const rotations = await rotationsIn(session)
    const dates = new Map(rotations.map((one) => [`${one.kind}:${one.id}`, one.expiresAt]))
    const expiries = session.hub.entries.flatMap(({ kind, id, path }) => {
      const date = dates.get(`${kind}:${id}`)
      return date === undefined ? [] : [[path, Date.parse(date)] as const]
    })
    warnOfExpiry(session.observer, session.hub, new Map(expiries))
    for (const { message, hint } of await unreachableRules(session)) warn(session.observer, message, hint)
    return rotations
  })
}

export async function rotationsIn(session: Session): Promise<Rotation[]> {
  const ruled = session.hub.entries.flatMap((entry) =>
    entry.rotate === undefined ? [] : { entry, rule: entry.rotate },
  )
  const rotations = await mapBounded(ruled, session.client.pace, async ({ entry, rule }) => {
    const { record } = await Journal.read(session, entry)
    const stored = await readSecretVersions(session.client, session.mount, entry.path, session.signal)
    return rotationOf(declaredEntry(entry, stored), rule, record)
  })
  return [...rotations, ...(await orphansIn(session))]
}

/**
 * Returns the unfinished rotations whose rule was removed. They are never resumed, so their old values may remain
 * valid.
 */
export async function orphansIn(session: Session): Promise<Rotation[]> {
  return (await Journal.orphans(session)).map(({ kind, id, record, open }) => ({
    kind,
    id,
    ...parseRuleText(open.rule),
    rotatedAt: isoOrNull(open.written[0]?.at ?? record.rotatedAt),
    dueAt: null,
    isDue: false,
    stage: open.stage,
    isStopped: true,
    login: null,
    lacks: 'rule',
  }))
}

/**
 * Returns an entry's rotation state. If the entry was never rotated, the secret is assumed to be as old as version 1,
 * because later versions may have changed only other fields.
 */
export function rotationOf(entry: Entry, rule: RotationRule, record: RotationRecord): Rotation {
  const { kind, id, project = '', stored } = entry
  const { by, everyMs } = rule
  const rotatedAt = record.open?.written[0]?.at ?? record.rotatedAt
  const oldest = stored?.versions[0]
  const createdAt = stored && oldest && Math.min(firstWrite(stored, oldest).at, stored.createdAt ?? Infinity)
  const since = isLive(stored) ? (rotatedAt ?? createdAt) : undefined
  const dueAt = since === undefined || everyMs === undefined ? null : since + everyMs
  const isDue = dueAt !== null && dueAt <= Date.now()
  const expiry = expiresAt(stored)
  return {
    kind,
    id,
    project,
    by,
    rotatedAt: isoOrNull(rotatedAt),
    dueAt: isoOrNull(dueAt),
    isDue,
    stage: record.open?.stage ?? null,
    isStopped: isStopped(record, rule) || isChanged(entry, rule, record),
    login: loginStateOf(entry, rule, rotatedAt),
    lacks: isLive(stored) ? null : 'value',
    ...(expiry === undefined ? {} : { expiresAt: new Date(expiry).toISOString() }),
  }
}

/**
 * Whether the entry or its rule changed after the rotation wrote the new value. This function sees only metadata, so it
 * must assume that any later version could have restored the old value. The next `plenum rotate` reads the actual
 * value.
 */
function isChanged(entry: Entry, rule: RotationRule, { open }: RotationRecord): boolean {
  const [written] = open?.written ?? []
  if (open === null || written === undefined) return false
  const isAsWritten = isLive(entry.stored) && versionOf(entry) === (open.confirmed ?? written.version)
  return !isAsWritten || open.rule !== ruleText(entry.project, rule)
}

/**
 * A rotation counts as stalled if it is still waiting this long after its grace period. The docs suggest waiting up to
 * seven days (`--after 7d`), so the limit is eight.
 */
const MAX_WAIT_MS = 8 * 86_400_000

/**
 * Whether an unfinished rotation has stalled. Outside the `wait` stage, a rotation counts as stalled unless it is
 * running on this machine. A process on another machine may have crashed and left tasks unable to log in.
 */
function isStopped({ open, holder }: RotationRecord, { graceMs }: RotationRule): boolean {
  if (open === null) return false
  if (open.stage !== 'wait') return holder === null || !isRunningHere(holder)
  return (holder !== null && !isHolderActive(holder)) || Date.now() - open.since > graceMs + MAX_WAIT_MS
}
