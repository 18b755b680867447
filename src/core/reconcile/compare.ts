/**
 * Compares plenum.yaml with the current state of Vault and builds a plan from the differences. Does not write to Vault.
 */
import { readActual, readOccupied } from '../apply/index.ts'
import { type ConfinedOptions, hiddenAsMissing, leaveToAdministrator } from '../admin/state.ts'
import {
  accessOf,
  attachPolicyHint,
  describeNeighbours,
  hasExternalLogin,
  hubOfProject,
  isConfined,
  operatorName,
  projectsLeftOut,
  withoutCopiesAt,
} from '../../hub/index.ts'
import {
  type Actual,
  addressOf,
  desiredState,
  isEntry,
  isMountReady,
  makePlan,
  type Plan,
  separateTeams,
  shadowsOf,
  usedByOthers,
  withOrigins,
} from '../plan/index.ts'
import { fingerprintKey } from '../../base/sensitive/index.ts'
import { type OpenHub, reopenHub } from '../runtime/open-hub.ts'
import { warn, withStep } from '../runtime/observer.ts'
import { withArrivals } from './arrivals.ts'
import { requireCatalogsFit } from './catalog-size.ts'
import { readMountExpiry } from '../../vault/kv2-expiry.ts'
import { type Expiries, warnOfExpiry } from './expiry.ts'
import { readHolds, withKeptFields } from './hold-back.ts'
import { checkCheckout, type CheckoutOptions } from './older-checkout.ts'
import { withoutLeftOut } from './left-out.ts'
import { refuseNewReferences } from './new-references.ts'
import { safePolicies, withoutRevoked } from '../credentials/revocation-guards.ts'
import { handedOver, warnOfSameIds } from './same-id.ts'
import { requireLayoutApplied, requireNoInterruption, requireSameIsolation } from './team-guards.ts'
import { warnOfMalformedValues } from './value-warnings.ts'
import { warnOfPending } from '../credentials/pending-revocations.ts'
import { checkEnforcement, warnOfUncheckedRevocations } from '../credentials/lost-revocations.ts'
import type { ReadActualOptions } from '../apply/read-options.ts'
import { withoutDeletions, withUndeclaredParts, withRulesFor } from '../plan/other-branches.ts'
import { isPrivateStore, type StorePlace } from './private-store.ts'
import { type WaitingOptions, withoutIdleGrants, withoutReordered, withoutWaitingAccess } from './waiting-access.ts'
import { applyOrder, withListChanges } from './list-changes.ts'
import { requireNoSplitDeclared, unsplitHolders } from '../apply/unsplit.ts'
import { requireOwnEnvFolders } from './env-folders.ts'
import { upgradeNeeded } from '../../base/findings/upgrade-needed.ts'
import { withHostChanges } from './host-orders.ts'

export interface ComparisonOptions
  extends WaitingOptions,
    Pick<StorePlace, 'endpoint'>,
    Pick<ReadActualOptions, 'onValue'>,
    Pick<ConfinedOptions, 'adding'>,
    Pick<CheckoutOptions, 'isNewestCommit'> {
  /** Skips every entry that would lose a field. Default false. */
  readonly keepsFields?: boolean | undefined
  /** Removes what is not declared even from a private store, where other branches may need it. Default false. */
  readonly prunes?: boolean
  readonly overwrite: boolean
  readonly atOnce?: boolean | undefined
  readonly handOver?: readonly string[] | undefined
  /**
   * Compares only the entries in `resolved`, so that nothing else in the hub is deleted. Used by imports. Default
   * false.
   */
  readonly partial?: boolean
  /** Compares only this project. `access` and `resolved` must be limited to the same project. */
  readonly project?: string | undefined
  /** Called with the state that was read from Vault, before the plan is built from it. */
  readonly onRead?: (actual: readonly Actual[]) => void
}

export async function compareWithVault(hub: OpenHub, options: ComparisonOptions): Promise<Plan> {
  const plan = await compareSafely(hub, options)
  await requireCatalogsFit(options.client, hub.hub, options.resolved, options.signal)
  // Updating a policy can grant read access to the path in a new `vault` reference. So if the plan changes a policy,
  // check that all new `vault` references are allowed.
  if (options.partial === true && (plan.administrator ?? plan).changes.some(({ kind }) => kind === 'policy'))
    await refuseNewReferences(hub, ({ reference }) => reference.kind === 'vault', options)
  warnOfMalformedValues(hub.hub, plan, options.resolved, options.observer)
  return options.partial === true ? plan : withOrigins(plan, hub, hub.hub.overrides?.has(hub.environment) === true)
}

/**
 * Builds the plan. A plan based on a single project's file could delete an entry that another project needs. If such a
 * plan has deletions, this function loads the other projects' files and compares again.
 */
