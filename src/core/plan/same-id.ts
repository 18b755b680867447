/**
 * Keeps apart the entries of different teams that have the same id. Pure.
 *
 * The rest of the plan takes everything under one address for one entry with its copies, and moves, overwrites or
 * deletes accordingly. So what another team keeps is taken out first, and planned like any undeclared entry of that team.
 */
import { shellQuote } from '../../airflow/index.ts'
import { append } from '../../base/collections/groups.ts'
import { visible } from '../../base/sensitive/index.ts'
import { isCopy, SHARED } from '../../hub/index.ts'
import { idOf, isEntry } from './address.ts'
import type { Actual, ActualEntry, Address, Blocked, Desired, DesiredEntry } from './plan.ts'

export interface Separation {
  readonly desired: readonly Desired[]
  readonly actual: readonly Actual[]
  /** What was taken out of `actual`, in one list for each team. */
  readonly separate: readonly (readonly ActualEntry[])[]
  readonly blocked: readonly Blocked[]
  /** The paths at which a declared copy cannot be made, because a team has an entry of its own there. */
  readonly occupied: readonly string[]
  /** The teams that have given up an entry which cannot move yet. */
  readonly handingOver: readonly string[]
}

export function separateTeams(desired: readonly Desired[], actual: readonly Actual[], overwrite: boolean): Separation {
  const declared = new Map(desired.filter(isEntry).map((one) => [one.address, one]))
  const found = new Map<Address, ActualEntry[]>()
  for (const one of actual.filter(isEntry)) append(found, one.address, one)
  const others = new Set<ActualEntry>()
  const occupied = new Set<string>()
  const blocked: Blocked[] = []
  const waiting = new Set<Address>()
  const handingOver: string[] = []
  for (const [address, all] of found) {
    const entry = declared.get(address)
    const theirs = entry === undefined ? ofFurtherTeams(all) : all.filter((one) => isKeptByOthers(one, entry, all))
    for (const one of theirs) others.add(one)
    if (entry === undefined) continue
    const late = overwrite ? undefined : overtaken(entry, all)
    if (late?.team !== undefined) {
      blocked.push(notMoved(late, entry))
      waiting.add(address)
      handingOver.push(late.team)
    }
    if (theirs.length === 0) continue
    const inTheWay = theirs.filter(({ path }) => entry.copies?.includes(path) === true)
    for (const { path } of inTheWay) occupied.add(path)
    const hasOwn = all.some((one) => !one.deleted && !isCopy(one.metadata) && !theirs.includes(one))
    const wanted = hasOwn ? undefined : theirs.find((one) => !one.deleted && wantsValueOf(entry, one))
    const borrowers = inTheWay.flatMap((one) => borrowersOf(declared, entry, one))
    // A team's own folder comes before the shared one in its settings.
    const isForAll = entry.copies?.some((path) => path.endsWith(`/${SHARED}/${idOf(address)}`)) === true
    const without = isForAll
      ? theirs.filter((one) => !(one.deleted || isOutsider(one)) || inTheWay.includes(one))
      : inTheWay
    blocked.push(...(wanted === undefined ? without.map(notShared) : [notGivenUp(wanted)]), ...borrowers)
    for (const one of [...(wanted === undefined ? [] : [entry]), ...borrowers]) waiting.add(one.address)
  }
  const separate = new Map<string | undefined, ActualEntry[]>()
  for (const one of others) if (!waiting.has(one.address)) append(separate, one.keptBy?.team ?? one.team, one)
  return {
    desired: desired.flatMap((one) => {
      if (waiting.has(one.address)) return []
      return isEntry(one) ? { ...one, copies: one.copies?.filter((path) => !occupied.has(path)) } : one
    }),
    actual: actual.filter((one) => !isEntry(one) || !(others.has(one) || waiting.has(one.address))),
    separate: [...separate.values()],
    blocked,
    occupied: [...occupied].sort(),
    handingOver,
  }
}

