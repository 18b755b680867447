/** Reads one entry from both Vaults and plans its promotion. Writes nothing. */
import { ApplyError } from '../../core/apply/index.ts'
import { fieldsOf, HubReferenceError, interruptedHistory, isCopy, isMarkedForOther } from '../../hub/index.ts'
import { canonicalJson } from '../../base/sensitive/index.ts'
import { readVersions, type SecretData } from '../../vault/index.ts'
import { type Changes, differences, type Values } from '../../core/entries/content.ts'
import { type Entry, isInSync, isLive, type Kind, notMovedHint, notMoved, versionOf } from '../../core/entries/entry.ts'
import { stateOf } from '../../vault/kv2-history.ts'
import { kvState } from '../../vault/kv2-mount.ts'
import { COMMAND_SOURCE, SOURCE } from '../../hub/formats/marks.ts'
import { needsDeclaration } from '../../core/entries/summary.ts'
import { hasRevoked, type RevertedField, revertsText, samplesText } from '../../core/plan/index.ts'
import type { RevokedValues } from '../../core/replaced/index.ts'
import { checkVersions } from './returns.ts'
import { dueVersions, type Version } from './versions-to-copy.ts'
import { promotedMarks } from './marks.ts'
import { type PromotionRecord, recordAfterRenames, recordIn, recordMark } from './record.ts'
import { isFromVault, type ReusedField, reusedFields, targetValues, withTargetValues } from './target-values.ts'
import { shape, type Shaped } from './shape.ts'
import { addressOfEntry, newestData, pathIn, type Side } from './side.ts'
import { METADATA_HINT, metadataProblem } from '../../hub/formats/metadata-limits.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { envNameOf } from '../../hub/env-var-entry.ts'
import { isOnlyHere } from './only-there.ts'

/** One line of the promotion plan. Contains no values. */
export interface PromotionStep {
  readonly kind: Kind
  readonly id: string
  /** The name of the environment variable that the entry is. */
  readonly envVar?: string
  /**
   * `mark`: only the entry's metadata and shared copies need updating.
   * `conflict`: someone set the value directly in the target.
   * `held`: the target would get the source's secret or loopback host.
   * `blocked`: a manual fix is needed first.
   * `skip`: the entry is not meant to be promoted.
   */
  readonly action: 'create' | 'update' | 'mark' | 'unchanged' | 'conflict' | 'held' | 'blocked' | 'skip'
  /** Why the entry is held back, blocked, skipped or in conflict. */
  readonly reason: string | null
  /** The latest version in the target, or 0 if there is none. */
  readonly follows: number
  /** The source versions to write. */
  readonly versions: readonly number[]
  /** The source versions that are skipped because they are deleted or destroyed. */
  readonly gone: readonly number[]
  /**
   * Whether the promotion skips the older source versions. They are skipped if the target's current value was not
   * promoted from this source. They are also skipped if one of them would bring back a value that the target has
   * replaced, or if the entry has `entered` or `kept` fields.
   */
  readonly leavesHistory: boolean
  /** The fields that will change in the target's existing value. */
  readonly fields: readonly string[]
  /**
   * The fields that are not copied from the source, because plenum.yaml sets their values for the target environment.
   */
  readonly own: readonly string[]
  /** The fields whose values the user entered for the target. */
  readonly entered?: readonly string[]
  /** The fields that keep the target's value, because it was entered during an earlier promotion. */
  readonly kept?: readonly string[]
  /** The fields that would revert to an earlier value. `--overwrite` allows that, unless the value was revoked. */
  readonly returns?: readonly RevertedField[]
}

export interface PlannedEntry {
  readonly step: PromotionStep
  /** The source entry. Undefined if nothing is copied from the source. */
  readonly source: Entry | undefined
  readonly target: Entry
  readonly due: readonly Version[]
  readonly reused?: readonly ReusedField[]
}

export interface PromotionContext {
  readonly from: Side
  readonly to: Side
  /** Whether the user named the entries to promote. */
  readonly isNamed: boolean
  /** The values that the user entered, by path in the target. */
  readonly answers: ReadonlyMap<string, Changes>
  /** The result of `pendingRenames`. */
  readonly renames: ReadonlyMap<string, string>
  readonly newest: boolean
  readonly overwrite: boolean
  /** Whether the target may get the source's secrets and loopback hosts. */
  readonly shares: boolean
  readonly revoked: readonly RevokedValues[]
  /** The entries that have already been planned, by path. */
  readonly planned: ReadonlyMap<string, PlannedEntry>
}

