/**
 * Compares a hub, or one of its projects, with Vault. `planHub` returns what would change, and `applyHub` in
 * `features/lifecycle` makes the changes.
 */
import {
  accessOf,
  accessOfProject,
  hubOfProject,
  projectsLeftOut,
  type ResolvedEntry,
  resolveEntries,
} from '../../hub/index.ts'
import type { OptionalPart } from '../admin/state.ts'
import { withReadableSources } from '../apply/index.ts'
import { addressOf, isEmptyPlan, type Plan } from '../plan/index.ts'
import type { ApplyResult } from '../apply/result.ts'
import { compareWithVault, type ComparisonOptions } from './compare.ts'
import { type OperationOptions, warn } from '../runtime/observer.ts'
import { type OpenHub, requireProject } from '../runtime/open-hub.ts'
import { resolveIncluded, withoutBrokenReferences } from './left-out.ts'
import { refuseNewReferences } from './new-references.ts'
import { warnOfExpiringCredentials } from '../credentials/expiry-warnings.ts'
import { type VaultWork, withVault } from '../runtime/with-vault.ts'
import type { Endpoint } from '../runtime/endpoint.ts'
import type { VaultClient } from '../../vault/index.ts'
import { warnOfWrittenExpiry } from './expiry.ts'

export interface PlanHubOptions extends OperationOptions, Pick<ComparisonOptions, 'isNewestCommit'> {
  /** Overwrites values that were changed outside Plenum or that existed before Plenum managed them. Default false. */
  readonly overwrite?: boolean | undefined
  /** Allows a change of team isolation even if running tasks would lose access to their secrets. Default false. */
  readonly atOnce?: boolean | undefined
  /**
   * The IDs of entries to transfer to the team that now declares them, even if the current owner has not given them up.
   * Default: none.
   */
  readonly handOver?: readonly string[] | undefined
  /**
   * Limits the run to one project. The run then resolves only that project's references, and compares only that
   * project's entries, policy and role. Other projects are not changed. Open the hub with `{ project }` so that missing
   * values in other projects are not errors. Default: the whole hub.
   */
  readonly project?: string | undefined
  /**
   * With `confined: true`, the optional policies and roles to include in the plan even though they do not exist in
   * Vault yet. Default: none.
   */
  readonly adding?: readonly OptionalPart[] | undefined
  /** Creates the Vault client. Defaults to logging in as the operator. */
  readonly enter?: VaultWork<unknown>['enter']
}

/** Returns the plan for a hub without changing anything. @throws {HubReferenceError | CommandError | VaultError} */
export async function planHub(
  open: OpenHub,
  options: PlanHubOptions & { readonly claims?: boolean | undefined },
): Promise<Plan> {
  const { overwrite = false, atOnce, handOver, isNewestCommit, project, observer, signal } = options
  const resolved = resolvedOf(open, project)
  return withVault({
    hub: open,
    observer,
    signal,
    needsStore: 'unless-new',
    readOnly: true,
    intent: options.claims === true ? 'claim' : 'read',
    enter: options.enter,
    async work(endpoint, client) {
      const { hub, ...wanted } = await wantedOf(open, { resolved, project, client, observer, signal })
      await warnOfExpiringCredentials(hub, wanted.access, endpoint.storeId, observer)
      const how = { overwrite, atOnce, handOver, isNewestCommit, adding: options.adding }
      const plan = await compareWithVault(hub, { ...wanted, ...how, endpoint, prunes: true })
      if (plan.outdated !== undefined)
        warn(observer, `this plan cannot be applied: ${plan.outdated.text}`, plan.outdated.hint, 'apply-older-checkout')
      return plan
    },
  })
}

export function resolvedOf(open: OpenHub, project: string | undefined): ResolvedEntry[] {
  if (project === undefined) return resolveIncluded(open)
  requireProject(open.hub, project)
  return resolveEntries(open, hubOfProject(open.hub, project).entries)
}

type Wanted = Omit<ComparisonOptions, 'overwrite'>

/**
 * Returns the hub, entries and access rules to compare and apply. Queries Vault first, to find the references that must
 * be rejected.
 * @throws {ProblemsError | VaultError}
 */
export async function wantedOf(
  open: OpenHub,
  options: Omit<Wanted, 'access'>,
): Promise<Wanted & { readonly hub: OpenHub }> {
  const { project, client, signal } = options
  if (project !== undefined) {
    await refuseNewReferences(open, ({ entry }) => entry.project === project, options)
    const resolved = await withReadableSources(client, open.hub, project, options.resolved, signal)
    return { ...options, hub: open, resolved, access: accessOfProject(accessOf(open.hub, open.target), project) }
  }
  const hub = await withoutBrokenReferences(open, options)
  const leftOut = projectsLeftOut(hub.hub)
  const resolved = options.resolved.filter(({ entry }) => !leftOut.has(entry.project))
  return { ...options, hub, resolved, access: accessOf(hub.hub, hub.target) }
}

/** Asks for approval to apply a plan to the given Vault. Only called if the plan has changes. */
export type Approve = (plan: Plan, where: Pick<Endpoint, 'kind' | 'address'>) => Promise<boolean>

export interface Applied {
  readonly plan: Plan
  /** Undefined when the plan was not approved. */
  readonly applied: ApplyResult | undefined
}

/**
 * Warns if the entries that an apply wrote will expire. Skipped after a failure, because Vault may be unavailable and
 * the check would delay the report.
 */
export async function warnOfNewExpiry(
  { hub }: OpenHub,
  { done, notDone }: ApplyResult,
  options: OperationOptions & { readonly client: VaultClient },
): Promise<void> {
  if (notDone.length > 0) return
  const written = new Set(done.flatMap(({ action, address }) => (['create', 'update'].includes(action) ? address : [])))
  const paths = hub.entries.flatMap(({ kind, id, path }) => (written.has(addressOf(kind, id)) ? path : []))
  await warnOfWrittenExpiry(hub, paths, options)
}

/** Returns whether the plan has findings that an apply does not fix: drift, or blocked or missing entries. */
export function hasUnappliedFindings(plan: Plan): boolean {
  return !isEmptyPlan({ ...plan, changes: [], lostRevocations: [], envVars: [], hosts: [] })
}

/** Returns whether Vault now fully matches plenum.yaml. */
export function isApplied({ plan, applied }: Applied): boolean {
  return applied?.notDone.length === 0 && applied.left === 0 && !hasUnappliedFindings(plan)
}
