/**
 * Brings the catalogs and the policies for people up to date after an apply. A token that may not do so fails nothing:
 * the CI of a hub from before the web page works as it did, and says what is left to the operator.
 */
import { publishCatalogs, publishPolicies, rightsOn, unlessDenied } from '../apply/index.ts'
import {
  type Hub,
  type HubAccess,
  isConfined,
  namePrefix,
  type VaultTarget,
  withoutRevokedRules,
  withoutReadRole,
  withoutSharedSources,
} from '../../hub/index.ts'
import { withoutIndexRules } from '../../hub/index-rules.ts'
import { type Actual, idOf, type Plan } from '../plan/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import type { ApplyResult } from '../apply/result.ts'
import { settleArrivals } from './arrivals.ts'
import { refreshTimerPolicy } from '../credentials/timer-login.ts'
import { rotateRole } from '../credentials/timer-roles.ts'
import { type Observer, type OperationOptions, warn } from '../runtime/observer.ts'

export interface PublishOptions extends OperationOptions {
  readonly client: VaultClient
  readonly target: VaultTarget
  /** Default: the whole hub. */
  readonly project?: string | undefined
  /** Set by `apply` and `up`, which have compared every entry. */
  readonly isApplied?: boolean | undefined
  readonly handingOver?: Plan['handingOver']
}

/** @throws {VaultError} */
export async function publishHub(hub: Hub, options: PublishOptions): Promise<void> {
  const { client, project, observer, signal } = options
  const catalogs = await unlessDenied(() => publishCatalogs(client, hub, options))
  // The plan of a confined hub compares these policies, and the administrator writes them.
  const writesPolicies = !isConfined(options.target)
  // With teams apart, no policy changes with the entries of one project.
  const taken =
    !writesPolicies || (project !== undefined && hub.teams === 'apart')
      ? []
      : await unlessDenied(() => publishPolicies(client, hub, project, signal))
  const isTimerLeft =
    writesPolicies && project === undefined && !(await refreshTimerPolicy(rotateRole(hub), { client, signal }))
  const left = [
    ...(catalogs === 'hidden' ? ['the catalog for the web page'] : []),
    ...(taken === 'hidden' ? ['the policies for people'] : []),
    ...(isTimerLeft ? ["the rotation timer's policy"] : []),
  ]
  if (left.length > 0) leaveToOperator(left.join(' and '), observer)
  for (const name of taken === 'hidden' ? [] : taken)
    warn(
      observer,
      `policy ${name} was not made by Plenum, and is left alone`,
      'rename it, so that people can get this role',
    )
}

/** False after an apply that failed or was interrupted. */
export function isComplete(plan: Plan, applied: ApplyResult, signal: AbortSignal): boolean {
  const hasFailed =
    applied.notDone.some(({ status }) => status === 'failed') || plan.blocked.some(({ kind }) => kind === 'mount')
  return !hasFailed && !signal.aborted
}

/** Does nothing after an apply that failed or was interrupted, whose own report counts. @throws {VaultError} */
export async function publishAfter(hub: Hub, plan: Plan, applied: ApplyResult, options: PublishOptions): Promise<void> {
  if (!isComplete(plan, applied, options.signal)) return
  await settleArrivals(hub, plan, applied, options)
  // The applied catalog is what shows the next run that a team has given the entry up.
  const done = new Set(applied.done.map(({ address }) => address))
  const isMoved = plan.changes.every(({ address, place }) => place?.kind !== 'move' || done.has(address))
  await publishHub(hub, { ...options, isApplied: isMoved && options.isApplied, handingOver: plan.handingOver })
}

/**
 * Takes a policy out of a plan where this token may not write it, and it only lacks rules of a newer release: any
 * further rules of CI and operator, those for revoked values, the index or the role `read`, or those for shared entries that
 * a team copies from.
 */
export async function withoutOperatorsPart(
  hub: Hub,
  plan: Plan,
  actual: readonly Actual[],
  { access, client, observer, signal }: Omit<PublishOptions, 'target'> & { readonly access: HubAccess },
): Promise<Plan> {
  const names = ['ci', 'operator'].map((role) => `${namePrefix(hub)}${role}`)
  const grown = plan.changes.filter(({ kind, address }) => {
    const whole = kind === 'policy' ? access.policies.get(idOf(address)) : undefined
    if (whole === undefined) return false
    const there = actual.find((one) => one.address === address)
    const stored = there?.kind === 'policy' ? there.settings['rules'] : undefined
    if (typeof stored !== 'string') return false
    const [wanted, rules] = [withoutIndexRules(whole), withoutIndexRules(stored)]
    if (wanted === rules) return true
    const older = withoutRevokedRules(wanted)
    if (!names.includes(idOf(address))) {
      const { rest, hasOriginals } = withoutSharedSources(hub, rules)
      if (hasOriginals) return [wanted, older].some((text) => withoutSharedSources(hub, text).rest === rest)
      return older.trimEnd() === rules.trimEnd()
    }
    return [wanted, older]
      .flatMap((text) => [text, withoutReadRole(hub, text)])
      .some((text) => text.startsWith(rules.trimEnd()))
  })
  const pathOf = ({ address }: Plan['changes'][number]): string => `sys/policies/acl/${idOf(address)}`
  const may = await rightsOn(client, grown.map(pathOf), signal)
  const left = grown.filter((one) => may(pathOf(one), 'update') === false)
  if (left.length === 0) return plan
  leaveToOperator(`new rules in ${left.map(({ address }) => `policy ${idOf(address)}`).join(' and ')}`, observer)
  return { ...plan, changes: plan.changes.filter((one) => !left.includes(one)) }
}

function leaveToOperator(what: string, observer: Observer): void {
  warn(
    observer,
    `this token may not write ${what}`,
    "the operator's next `plenum apply` does it",
    'apply-left-to-operator',
  )
}