/** Plans the promotion of one entry. `entry.path` is its path in the target. @throws {VaultError} */
export async function planEntry(entry: Entry, promoting: PromotionContext): Promise<PlannedEntry> {
  const { from, to } = promoting
  const source = from.entries.get(pathIn(from, to, entry))
  const target = to.entries.get(entry.path) ?? { ...entry, declared: undefined, stored: to.unwritten.get(entry.path) }
  const stays = promotionSkipReason(source, target, promoting)
  const isDecided = target.declared?.external === false
  const marks = target.stored?.customMetadata ?? {}
  if (isCopy(marks) || isOfOtherHub(target, to))
    return idle(
      target,
      'blocked',
      `its path in ${to.environment} is already in use, either by another hub or by a copy of a shared entry`,
    )
  const misplaced = notMoved(to.hub, target, to.byAddress.get(addressOfEntry(target)) ?? [])
  if (misplaced !== undefined) return idle(target, 'blocked', `${misplaced}: ${notMovedHint()}`)
  // If plenum.yaml defines the entry's whole value, the entry can be created without copying anything from the source.
  // Create it, so that a new environment gets all of its entries.
  const isToMake = isDecided && (versionOf(target) === 0 || isUnfinished(target, from.environment))
  if (stays !== undefined && !isToMake) return idle(target, 'skip', stays)
  const rename = promoting.renames.get(addressOfEntry(target))
  if (rename !== undefined) return idle(target, 'blocked', `its rename is unfinished: run \`${rename}\` first`)
  for (const field of target.declared?.fields.values() ?? []) {
    const other = field.kind === 'vault' ? promoting.planned.get(field.path) : undefined
    if (other?.step.action === 'held' && !isLive(other.target.stored))
      return idle(target, 'held', `gets a value from ${other.target.id}, which is held back`)
  }
  const carried = stays === undefined ? source : undefined
  const interrupted = carried && interruptedHistory(carried.stored?.customMetadata ?? {}, versionOf(carried))
  if (interrupted !== undefined)
    return idle(target, 'blocked', `in ${from.environment}, ${interrupted}: run that command again first`)
  const marking = { hub: to.hub, from: from.environment, source: carried, target }
  const problem = metadataProblem(promotedMarks(marking, marks, versionOf(target) + 1))
  if (problem !== undefined) return idle(target, 'blocked', `${problem}: ${METADATA_HINT}`)
  try {
    return await planWrite(carried, target, promoting)
  } catch (error) {
    if (!(error instanceof ApplyError || error instanceof HubReferenceError)) throw error
    return idle(target, 'blocked', error.message.replaceAll('\n', '; '))
  }
}

function promotionSkipReason(
  source: Entry | undefined,
  target: Entry,
  { from, to, isNamed }: PromotionContext,
): string | undefined {
  for (const [{ hub, environment }, entry] of [
    [to, target],
    [from, source],
  ] as const) {
    const override = entry?.declared?.override
    if (hub.leftOut?.has(addressOfEntry(target)) === true) return `excluded by the overrides for ${environment}`
    if (entry?.declared && isOnlyHere(entry.declared)) return `only ${environment} has it: name it to copy it`
    if (override !== undefined && override.parts === undefined) return `set by the overrides for ${environment}`
  }
  if (source?.stored === undefined || versionOf(source) === 0) return `not found in ${from.environment}`
  if (!isLive(source.stored)) return `deleted in ${from.environment}`
  // When team A shares an entry, team B's folder gets a copy that team A can write to. Never promote such a copy,
  // because team A could use it to plant a value in one of team B's entries.
  if (from.copies.has(source.path))
    return `in ${from.environment}, this is only a copy of an entry that another team shares`
  if (isOfOtherHub(source, from)) return 'belongs to another hub'
  // `apply` and `add` write only entries that plenum.yaml declares, so another branch declares this one, or once did.
  const wasDeclared = needsDeclaration(from.hub, source) || source.stored.customMetadata[SOURCE] === COMMAND_SOURCE
  if (target.declared !== undefined || !wasDeclared || isNamed) return undefined
  return 'not declared in this plenum.yaml: name the entry to promote it'
}

