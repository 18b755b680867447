/**
 * Compares a hub with its Vault, or one project of it: `planHub` shows what would change. `applyHub` in
 * `features/lifecycle` changes it.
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
import type { OperationOptions } from '../runtime/observer.ts'
import { type OpenHub, requireProject } from '../runtime/open-hub.ts'
import { resolveIncluded, withoutBrokenReferences } from './left-out.ts'
import { refuseNewReferences } from './new-references.ts'
import { warnOfEndings } from '../credentials/expiry-warnings.ts'
import { withVault } from '../runtime/with-vault.ts'
import type { Endpoint } from '../runtime/endpoint.ts'
import type { VaultClient } from '../../vault/index.ts'
import { warnOfWrittenExpiry } from './expiry.ts'

export interface PlanHubOptions extends OperationOptions {
  /**
   * Also overwrite what somebody else changed in Vault since Plenum wrote it, or what was there before. Default false.
   */
  readonly overwrite?: boolean | undefined
  /** Also change the walls between teams in a way that takes secrets from running tasks. Default false. */
  readonly atOnce?: boolean | undefined
  /** The ids of declared entries that are to be taken from another team, which has not given them up. Default: none. */
  readonly handOver?: readonly string[] | undefined
  /**
   * Only this project: its references are followed, its entries, policy and role are compared, and nothing of others is
   * changed. Open the hub with `{ project }`, and values that others miss are no error. Default: the whole hub.
   */
  readonly project?: string | undefined
  /** For a confined hub: optional policies and roles to plan although Vault does not have them yet. Default: none. */
  readonly adding?: readonly OptionalPart[] | undefined
}

/** Changes nothing. @throws {HubReferenceError | CommandError | VaultError} */
export async function planHub(open: OpenHub, options: PlanHubOptions): Promise<Plan> {
  const { overwrite = false, atOnce, handOver, project, observer, signal } = options
  const resolved = resolvedOf(open, project)
  return withVault({
    hub: open,
    observer,
    signal,
    needsStore: 'unless-new',
    isLook: true,
    async work({ storeId }, client) {
      const { hub, ...wanted } = await wantedOf(open, { resolved, project, client, observer, signal })
      await warnOfEndings(hub, wanted.access, storeId, observer)
      return compareWithVault(hub, { ...wanted, overwrite, atOnce, handOver, adding: options.adding })
    },
  })
}

export function resolvedOf(open: OpenHub, project: string | undefined): ResolvedEntry[] {
  if (project === undefined) return resolveIncluded(open)
  requireProject(open.hub, project)
  return resolveEntries(open, hubOfProject(open.hub, project).entries)
}

type Wanted = Omit<ComparisonOptions, 'overwrite'>

/** What a run compares and applies, once Vault has shown which references are refused. @throws {ProblemsError | VaultError} */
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

/** Asks whether a plan may be carried out on this Vault. Only called if the plan changes something. */
export type Approve = (plan: Plan, where: Pick<Endpoint, 'kind' | 'address'>) => Promise<boolean>

export interface Applied {
  readonly plan: Plan
  /** Undefined when the plan was not approved. */
  readonly applied: ApplyResult | undefined
}

/** After a failure Vault may be unavailable, and the report must not wait for it. */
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

/** Whether the plan found something that applying it does not change: drift, or what is blocked or missing. */
export function leavesAlone(plan: Plan): boolean {
  return !isEmptyPlan({ ...plan, changes: [] })
}

/** Whether Vault now has all that plenum.yaml says. */
export function isApplied({ plan, applied }: Applied): boolean {
  return applied?.notDone.length === 0 && applied.left === 0 && !leavesAlone(plan)
}