function isOutsider({ keptBy }: ActualEntry): boolean {
  return keptBy?.isOutsider === true
}

/** A person's token writes a copy before it can mark it. Such a copy is recognised by its value. */
function isKeptByOthers(one: ActualEntry, { path }: DesiredEntry, all: readonly ActualEntry[]): boolean {
  if (one.keptBy === undefined) return false
  const original = all.find((other) => other.path === path && !other.deleted)
  return !(one.keptBy.mayBeCopy && original !== undefined && original.digest === one.digest)
}

/** What a team has given up, if the new owner's own pipeline ran first and created another value. */
function overtaken({ path, team, copies = [] }: DesiredEntry, all: readonly ActualEntry[]): ActualEntry | undefined {
  const originals = all.filter(({ deleted, metadata, keptBy }) => !deleted && !isCopy(metadata) && keptBy === undefined)
  const own = originals.find((one) => one.path === path)
  if (own === undefined) return undefined
  return originals.find(
    (one) =>
      ![undefined, team].includes(one.team) &&
      one.digest !== own.digest &&
      one.isHandedOver !== true &&
      !copies.includes(one.path),
  )
}

/** Of the originals under an id that nobody declares, those of all teams but the first. */
function ofFurtherTeams(all: readonly ActualEntry[]): ActualEntry[] {
  const originals = all.filter(({ deleted, metadata }) => !deleted && !isCopy(metadata))
  return originals.filter(({ team }) => team !== originals[0]?.team)
}

/** Whether the declaration may be meant to take that entry over, so that a new entry would be a surprise. */
function wantsValueOf({ external, fields }: DesiredEntry, { keptBy }: ActualEntry): boolean {
  return external || (keptBy?.mayBeGivenUp === true && [...fields.values()].some(({ kind }) => kind === 'keep'))
}

/** A `vault` reference to a copy is read from the original, and that team may have meant its own entry. */
function borrowersOf(declared: ReadonlyMap<Address, DesiredEntry>, shared: DesiredEntry, own: ActualEntry): Blocked[] {
  return [...declared.values()]
    .filter(({ team }) => team === own.keptBy?.team)
    .filter(({ fields }) => [...fields.values()].some((one) => one.kind === 'same' && one.path === shared.path))
    .map(({ kind, address }) => ({
      kind,
      address,
      text: visible(`it copies a value from ${idOf(shared.address)}, which is both ${own.path} and ${shared.path}`),
      hint: 'give one of the two another id',
    }))
}

function notGivenUp(one: ActualEntry): Blocked {
  const { kind, address, path } = one
  if (isOutsider(one)) {
    const text = visible(
      `not moved from ${path}: this hub never wrote or declared it there, and somebody else may be using it`,
    )
    const hint = `choose another id; or, if nobody else needs it at that path, the operator moves it with ${handOver(address)}`
    return { kind, address, text, hint }
  }
  const text = visible(`another team has an entry with this id at ${path}, and has not given it up`)
  return { kind, address, text, hint: `choose another id, or ask the operator to move it: ${handOver(address)}` }
}

function notMoved({ kind, address, path }: ActualEntry, entry: DesiredEntry): Blocked {
  const text = visible(`not moved from ${path}, because ${entry.path} exists already with another value`)
  const hint = `the operator keeps the old value with ${handOver(address, true)}, or the new one with --overwrite alone`
  return { kind, address, text, hint }
}

function notShared({ kind, address, path, deleted }: ActualEntry): Blocked {
  const what = deleted ? 'older versions of an entry' : 'an entry'
  const text = visible(`not shared at ${path}, where another team has ${what} of its own`)
  return {
    kind,
    address,
    text,
    hint: `choose another id, or ask the operator to hand that entry over: ${handOver(address, true)}`,
  }
}

export function handOver(address: Address, overwrite = false): string {
  return `\`plenum apply --hand-over ${visible(shellQuote(idOf(address)))}${overwrite ? ' --overwrite' : ''}\``
}
