/**
 * Decides what happens to an entry that is still stored under an ID that plenum.yaml lists under `renamed`. Pure.
 *
 * Invariant: while the old entry has a value that cannot move, it is not deleted and the new ID gets no value.
 */
import { shellQuote } from '../../airflow/index.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { visible } from '../../base/sensitive/index.ts'
import { isCopy, isImportedOrSynced, RENAMED_FROM } from '../../hub/formats/marks.ts'
import { denialsIn, PROJECT } from '../../hub/index.ts'
import { addressOf, idOf } from './address.ts'
import { originalOf } from './placing.ts'
import type { ActualEntry, ActualRefusal, ActualSettings, DesiredEntry } from './plan.ts'
import { renamesIn } from './renamed.ts'
import { handOverCommand } from './same-id.ts'

export interface FormerEntry extends ActualEntry {
  readonly formerId: string
  /** Whether it belongs to another team or application than the one that declares the new ID. */
  readonly isForeign: boolean
  readonly isRotating: boolean
}

interface Found {
  /** What is stored under the new ID. */
  readonly current: readonly ActualEntry[]
  /** The entries and copies that have a value under a former ID. */
  readonly former: readonly FormerEntry[]
  readonly policies: readonly ActualSettings[]
  /** Whether the store is a developer's own, where a branch may have created the former ID again. */
  readonly isPrivate: boolean
}

/** Counts the ID that another branch gave an entry as a former ID, so that the entry moves back. */
export function withLaterIds(entries: readonly DesiredEntry[], stored: readonly ActualEntry[]): DesiredEntry[] {
  const declared = new Set(entries.map(({ address }) => address))
  const live = stored.filter(({ managed, deleted, metadata }) => managed && !deleted && !isCopy(metadata))
  const present = new Set(live.map(({ address }) => address))
  const later = new Map(
    live.flatMap(({ kind, address, metadata: { [RENAMED_FROM]: from } }) =>
      from === undefined || declared.has(address) ? [] : [[addressOf(kind, from), idOf(address)] as const],
    ),
  )
  return entries.map((entry) => {
    const { kind, address, formerIds = [] } = entry
    const ids = [idOf(address), ...formerIds].flatMap((id) => later.get(addressOf(kind, id)) ?? [])
    return ids.length === 0 || present.has(address)
      ? entry
      : { ...entry, formerIds: [...new Set([...formerIds, ...ids])] }
  })
}

/** `move` makes the former entries part of the declared one. With `unrelated`, they are undeclared like any other. */
export function renameVerdict(entry: DesiredEntry, found: Found): 'move' | 'unrelated' | ActualRefusal {
  const { current, former, policies, isPrivate } = found
  const [old, other] = former.filter(({ metadata }) => !isCopy(metadata))
  if (old === undefined) return 'unrelated'
  const { kind, address } = entry
  const now = originalOf(current, entry.path)
  const refuse = (why: string, hint: string): ActualRefusal => ({
    kind: 'refusal',
    address,
    blocked: { kind, address, text: visible(`not renamed from ${old.formerId}: ${why}`), hint: visible(hint) },
    leftAlone: [...former.map((one) => one.address), ...(now === undefined ? [address] : [])],
  })
  const remove = plenum(`remove ${shellQuote(old.address)}`)

  const unfinished = renamesIn([entry], [...current, ...former], true)
  if (unfinished.leftAlone.has(address) || (now !== undefined && unfinished.leftAlone.size > 0)) return 'unrelated'
  if (unfinished.leftAlone.size > 0)
    return refuse('an earlier rename is unfinished', `run that ${plenum('rename')} again`)
  if (now !== undefined) {
    const isMoved = entry.formerIds?.includes(now.metadata[RENAMED_FROM] ?? '') === true
    const [isEqual, isOlder] = [old.digest === now.digest, old.changedAt <= now.changedAt]
    // A move that was interrupted before its last step.
    if (isMoved && isEqual && isOlder && !old.isForeign) return 'move'
    const isKept = isPrivate || !old.managed || isImportedOrSynced(old.metadata)
    if (isEqual || (isKept && (isMoved || !isOlder || old.isForeign))) return 'unrelated'
    return refuse('both IDs have a value', `give ${idOf(address)} the value that it needs, then run ${remove}`)
  }
  if (other !== undefined)
    return refuse(`both ${old.path} and ${other.path} have a value`, 'remove the one that is not needed')
  if (old.isForeign)
    return refuse(
      `${old.path} belongs to another team or application`,
      `delete its line under \`renamed\`, or ask the hub's operator to run ${handOverCommand(address)}`,
    )
  if (old.isRotating)
    return refuse('its rotation is unfinished', 'finish the rotation from a checkout that has the former ID')
  // A revocation denies access by path, so the entry would be readable again at its new one.
  const names = [`${kind}:${old.formerId}`, `project:${old.metadata[PROJECT] ?? entry.metadata[PROJECT]}`]
  const denials = policies.flatMap(({ settings: { rules } }) => (typeof rules === 'string' ? denialsIn(rules) : []))
  const revoked = denials.find(({ of }) => names.includes(of))?.of
  if (revoked === undefined) return 'move'
  return refuse(
    `${revoked} is revoked`,
    `replace the value, then run ${plenum(`revoke ${shellQuote(revoked)} --lift`)}`,
  )
}