function isOfOtherHub({ stored }: Entry, { hub }: Side): boolean {
  return stored !== undefined && isMarkedForOther(stored.customMetadata, hub.name)
}

/**
 * Whether an earlier promotion of the entry was interrupted. Usually the entry's metadata says so. A new entry with a
 * single version is a special case: its metadata is written last, so an interruption leaves it with no metadata.
 */
function isUnfinished(target: Entry, from: string): boolean {
  const marks = target.stored?.customMetadata ?? {}
  return recordIn(marks, from)?.isOpen === true || (versionOf(target) === 1 && Object.keys(marks).length === 0)
}

export function idle(target: Entry, action: PromotionStep['action'], reason: string | null): PlannedEntry {
  const { kind, id } = target
  const envVar = envNameOf(target)
  const step = {
    kind,
    id,
    ...(envVar && { envVar }),
    action,
    reason,
    follows: versionOf(target),
    versions: [],
    gone: [],
    leavesHistory: false,
    fields: [],
    own: [],
  }
  return { step, source: undefined, target, due: [] }
}

/** Returns why these fields keep an entry from being promoted, if they do. */
export function heldReason(reused: readonly ReusedField[], { from, shares }: PromotionContext): string | undefined {
  const names = reused.flatMap(({ field, isSecret, isLoopback }) =>
    isSecret ? field : isLoopback ? `${field} (loopback)` : [],
  )
  return shares || names.length === 0 ? undefined : `would get ${from.environment}'s ${names.join(', ')}`
}

const REPLACE_HINT = "name the entry and pass --overwrite to copy the source's values"

async function planWrite(source: Entry | undefined, target: Entry, promoting: PromotionContext): Promise<PlannedEntry> {
  const { from, to, newest, overwrite, isNamed, answers } = promoting
  const follows = versionOf(target)
  const marks = target.stored?.customMetadata ?? {}
  const inSource = kvState(target.path, source?.stored)
  const record = recordAfterRenames(kvState(target.path, target.stored), inSource, from.environment)
  // Read only the source versions that might be written. After an interrupted promotion, also read the versions that
  // were already promoted, because they show where that promotion stopped.
  const after = follows === 0 ? 0 : record?.isOpen === true ? record.source : Number.POSITIVE_INFINITY
  const listed = (source?.stored?.versions ?? []).filter(
    ({ version }, index, all) => index === all.length - 1 || (version > after && (!newest || record?.isOpen === true)),
  )
  const [{ found: read, gone }, present] = await Promise.all([
    readVersions(from.client, from.mount, pathIn(from, to, target), listed, from.signal),
    newestData(to, target),
  ])
  if (source !== undefined && read.at(-1)?.version !== versionOf(source))
    return idle(target, 'skip', `deleted in ${from.environment}`)
  const given = { present, answers: answers.get(target.path), replace: overwrite && isNamed }
  const { values, kept, entered, lost } = targetValues(target, given)
  const combined = read.flatMap(({ version, data: old }) => {
    const data = withTargetValues(target, old, values)
    return data === undefined ? [] : { version, data }
  })
  if (combined.at(-1)?.version !== read.at(-1)?.version)
    return idle(
      target,
      'blocked',
      `its format in ${from.environment} has no place for the entered ${kept.join(', ')}: ${REPLACE_HINT}`,
    )
  const opening = { source: inSource.version, target: follows, isOpen: true }
  if (metadataProblem(recordMark(from.environment, opening, { kept, entered })) !== undefined)
    return idle(
      target,
      'blocked',
      `the entered fields' names do not fit in Vault's metadata: use ${plenum('add')} instead`,
    )
  const { versions, own } = await shapeFor(target, combined, present, promoting)
  const current = await recordAfterEdits(to, target, { record, present, kept })
  const found = dueVersions(versions, { version: follows, data: present, record: current })
  const version = record?.isOpen === true && !found.isOwn ? record.target : follows
  const flat = (data: SecretData | undefined): Values => (data === undefined ? new Map() : fieldsOf(target, data))
  const reusedIn = (one: Version): ReusedField[] =>
    reusedFields(target, {
      source: flat(read.find((old) => old.version === one.version)?.data),
      present: flat(present),
      after: flat(one.data),
    })
  // An older version may have the source's host or secret in a field that the latest one lacks.
  const isLatestOnly = newest || values.size > 0 || found.due.some((one) => heldReason(reusedIn(one), promoting))
  const checked = await checkVersions(isLatestOnly ? found.due.slice(-1) : found.due, {
    ...promoting,
    target,
    version,
    present,
  })
  const { due, returns, samples } = checked
  const last = due.at(-1)
  const step = { ...idle(target, 'unchanged', null).step, ...(values.size === 0 ? {} : { kept, entered }) }
  if (last === undefined) {
    const wanted = promotedMarks({ hub: to.hub, from: from.environment, source, target, fields: step }, marks, follows)
    const isDue =
      isUnfinished(target, from.environment) ||
      entered.length > 0 ||
      (!found.isOwn && canonicalJson(wanted) !== canonicalJson(marks))
    return { step: { ...step, action: isDue ? 'mark' : 'unchanged' }, source, target, due }
  }
  const fields = present === undefined ? [] : [...differences(flat(present), flat(last.data)).keys()].sort()
  if (samples.length > 0) return idle(target, 'blocked', samplesText(samples))
  if (hasRevoked(returns))
    return { step: { ...step, action: 'blocked', reason: revertsText(returns), returns }, source, target, due: [] }
  if (found.isOwn && !overwrite && !isOnlyBehindFiles(target, fields)) {
    const reason =
      present === undefined
        ? `deleted in ${to.environment}`
        : `the value in ${to.environment} was not promoted from ${from.environment}`
    return { step: { ...step, action: 'conflict', reason, fields }, source, target, due: [] }
  }
  if (returns.length > 0 && !overwrite)
    return { step: { ...step, action: 'conflict', reason: revertsText(returns), returns }, source, target, due: [] }
  const reused = reusedIn(last)
  if (lost.length > 0) {
    const reason = `${to.environment} lacks the entered ${lost.join(', ')}: promote in a terminal, or ${REPLACE_HINT}`
    return { ...idle(target, 'blocked', reason), reused }
  }
  const held = heldReason(reused, promoting)
  if (held !== undefined) return idle(target, 'held', held)
  const hasHistory = (source?.stored?.versions.filter((one) => stateOf(one) === 'kept').length ?? 0) > 1
  const written = {
    versions: source === undefined ? [] : due.map(({ version }) => version),
    gone,
    leavesHistory: !newest && ((found.isOwn && hasHistory) || due.length < found.due.length),
    ...(returns.length === 0 ? {} : { returns }),
  }
  return {
    step: { ...step, ...written, action: present === undefined ? 'create' : 'update', fields, own },
    source,
    target,
    due,
    reused,
  }
}

