/**
 * Takes the policies and roles out of a plan whose token may not write them, as a pipeline's may not. They wait for the
 * operator. A grant that waits is a note, and a withdrawal blocks the plan.
 */
import { abridged } from '../../base/text/plural.ts'
import { grantPolicyText } from '../../hub/access/access.ts'
import { POLICIES } from '../../hub/access/access-policies.ts'
import { grantPolicy, grantsOf, type Hub, type HubAccess } from '../../hub/index.ts'
import { listPolicies, readPolicy } from '../../vault/index.ts'
import { capabilitiesOn, unlessDenied } from '../apply/index.ts'
import { isMarkedPolicy } from '../apply/read-access.ts'
import { type Actual, addressOf, type Blocked, type Change, idOf, type Plan } from '../plan/index.ts'
import { warn } from '../runtime/observer.ts'
import { type OpenHub } from '../runtime/open-hub.ts'
import type { ExecuteOptions } from './execute-plan.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { type Compared, effectOf, entriesIn, policyIn } from './access-changes.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { needsUpgrade } from '../runtime/environment-record.ts'
import { parseRoleLocation } from '../../hub/access/role-location.ts'
import { upgradeNeeded } from '../../base/findings/upgrade-needed.ts'

export interface WaitingOptions extends ExecuteOptions {
  /** The plan is for a health check, so what can wait is left out even if the token could write it. */
  readonly isCheck?: boolean | undefined
}

/** The maintenance service cannot know the order of the projects in plenum.yaml, and Vault ignores the order of rules. */
export function withoutReordered(plan: Plan, actual: readonly Actual[], { policies }: HubAccess): Plan {
  const sorted = (text = ''): string => text.trimEnd().split('\n\n').sort().join('\n\n')
  const isReordered = ({ kind, address }: Change): boolean =>
    kind === 'policy' && sorted(policyIn(actual, idOf(address))) === sorted(policies.get(idOf(address)))
  return { ...plan, changes: plan.changes.filter((one) => !isReordered(one)) }
}

/** For the check of a local Vault, whose next `up` or `run` grants them. Another environment's new project is no fault here. */
export function withoutIdleGrants(hub: Hub, access: HubAccess, plan: Plan, compared: Compared): Plan {
  const isIdle = (one: Change): boolean => isAccess(one) && effectOf(hub, access, one, compared) === 'grant'
  return { ...plan, changes: plan.changes.filter((one) => !isIdle(one)) }
}

const isAccess = ({ kind }: Change): boolean => kind === 'policy' || kind === 'role'

/** @throws {CommandError | VaultError} */
export async function withoutWaitingAccess(
  open: OpenHub,
  plan: Plan,
  compared: Compared,
  options: WaitingOptions & { readonly partial?: boolean; readonly project?: string | undefined },
): Promise<Plan> {
  const { hub, environment } = open
  const { client, access, observer, signal, isCheck = false, partial = false, project } = options
  const changes = plan.changes.filter(isAccess)
  const may = await capabilitiesOn(client, isCheck ? [] : changes.map(pathOf), signal)
  const denied = changes.filter((one) => may(pathOf(one), 'create', 'update', 'delete') === false)
  const outdated = denied.find(({ action }) => action !== 'create')
  if (outdated !== undefined && !partial && (await needsUpgrade({ ...open, client, signal })) !== false)
    throw upgradeNeeded(outdated.address.replace(':', ' '))
  const byEffect = Map.groupBy(isCheck ? changes : denied, (one) => effectOf(hub, access, one, compared))
  const { grant = [], needed = [], withdrawal = [] } = Object.fromEntries(byEffect)
  // A check reports whatever else is not applied as a problem.
  const noted = isCheck ? grant : [...needed, ...grant]
  const blocking = isCheck ? [] : withdrawal
  const hint = `ask the hub's operator to run ${plenum('apply', environment)}`
  if (noted.length > 0) {
    const waiting = `waiting for the operator: ${abridged(
      noted.map(({ address }) => address),
      3,
    )}`
    // Without the code, which a member's `up` keeps quiet about.
    if (!isCheck && needed.length > 0)
      warn(observer, `${waiting}. Until then, some entries are stored but not served`, hint)
    else warn(observer, waiting, hint, 'apply-left-to-operator')
  }
  const blocked = [
    ...blocking.map(({ kind, address }) => ({ kind, address, text: WITHDRAWAL })),
    ...(project === undefined && (isCheck || !partial) ? await findExcessGrants(hub, options) : []),
  ]
  const dropped = new Set([...noted, ...blocking])
  return {
    ...plan,
    changes: plan.changes.filter((one) => !dropped.has(one)),
    blocked: [...plan.blocked, ...blocked.map((one) => ({ ...one, hint }))],
  }
}

const WITHDRAWAL = 'it gives access that plenum.yaml no longer does, and this token may not change it'

function pathOf({ kind, address }: Change): string {
  if (kind === 'policy') return `${POLICIES}/${idOf(address)}`
  const { mount, name } = parseRoleLocation(idOf(address))
  return `auth/${mount}/role/${name}`
}

/**
 * Finds the projects whose members can still reach an entry that they no longer should. A project's user policies are
 * written together, and that of `edit` names every path.
 */
async function findExcessGrants(
  hub: Hub,
  { client, signal, isCheck }: WaitingOptions,
): Promise<Omit<Blocked, 'hint'>[]> {
  const listed = await unlessDenied(() => listPolicies(client, signal))
  if (listed === 'hidden') return []
  const names = listed.filter((name) => name.startsWith(`${grantPolicy(hub, { role: 'edit' })}-`))
  const may = await capabilitiesOn(client, isCheck ? [] : names.map((name) => `${POLICIES}/${name}`), signal)
  const wanted = new Map(grantsOf(hub).map((grant) => [grantPolicy(hub, grant), grant]))
  const fixed = names.filter((name) => isCheck || may(`${POLICIES}/${name}`, 'update') === false)
  const found = await mapBounded(fixed, client.pace, async (name): Promise<Omit<Blocked, 'hint'> | []> => {
    const stored = await unlessDenied(() => readPolicy(client, name, signal))
    if (stored === undefined || !isMarkedPolicy(hub, stored)) return []
    const grant = wanted.get(name)
    const text = grant ? grantPolicyText(hub, grant, undefined, hub.projects.length === 1) : ''
    if (text.trimEnd() === stored.trimEnd()) return []
    const allowed = new Set(entriesIn(hub, text))
    const ids = entriesIn(hub, stored).flatMap((entry) => (allowed.has(entry) ? [] : entry.id))
    if (ids.length === 0) return []
    return {
      kind: 'policy',
      address: addressOf('policy', name),
      text: `it still gives users access to ${abridged(ids, 3)}`,
    }
  })
  return found.flat()
}