async function compareSafely(hub: OpenHub, options: ComparisonOptions): Promise<Plan> {
  const { onlyFor } = hub.hub
  if (onlyFor !== undefined && onlyFor !== options.project)
    throw new RangeError(
      `the hub was opened only for project ${onlyFor}, so a plan would delete the entries of other projects`,
    )
  const plan = await compare(hub, options)
  if (onlyFor === undefined || plan.changes.every(({ action }) => action !== 'delete')) return plan
  // Another team may have taken over the entry, or may copy a value from it. Either fact is visible only in that team's
  // file.
  return compare(reopenHub(hub, { project: onlyFor }), options)
}

async function compare(hub: OpenHub, options: ComparisonOptions): Promise<Plan> {
  const { access, resolved, client, overwrite, observer, signal, partial = false, project } = options
  const key = fingerprintKey()
  const handOver = handedOver(hub.hub, options.handOver, project)
  let desired = desiredState(hub.hub, access, resolved, key)
  return withStep(observer, 'read Vault', async (onProgress) => {
    if (partial || project !== undefined) await requireLayoutApplied(hub.hub, client, signal)
    if (project !== undefined) await requireSameIsolation(hub, access, options)
    const isPrivate = await isPrivateStore({ ...hub, endpoint: options.endpoint, client, signal })
    const at = { hub: hub.hub, client, signal }
    const holders = (await unsplitHolders(at, project)).map(({ path }) => path)
    // Policies can change meanwhile, which is all that the administrator's plan (`adding`) is for.
    if (holders.length > 0 && resolved.length > 0 && options.adding === undefined)
      throw upgradeNeeded(`the secret ${holders[0]}`)
    const actual = await readActual(client, {
      hub: hub.hub,
      access,
      key,
      desired,
      concurrency: client.pace,
      undeclared: partial ? 'ignored' : project === undefined ? 'read' : { project },
      exactNumbers: partial,
      handOver,
      isPrivate,
      onValue: options.onValue,
      onProgress,
      signal,
    })
    options.onRead?.(actual)
    requireNoSplitDeclared(desired, actual)
    const { occupied: found, actual: related } = separateTeams(desired, actual, overwrite)
    const occupied = partial ? [...found, ...(await occupiedPathsOfOtherEntries(hub, actual, options))] : found
    if (occupied.length > 0) desired = desiredState(hub.hub, withoutCopiesAt(hub.hub, access, occupied), resolved, key)
    const wanted = new Set<string>(desired.map(({ address }) => address))
    const included = withoutLeftOut(hub.hub, desired, actual)
    const read = partial ? actual.filter(({ address }) => wanted.has(address)) : included.actual
    const compared = isConfined(hub.target) ? hiddenAsMissing(read, wanted) : read
    const leftOut = projectsLeftOut(hub.hub)
    const part = project === undefined ? hub.hub : hubOfProject(hub.hub, project)
    const how = {
      overwrite,
      shadowing: partial ? [] : shadowsOf(part, hub.env, hub.files),
      usedByOthers: usedByOthers(hub.hub, (one) => (project ?? one) === one && !leftOut.has(one)),
    }
    const keeps = isPrivate && options.prunes !== true
    // An import decides by itself which fields stay.
    const parts = partial ? compared.filter((one) => !isEntry(one)) : compared
    const goal = keeps
      ? withUndeclaredParts(hub.hub, included.desired, parts)
      : holders.length > 0
        ? withRulesFor(holders, included.desired, parts)
        : included.desired
    const first = makePlan(goal, compared, how)
    if (isMountReady(first) && first.changes.some(({ kind }) => kind === 'policy'))
      await requireOwnEnvFolders(at, goal, compared)
    const guarded = await readHolds(hub, first, related, { ...options, isPrivate })
    const holds = options.keepsFields === true && !isPrivate ? withKeptFields(guarded, first) : guarded
    let plan = holds.size === 0 ? first : makePlan(goal, compared, { ...how, holds })
    plan = included.report(occupied.length === 0 ? plan : { ...plan, occupied })
    warnOfExpiry(observer, hub.hub, await expiriesOf(hub, plan, actual, options))
    warnOfSameIds(plan, actual, observer)
    if (keeps) plan = withoutDeletions(hub.hub, plan, desired)
    else if (!partial && project === undefined && options.atOnce !== true) requireNoInterruption(hub.hub, plan)
    // A partial plan takes only its policies and roles from the checkout.
    if (!partial || (!isPrivate && first.changes.some(({ kind }) => kind === 'policy' || kind === 'role'))) {
      const { commits = [], outdated } = await checkCheckout(hub, first, { ...options, isPrivate })
      plan = { ...plan, ...(!partial && { commits }), ...(outdated && { outdated }) }
    }
    if (!partial) plan = withArrivals(plan, related, resolved)
    if (partial && options.isCheck) plan = withoutReordered(plan, actual, options.access)
    plan = withoutRevoked(plan, actual, observer, safePolicies(hub.hub))
    plan = await withLostRevocations(hub, plan, options)
    if (!partial && isMountReady(plan)) plan = await withListChanges(plan, at, applyOrder(hub.hub, project, isPrivate))
    if (!partial && !plan.changes.some(({ kind, action }) => kind === 'mount' && action === 'create'))
      await warnOfPending({ hub: hub.hub, target: hub.target, client, signal }, observer)
    if (isConfined(hub.target))
      return leaveToAdministrator(hub, plan, { desired, actual, isWhole: !partial && project === undefined }, options)
    if (hub.target.kind === 'remote') plan = await withoutWaitingAccess(hub, plan, { desired: goal, actual }, options)
    else if (options.isCheck) plan = withoutIdleGrants(hub.hub, access, plan, { desired: goal, actual })
    if (!partial && project === undefined && isMountReady(plan))
      plan = await withHostChanges(plan, { ...hub, client, signal }, options)
    return withCaution(hub, plan)
  })
}

