/**
 * Builds the plan by comparing what the hub declares with what is in Vault. Pure and synchronous: the same inputs
 * always produce an identical plan.
 *
 * The plan deletes undeclared entries, policies and roles that Plenum manages for this hub. Unmanaged ones are only
 * listed. Two kinds of undeclared entry are always kept: those that a declared entry copies a value from, and those
 * that an import or a save in Airflow created. Mounts and auth methods are never deleted, because other applications may use them.
 */
import { isImportedOrSynced, restoreHint, parseRoleLocation } from '../../hub/index.ts'
import { isUiSource } from '../../hub/formats/marks.ts'
import { addressOf, idOf, isEntry, isSettings } from './address.ts'
import { type EntryChanges, planEntryVerdicts } from './entries.ts'
import { heldDeletions } from './held-back.ts'
import { compareText, inExecutionOrder, inOrder } from './order.ts'
import type {
  Actual,
  ActualEntry,
  ActualSettings,
  Address,
  Blocked,
  Change,
  Desired,
  ResourceVerdict,
  Plan,
  PlanOptions,
  Shadow,
} from './plan.ts'
import { renamesIn } from './renamed.ts'
import { blockedHandOvers, separateTeams } from './same-id.ts'
import { settingsVerdict } from './settings.ts'
import { groupsOf, standInOf, withPlaces } from './team-folders.ts'

export function makePlan(declared: readonly Desired[], stored: readonly Actual[], options: PlanOptions): Plan {
  const { desired, actual, separate, blocked, handingOver: late } = separateTeams(declared, stored, options.overwrite)
  const usedByOthers = new Map([...(options.usedByOthers ?? []), ...usersOf(declared)])
  const plan = planEntries(desired, actual, { ...options, usedByOthers })
  const handingOver = [...late, ...blockedHandOvers(plan.blocked, desired, actual)]
  const addresses = new Set(declared.map(({ address }) => address))
  const plans = [plan, ...separate.map((ofTeam) => planEntries([], ofTeam, { ...options, usedByOthers }))]
  const unmanaged = [...new Set(plans.flatMap((one) => one.unmanaged))].filter((one) => !addresses.has(one))
  const ofUi = new Set(
    stored.filter(isEntry).flatMap((one) => (one.managed && isUiSource(one.metadata) ? one.address : [])),
  )
  const fromUi = unmanaged.filter((one) => ofUi.has(one))
  return {
    ...plan,
    ...restoreHintsOf(plan, declared, actual),
    ...addHintsOf(plan, declared),
    ...(handingOver.length === 0 ? {} : { handingOver }),
    changes: inExecutionOrder(plans.flatMap(({ changes }) => changes)),
    blocked: inOrder([...plans.flatMap((one) => one.blocked), ...blocked]),
    unmanaged,
    ...(fromUi.length === 0 ? {} : { fromUi }),
  }
}

function addHintsOf(plan: Plan, declared: readonly Desired[]): Pick<Plan, 'addHints'> {
  const missing = new Set(plan.missing)
  const hints = declared
    .filter(isEntry)
    .flatMap(({ address, addHint }) =>
      addHint !== undefined && missing.has(address) ? [[address, addHint] as const] : [],
    )
  return hints.length === 0 ? {} : { addHints: Object.fromEntries(hints) }
}

function restoreHintsOf(
  { missing }: Plan,
  declared: readonly Desired[],
  actual: readonly Actual[],
): Pick<Plan, 'restoreHints'> {
  if (missing.length === 0) return {}
  const deleted = new Map(actual.filter(isEntry).flatMap((one) => (one.isRestorable === true ? [[one.path, one]] : [])))
  const entries = declared.filter(isEntry).map((one) => ({ id: idOf(one.address), ...one }))
  const hints = entries.flatMap((entry): [Address, string][] => {
    const version = deleted.get(entry.path)?.version
    return version === undefined || !missing.includes(entry.address)
      ? []
      : [[entry.address, restoreHint(entries, entry, version)]]
  })
  return hints.length === 0 ? {} : { restoreHints: Object.fromEntries(hints) }
}

/**
 * Builds a plan on the assumption that each `kind:id` identifies one entry. Everything stored under that ID is treated
 * as the entry itself, a copy of it, or the entry at a former path.
 */
