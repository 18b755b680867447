/**
 * Updates the projects' catalogs and the user policies after an apply.
 *
 * If the token lacks permission, this module only warns and says what the operator must apply.
 */
import { publishCatalogs, publishPolicies, unlessDenied } from '../apply/index.ts'
import { type Hub, isConfined, type VaultTarget } from '../../hub/index.ts'
import type { Plan } from '../plan/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import type { ApplyResult } from '../apply/result.ts'
import { abridged } from '../../base/text/plural.ts'
import { recordCommits } from './applied-commits.ts'
import { settleArrivals } from './arrivals.ts'
import { refreshTimerPolicy } from '../credentials/timer-login.ts'
import { monitorRole, rotateRole } from '../credentials/timer-roles.ts'
import { type Observer, type OperationOptions, warn, withStep } from '../runtime/observer.ts'
import { restoreLostRevocations } from '../credentials/lost-revocations.ts'
import { readUnappliedAccess } from './unapplied-access.ts'
import { allowsAnyId, withdrawAnyId } from '../apply/any-id.ts'
import { isPrivateStore, type StorePlace } from './private-store.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { additionOrder, applyOrder } from './list-changes.ts'
import { type ListOrder, publishLists } from '../apply/env-var-lists.ts'
import { declaredLists } from '../env-files/list-lines.ts'

export interface PublishOptions extends OperationOptions, StorePlace, Pick<Plan, 'keepsUndeclared'> {
  readonly client: VaultClient
  readonly target: VaultTarget
  /** The project to publish. Default: the whole hub. */
  readonly project?: string | undefined
  /** Set by `apply` and `up`, which have compared every entry. */
  readonly isApplied?: boolean | undefined
  readonly handingOver?: Plan['handingOver']
}

/**
 * Publishes for a command that has not compared every entry with Vault. `before` is the hub without that command's edits.
 * @throws {VaultError}
 */
export async function publishHub(hub: Hub, options: PublishOptions, before: Hub = hub): Promise<void> {
  if (await isPrivateStore({ ...options, hub })) return publish(hub, { ...options, keepsUndeclared: true })
  const ids = (await readUnappliedAccess(before, options)).map(({ id }) => id)
  if (ids.length === 0) return publish(hub, options)
  warn(
    options.observer,
    `the user policies and the web UI's catalog were not updated: this checkout would change which projects may use ${abridged(ids, 5)}`,
    `update your checkout, then run ${plenum('apply')}`,
    'apply-older-checkout',
  )
}

async function publish(hub: Hub, options: PublishOptions): Promise<void> {
  const { client, project, observer, signal } = options
  const how = { ...options, anyId: await allowsAnyId(hub, options) }
  const catalogs = await unlessDenied(() => publishCatalogs(client, hub, how))
  // With `confined: true`, the user policies are part of the plan and a Vault administrator writes them.
  const writesPolicies = !isConfined(options.target)
  // With `teams: apart`, only a whole-hub apply writes them, because they name copies in other teams' folders.
  const taken =
    !writesPolicies || (project !== undefined && hub.teams === 'apart')
      ? []
      : await withStep(observer, 'user policies', (onProgress) =>
          unlessDenied(() => withdrawAnyId(hub, options).then(() => publishPolicies(client, hub, how, onProgress))),
        )
  const isTimerLeft =
    writesPolicies && project === undefined && !(await refreshTimerPolicy(hub, rotateRole(hub), { client, signal }))
  // The monitor says so itself if it needs the rules that a pipeline cannot write.
  if (writesPolicies && project === undefined)
    await refreshTimerPolicy(hub, monitorRole({ hub, target: options.target }), { client, signal })
  const left = [
    ...(catalogs === 'hidden' ? ['the catalog for the web UI'] : []),
    ...(taken === 'hidden' ? ['the user policies'] : []),
    // The maintenance service gets a new rule's policy with the rule.
    ...(isTimerLeft && options.target.maintenance === undefined ? ["the rotation timer's policy"] : []),
  ]
  if (left.length > 0) leaveToOperator(left.join(' and '), observer)
  for (const name of taken === 'hidden' ? [] : taken)
    warn(
      observer,
      `policy ${name} was not created by Plenum, so it was not changed`,
      'rename the existing policy, so that Plenum can create its own policy with that name and grant it to users',
    )
}

/** Lists the names under `env_vars` that `before` lacks. @throws {CommandError | VaultError} */
export function publishAddedNames(hub: Hub, before: Hub | undefined, options: PublishOptions): Promise<void> {
  return publishNames(hub, additionOrder(hub, before), options)
}

/** @throws {CommandError | VaultError} */
export async function publishNames(
  hub: Hub,
  order: ListOrder,
  { client, observer, signal }: PublishOptions,
): Promise<void> {
  const published = await unlessDenied(() => publishLists({ hub, client, signal }, order))
  if (published === 'hidden' && declaredLists(hub, order.project).size > 0)
    leaveToOperator('the names under env_vars', observer)
}

/** Returns false if the apply failed or was interrupted. */
export function isComplete(plan: Plan, applied: ApplyResult, signal: AbortSignal): boolean {
  const hasFailed =
    applied.notDone.some(({ status }) => status === 'failed') || plan.blocked.some(({ kind }) => kind === 'mount')
  return !hasFailed && !signal.aborted
}

/**
 * Records the commit, restores lost revocations and updates the catalogs and user policies after an apply. Silently
 * does nothing if the apply failed or was interrupted, because the apply reports its own failure.
 * @throws {VaultError}
 */
export async function publishAfter(hub: Hub, plan: Plan, applied: ApplyResult, options: PublishOptions): Promise<void> {
  if (!isComplete(plan, applied, options.signal)) return
  if ((await unlessDenied(() => recordCommits({ ...options, hub }, plan.commits ?? []))) === 'hidden')
    leaveToOperator('the record of the applied commit', options.observer)
  await restoreLostRevocations({ ...options, hub }, options.observer)
  await settleArrivals(hub, plan, applied, options)
  if (options.isApplied === undefined) return publishHub(hub, options)
  await publishNames(hub, applyOrder(hub, options.project, await isPrivateStore({ ...options, hub })), options)
  // Plenum stores each team's last applied declarations. They show when a team stops declaring an entry, which lets the
  // entry move to another team. If any entry failed to move, keep the old declarations so that the next run can retry.
  const done = new Set(applied.done.map(({ address }) => address))
  const isMoved = plan.changes.every(({ address, place }) => place?.kind !== 'move' || done.has(address))
  const { handingOver, keepsUndeclared } = plan
  await publish(hub, { ...options, isApplied: isMoved && options.isApplied, handingOver, keepsUndeclared })
}

function leaveToOperator(what: string, observer: Observer): void {
  warn(
    observer,
    `this token is not allowed to write ${what}`,
    `ask the hub's operator to run ${plenum('apply')}`,
    'apply-left-to-operator',
  )
}