async function withLostRevocations({ hub }: OpenHub, plan: Plan, options: ComparisonOptions): Promise<Plan> {
  const { client, observer, signal, partial, project } = options
  if (!isMountReady(plan)) return plan
  const { problems, isChecked } = await checkEnforcement({ client, hub, signal })
  for (const { message, hint, code } of problems) warn(observer, message, hint, code)
  // A team's logins are not meant to read the record, and write no policies.
  if (!isChecked && partial !== true && project === undefined) warnOfUncheckedRevocations(observer)
  const lostRevocations = problems.flatMap(({ of }) => of ?? [])
  return lostRevocations.length === 0 ? plan : { ...plan, lostRevocations }
}

/**
 * Returns when each entry expires. If the hub has no entries in Vault yet, the dates are predicted from the mount's
 * `delete_version_after` setting.
 */
async function expiriesOf(
  { hub }: OpenHub,
  { changes }: Plan,
  actual: readonly Actual[],
  { resolved, client, signal, partial }: ComparisonOptions,
): Promise<Expiries> {
  const entries = actual.filter(isEntry).filter(({ keptBy }) => keptBy === undefined)
  if (entries.length > 0)
    return new Map(
      entries.flatMap(({ path, deleted, expiresAt }) => (deleted && !expiresAt ? [] : [[path, expiresAt]])),
    )
  const hasMount = actual.some((one) => one.kind === 'mount' && one.settings['version'] === '2')
  if (partial === true || !hasMount || changes.length === 0) return new Map()
  const life = await readMountExpiry(client, hub.vault.mount, signal)
  return new Map(resolved.flatMap(({ entry }) => (entry.external ? [] : [[entry.path, life && Date.now() + life]])))
}

const OPERATOR_CAUTION =
  'anyone with this policy can edit it, and can therefore administer the WHOLE Vault\non a shared Vault, consider  confined: true  (docs/operate/existing-vault.md)'

function withCaution({ hub, target }: OpenHub, plan: Plan): Plan {
  if (target.kind !== 'remote') return plan
  const operator = addressOf('policy', operatorName(hub))
  const others = describeNeighbours(hub, target)
  const caution =
    others === undefined
      ? OPERATOR_CAUTION
      : `the \`operator\` role can write policies, and can use that to reach the entries of ${others}\n${OPERATOR_CAUTION}`
  const cautions = new Map([[operator, caution]])
  for (const role of accessOf(hub, target).roles.filter(hasExternalLogin))
    cautions.set(addressOf('policy', role.name), `Airflow gets no role: ${attachPolicyHint(role)}`)
  const changes = plan.changes.map((one) => {
    const text = one.action === 'create' ? cautions.get(one.address) : undefined
    return text === undefined ? one : { ...one, caution: text }
  })
  return { ...plan, changes }
}

/**
 * Returns the paths where a copy of a shared entry would collide with another team's own entry (`Plan.occupied`).
 *
 * The teams' policies must exclude all such paths. An import rewrites those policies in full, but compares only the
 * imported entries. This function checks the remaining entries.
 */
async function occupiedPathsOfOtherEntries(
  { hub }: OpenHub,
  actual: readonly Actual[],
  { resolved, client, signal }: ComparisonOptions,
): Promise<string[]> {
  const mount = actual.find(({ address }) => address === addressOf('mount', hub.vault.mount))
  const mayHaveEntries = mount?.kind === 'hidden' || (mount?.kind === 'mount' && mount.settings['version'] === '2')
  if (hub.teams !== 'apart' || !mayHaveEntries) return []
  const compared = new Set(resolved.map(({ entry }) => entry.path))
  const rest = hub.entries.filter(({ path }) => !compared.has(path))
  return readOccupied(client, hub, rest, signal)
}