function planEntries(declared: readonly Desired[], stored: readonly Actual[], options: PlanOptions): Plan {
  const { leftAlone, blocked } = renamesIn(declared, stored, options.overwrite)
  const desired = declared.filter(({ address }) => !leftAlone.has(address))
  const actual = stored.filter(({ address }) => !leftAlone.has(address))
  const groups = groupsOf(desired.filter(isEntry), actual.filter(isEntry))
  const originals = [...actual.filter((one) => !isEntry(one)), ...groups.flatMap(standInOf)]
  const plan = withPlaces(planOriginals(desired, originals, options), groups, options.overwrite)
  return { ...plan, blocked: inOrder([...plan.blocked, ...blocked]) }
}

function planOriginals(all: readonly Desired[], actual: readonly Actual[], options: PlanOptions): Plan {
  const hidden = new Set(actual.filter((one) => one.kind === 'hidden').map(({ address }) => address))
  const desired = all.filter(({ address }) => !hidden.has(address))
  const found = actual.filter((one) => isEntry(one) || isSettings(one))
  const judged = allVerdicts(desired, actual, options)
  const rest = undeclared(desired, found, options.usedByOthers)
  const changes = pick(judged, ({ verdict }) => (verdict.kind === 'change' ? verdict.change : undefined))
  const drifted = pick(judged, ({ verdict }) => (verdict.kind === 'drift' ? verdict.drift : undefined))
  const kept = heldDeletions(rest.deletions, drifted)
  const deletions = rest.deletions.filter(({ address }) => kept.every((one) => one.address !== address))
  return {
    formatVersion: 1,
    changes: inExecutionOrder([...changes, ...deletions]),
    unchanged: judged.filter(({ verdict }) => verdict.kind === 'unchanged').length,
    drifted,
    blocked: inOrder([
      ...pick(judged, ({ verdict }) => (verdict.kind === 'blocked' ? verdict.blocked : undefined)),
      ...rest.blocked,
      ...kept,
    ]),
    unmanaged: rest.unmanaged,
    missing: pick(judged, ({ one, verdict }) => (verdict.kind === 'missing' ? one.address : undefined)),
    shadowing: [...options.shadowing].sort(compareShadows),
    hidden: [...hidden].sort(compareText),
  }
}

/** Checks whether Vault matches plenum.yaml: nothing needs to change, and nothing is drifted, blocked or missing. */
export function isEmptyPlan(plan: Plan): boolean {
  return [
    plan.changes,
    plan.drifted,
    plan.blocked,
    plan.missing,
    plan.lostRevocations ?? [],
    plan.envVars ?? [],
    plan.hosts ?? [],
  ].every((list) => list.length === 0)
}

function allVerdicts(
  desired: readonly Desired[],
  actual: readonly Actual[],
  { overwrite, holds }: PlanOptions,
): ResourceVerdict[] {
  const there = new Map(actual.filter(isSettings).map((one) => [one.address, one]))
  const settings = inOrder(desired.filter(isSettings)).map((one): ResourceVerdict => {
    return { one, verdict: settingsVerdict(one, there.get(one.address), overwrite) }
  })
  const blocked = new Set(
    pick(settings, ({ verdict }) => (verdict.kind === 'blocked' ? verdict.blocked.address : undefined)),
  )
  // Skip resources under a mount or auth method of the wrong type. They were not read from Vault, so they cannot be
  // compared.
  const reachable = settings.filter(({ one }) => one.kind !== 'role' || !blocked.has(authOf(one)))
  if ([...blocked].some((address) => address.startsWith('mount:'))) return reachable
  const found: EntryChanges = {
    entries: new Map(actual.filter(isEntry).map((one) => [one.path, one])),
    sources: new Map(actual.filter((one) => one.kind === 'source').map((one) => [one.address, one])),
    holds,
  }
  return [...reachable, ...planEntryVerdicts(inOrder(desired.filter(isEntry)), found, overwrite)]
}

/** Returns the plan's identifier for the auth method that a role belongs to, such as `auth:approle`. */
function authOf({ address }: { readonly address: Address }): Address {
  return addressOf('auth', parseRoleLocation(idOf(address)).mount)
}

