/**
 * Separates entries of different teams that have the same ID. Pure.
 *
 * The rest of the plan assumes that everything stored under one kind and ID is a single entry and its copies. It may
 * move, overwrite or delete data on that basis. This module therefore removes other teams' entries from the input
 * first. They are planned separately, as undeclared entries of their teams.
 */
import { shellQuote } from '../../airflow/index.ts'
import { append } from '../../base/collections/groups.ts'
import { visible } from '../../base/sensitive/index.ts'
import { isCopy, isImportedOrSynced, PROJECT, SHARED } from '../../hub/index.ts'
import { idOf, isEntry } from './address.ts'
import type { Actual, ActualEntry, Address, Blocked, Desired, DesiredEntry } from './plan.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface Separation {
  readonly desired: readonly Desired[]
  readonly actual: readonly Actual[]
  /** The entries that were removed from `actual`, in one list per team. */
  readonly separate: readonly (readonly ActualEntry[])[]
  readonly blocked: readonly Blocked[]
  /** The paths where a declared copy cannot be created, because a team has its own entry there. */
  readonly occupied: readonly string[]
  /** The teams that have stopped declaring an entry whose move to another team is still pending. */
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
    const theirs =
      entry === undefined ? originalsOfOtherTeams(all) : all.filter((one) => isKeptByOthers(one, entry, all))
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
    // Airflow searches a team's own folder before the shared folder, so the team's entry would hide the shared one.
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

/** Returns the teams that still have an entry that another team declares, because the plan for that entry is blocked. */
export function blockedHandOvers(
  blocked: readonly Blocked[],
  desired: readonly Desired[],
  actual: readonly Actual[],
): string[] {
  const addresses = new Set(blocked.map(({ address }) => address))
  const owners = new Map(
    desired.filter(isEntry).flatMap(({ address, team }) => (addresses.has(address) ? [[address, team]] : [])),
  )
  return actual
    .filter(isEntry)
    .flatMap(({ address, team, deleted, metadata }) =>
      team === undefined || deleted || isCopy(metadata) || (owners.get(address) ?? team) === team ? [] : team,
    )
}

function isOutsider({ keptBy }: ActualEntry): boolean {
  return keptBy?.isOutsider === true
}

/**
 * Checks whether a stored entry is another team's own entry rather than a copy of the declared entry.
 *
 * Plenum's metadata normally identifies a copy. But a command that runs with a user's token writes the metadata last,
 * so an interruption can leave a copy without it. An entry without the metadata therefore counts as a copy if it has
 * the same values as the owner's entry.
 */
function isKeptByOthers(one: ActualEntry, { path }: DesiredEntry, all: readonly ActualEntry[]): boolean {
  if (one.keptBy === undefined) return false
  const original = all.find((other) => other.path === path && !other.deleted)
  return !(one.keptBy.mayBeCopy && original !== undefined && original.digest === one.digest)
}

/**
 * Detects a race while an entry is transferred between teams. If the new owner's pipeline runs before the move, it can
 * create a second entry with a different value. In that case, returns the previous owner's entry.
 */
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

/**
 * Takes undeclared entries that have the same ID, and returns those that belong to a different team than the first
 * entry. Ignores deleted entries and copies.
 */
function originalsOfOtherTeams(all: readonly ActualEntry[]): ActualEntry[] {
  const originals = all.filter(({ deleted, metadata }) => !deleted && !isCopy(metadata))
  const { team, metadata: first = {} } = originals[0] ?? {}
  // Without `teams: apart`, entries have no `team`. One project's deletion must still spare another project's entry.
  const isUnrelated = ({ metadata }: ActualEntry): boolean =>
    metadata[PROJECT] !== first[PROJECT] && isImportedOrSynced(metadata) !== isImportedOrSynced(first)
  return originals.filter((one) => one.team !== team || isUnrelated(one))
}

/**
 * Checks whether the user probably declared this entry to take over another team's entry with the same ID. Such a user
 * expects the existing value, not a new one.
 */
function wantsValueOf({ external, fields }: DesiredEntry, { keptBy }: ActualEntry): boolean {
  return external || (keptBy?.mayBeGivenUp === true && [...fields.values()].some(({ kind }) => kind === 'keep'))
}

/**
 * Blocks entries with an ambiguous `vault` reference. A reference is ambiguous if it points to a shared entry, and the
 * referring team has its own entry with the same ID. The reference resolves to the shared entry, but the team may have
 * meant its own.
 */
function borrowersOf(declared: ReadonlyMap<Address, DesiredEntry>, shared: DesiredEntry, own: ActualEntry): Blocked[] {
  return [...declared.values()]
    .filter(({ team }) => team === own.keptBy?.team)
    .filter(({ fields }) => [...fields.values()].some((one) => one.kind === 'same' && one.path === shared.path))
    .map(({ kind, address }) => ({
      kind,
      address,
      text: visible(
        `ambiguous reference: this entry copies a value from ${idOf(shared.address)}, which exists at both ${own.path} and ${shared.path}`,
      ),
      hint: 'give one of the two entries a different ID',
    }))
}

function notGivenUp(one: ActualEntry): Blocked {
  const { kind, address, path } = one
  if (isOutsider(one)) {
    const text = visible(
      `the entry at ${path} was not moved: this hub never wrote or declared it, so another application may be using it`,
    )
    const hint = `choose a different ID. If nothing else needs the entry at that path, ask the hub's operator to move it with ${handOverCommand(address)}`
    return { kind, address, text, hint }
  }
  const text = visible(`another team still owns an entry with this ID at ${path}`)
  return {
    kind,
    address,
    text,
    hint: `choose a different ID, or ask the hub's operator to move the entry with ${handOverCommand(address)}`,
  }
}

function notMoved({ kind, address, path }: ActualEntry, entry: DesiredEntry): Blocked {
  const text = visible(
    `the entry at ${path} was not moved, because ${entry.path} already exists with a different value`,
  )
  const hint = `to keep the old value, ask the hub's operator to run ${handOverCommand(address, true)}. To keep the new value, ask them to run that command without --hand-over`
  return { kind, address, text, hint }
}

function notShared({ kind, address, path, deleted }: ActualEntry): Blocked {
  const what = deleted ? 'older versions of its own entry' : 'its own entry'
  const text = visible(`cannot copy this shared entry to ${path}: another team has ${what} at that path`)
  return {
    kind,
    address,
    text,
    hint: `choose a different ID, or ask the hub's operator to transfer the other team's entry with ${handOverCommand(address, true)}`,
  }
}

export function handOverCommand(address: Address, overwrite = false): string {
  return plenum(`apply --hand-over ${visible(shellQuote(idOf(address)))}${overwrite ? ' --overwrite' : ''}`)
}