/** Advances the record to the target's latest version if only `kept` fields have changed, as after a rotation. */
async function recordAfterEdits(
  { client, mount, signal }: Side,
  target: Entry,
  {
    record,
    present,
    kept,
  }: { record: PromotionRecord | undefined; present: SecretData | undefined; kept: readonly string[] },
): Promise<PromotionRecord | undefined> {
  if (kept.length === 0 || present === undefined || record?.isOpen !== false || record.target === versionOf(target))
    return record
  const listed = target.stored?.versions.filter(({ version }) => version === record.target) ?? []
  const [promoted] = (await readVersions(client, mount, target.path, listed, signal)).found
  if (promoted === undefined) return record
  const changed = [...differences(fieldsOf(target, promoted.data), fieldsOf(target, present)).keys()]
  return changed.every((field) => kept.includes(field)) ? { ...record, target: versionOf(target) } : record
}

async function shapeFor(
  { declared, path }: Entry,
  versions: readonly Version[],
  present: SecretData | undefined,
  { from, to, planned }: PromotionContext,
): Promise<Shaped> {
  if (declared?.external !== false) return { versions, own: [] }
  const coming = (other: string) => planned.get(other)?.due.at(-1)?.data
  return shape(versions, {
    to,
    declared,
    inSource: from.entries.get(pathIn(from, to, { path }))?.declared,
    present,
    coming,
  })
}

/**
 * Whether these fields differ only because plenum.yaml has not been applied to the target yet. If so, `plenum apply`
 * would change them without `--overwrite`.
 */
function isOnlyBehindFiles(target: Entry, fields: readonly string[]): boolean {
  const { declared, stored } = target
  const isKept = (field: string): boolean => isFromVault(target, field)
  return declared?.external === false && isLive(stored) && isInSync(stored) && !fields.some(isKept)
}