interface Undeclared {
  readonly deletions: readonly Change[]
  readonly blocked: readonly Blocked[]
  readonly unmanaged: readonly Address[]
}

function undeclared(
  desired: readonly Desired[],
  found: readonly (ActualEntry | ActualSettings)[],
  users: PlanOptions['usedByOthers'] = new Map(),
): Undeclared {
  const declared = new Set(desired.map(({ address }) => address))
  const rest = inOrder(found).filter((one) => !declared.has(one.address) && existsInVault(one))
  const removable = rest.filter(({ kind }) => kind !== 'mount' && kind !== 'auth')
  const inUse = rolesInUse(desired, found)
  const isOurs = (one: ActualEntry | ActualSettings): boolean => isRemovable(one) && !inUse.has(one.address)
  const managed = removable.filter(isOurs)
  return {
    deletions: managed.filter((one) => userOf(one, users) === undefined).map(deletion),
    blocked: pick(managed, (one) => stillUsed(one, userOf(one, users))),
    unmanaged: removable.filter((one) => !isOurs(one)).map(({ address }) => address),
  }
}

/**
 * Checks whether Plenum may delete this undeclared resource. An entry that was imported or saved in Airflow is kept, because
 * Vault may have the only copy.
 */
function isRemovable(one: ActualEntry | ActualSettings): boolean {
  return one.managed && !(isEntry(one) && isImportedOrSynced(one.metadata))
}

/**
 * Returns the old roles to keep during a switch to another auth method. The plan that creates a role in the new method
 * keeps the old role, so that running clients have time to get the new settings. The next plan deletes the old role.
 */
function rolesInUse(
  desired: readonly Desired[],
  found: readonly (ActualEntry | ActualSettings)[],
): ReadonlySet<Address> {
  const there = new Set(found.map(({ address }) => address))
  const missing = desired.filter(({ kind, address }) => kind === 'role' && !there.has(address))
  const names = new Set(missing.map(({ address }) => parseRoleLocation(idOf(address)).name))
  const roles = found.filter(({ kind, address }) => kind === 'role' && names.has(parseRoleLocation(idOf(address)).name))
  return new Set(roles.map(({ address }) => address))
}

function deletion(one: ActualEntry | ActualSettings): Change {
  const { kind, address } = one
  return { action: 'delete', kind, address, cas: isEntry(one) ? one.version : 0, fields: [] }
}

/** Maps each referenced path to the first declared entry that copies a value from it. */
function usersOf(desired: readonly Desired[]): ReadonlyMap<string, Address> {
  const users = new Map<string, Address>()
  for (const { address, fields } of inOrder(desired.filter(isEntry))) {
    for (const field of fields.values()) {
      if (field.kind === 'same' && !users.has(field.path)) users.set(field.path, address)
    }
  }
  return users
}

function userOf(one: ActualEntry | ActualSettings, users: ReadonlyMap<string, Address>): Address | undefined {
  return isEntry(one) ? users.get(one.path) : undefined
}

function stillUsed({ kind, address }: ActualEntry | ActualSettings, user: Address | undefined): Blocked | undefined {
  if (user === undefined) return undefined
  const text = `this entry is no longer declared, but is kept because ${user} copies a value from it`
  return { kind, address, text, hint: 'declare the entry again, or first change the reference to another source' }
}

/** An entry counts as absent if its newest version is deleted. Its metadata remains so that it can be undeleted. */
function existsInVault(one: ActualEntry | ActualSettings): boolean {
  return !isEntry(one) || !one.deleted
}

function pick<T, R>(items: readonly T[], take: (item: T) => R | undefined): R[] {
  return items.map(take).filter((taken): taken is R => taken !== undefined)
}

function compareShadows(a: Shadow, b: Shadow): number {
  return compareText(a.address, b.address) || compareText(a.variable, b.variable) || compareText(a.where, b.where)
}

/** Returns false if the KV mount is yet to be created or has the wrong type, so that it cannot hold records. */
export function isMountReady({ changes, blocked }: Plan): boolean {
  return [...changes, ...blocked].every(({ kind }) => kind !== 'mount')
}
