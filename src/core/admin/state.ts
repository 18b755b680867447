/**
 * Supports `confined: true`. With this setting, only Vault's administrator may change the hub's mounts, policies and
 * roles. This module finds the changes that the administrator must make, and defines the optional policies and roles.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import {
  accessOf,
  AUTH_MOUNT,
  grantPolicies,
  isGrantPolicy,
  namePrefix,
  operatorName,
  TIMER,
  withoutCopies,
  withoutLeftovers,
} from '../../hub/index.ts'
import { readPolicy, readRole, type VaultClient } from '../../vault/index.ts'
import { listHubPolicies, unlessDenied } from '../apply/index.ts'
import { withoutRevoked } from '../credentials/revocation-guards.ts'
import { timerRoles } from '../credentials/timer-roles.ts'
import {
  type Actual,
  type ActualSettings,
  type Address,
  addressOf,
  type Blocked,
  type Change,
  type Desired,
  type DesiredSettings,
  idOf,
  isSettings,
  makePlan,
  type Plan,
  sameSettings,
} from '../plan/index.ts'
import { type OperationOptions, silent } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { plenum } from '../../base/findings/command-line.ts'

/**
 * An optional feature with its own policies and roles: user access or a scheduled job. Once the feature is set up in
 * Vault, every plan that covers all projects includes those policies and roles.
 */
export type OptionalPart = 'people' | typeof TIMER.rotate | typeof TIMER.monitor | typeof TIMER.backup
const OPTIONAL_PARTS: readonly OptionalPart[] = ['people', TIMER.rotate, TIMER.monitor, TIMER.backup]

export const askAdministrator = (words = 'admin'): string =>
  `run ${plenum(words)} to print the commands for Vault's administrator`

type Declaring = Pick<OpenHub, 'hub' | 'target'>

/**
 * Returns the desired policies and roles of an optional feature: user access or a scheduled job. Pure.
 *
 * `occupied` lists the paths where a shared entry cannot be copied, because the receiving team has its own entry there.
 */
export function settingsOfPart(
  open: Declaring,
  part: OptionalPart,
  occupied: readonly string[] = [],
): DesiredSettings[] {
  const policy = (name: string, rules: string): DesiredSettings => {
    return { kind: 'policy', address: addressOf('policy', name), settings: { rules } }
  }
  if (part === 'people') {
    const policies = grantPolicies(
      withoutCopies(open.hub, occupied),
      undefined,
      accessOf(open.hub, open.target).confinedTo,
    )
    return [...policies].map(([name, rules]) => policy(name, rules))
  }
  return timerRoles(open)
    .filter(({ short }) => short === part)
    .flatMap(({ name, policy: rules, settings }): DesiredSettings[] => [
      policy(name, rules),
      { kind: 'role', address: addressOf('role', name), settings },
    ])
}

interface Compared {
  readonly desired: readonly Desired[]
  readonly actual: readonly Actual[]
}

export interface ConfinedOptions extends OperationOptions {
  readonly client: VaultClient
  readonly overwrite: boolean
  /** The optional features to include in the plan, even if they are not set up in Vault yet. Default: none. */
  readonly adding?: readonly OptionalPart[] | undefined
}

/**
 * Treats a declared policy or role as missing if the token cannot read it. The plan then lists it for Vault's
 * administrator to create. Pure.
 *
 * This is needed for a new project under `confined: true`. Until the administrator creates the project's policies and
 * roles, reading them returns "permission denied" instead of "not found".
 */
export function hiddenAsMissing(actual: readonly Actual[], declared: ReadonlySet<string>): Actual[] {
  return actual.filter(({ kind, address }) => kind !== 'hidden' || !declared.has(address) || !isPolicyOrRole(address))
}

function isPolicyOrRole(address: string): address is Address {
  return /^(?:policy|role):/.test(address)
}

/**
 * Marks every change to a mount, auth method, policy or role as blocked, even if the token has permission to make it.
 * Vault's administrator must make these changes. If the token cannot read one of these objects, the plan lists that
 * object as blocked too.
 * @throws {VaultError}
 */
export async function leaveToAdministrator(
  open: Declaring,
  plan: Plan,
  { desired, actual, isWhole }: Compared & { readonly isWhole: boolean },
  options: ConfinedOptions,
): Promise<Plan> {
  const parts = isWhole ? await mapBounded(OPTIONAL_PARTS, 4, (part) => readPart(open, part, plan, options)) : []
  const optional = { desired: parts.flatMap((one) => one.desired), actual: parts.flatMap((one) => one.actual) }
  const how = { overwrite: options.overwrite, shadowing: [] }
  const further = withoutRevoked(makePlan(optional.desired, optional.actual, how), optional.actual, silent)
  const wanted = [...desired, ...optional.desired].filter(isSettings)
  const stored = [...actual, ...optional.actual].filter(isSettings)
  const hidden = new Set<string>(actual.flatMap(({ kind, address }) => (kind === 'hidden' ? address : [])))
  const unseen = wanted.filter(({ address }) => plan.hidden.includes(address))
  /**
   * Checks whether the policy in Vault equals the desired policy.
   *
   * While obsolete policies and roles await deletion, the policy in Vault may have extra rules for reading them. The
   * comparison ignores these rules.
   */
  const isStoredAs = ({ action, address }: Change): boolean => {
    const [one, there] = [wanted, stored].map(
      (all) => all.find((other) => other.address === address)?.settings['rules'],
    )
    if (action !== 'update' || typeof one !== 'string' || typeof there !== 'string') return false
    return sameSettings({ rules: one }, { rules: withoutLeftovers(there) })
  }
  const changes = [
    ...unseen.map(({ kind, address }): Change => ({ action: 'create', kind, address, cas: 0, fields: [] })),
    ...[...plan.changes, ...further.changes].filter((one) => needsAdministrator(one) && !isStoredAs(one)),
  ]
  const blocked = changes.map(({ action, kind, address }): Blocked => {
    const text = hidden.has(address) ? 'is missing, or this token may not read it' : BLOCKED[action]
    return { kind, address, text, hint: askAdministrator() }
  })
  // These policies and roles are no longer declared. This token cannot tell whether they still exist in Vault, because
  // reading them requires the permissions of the `operator` role.
  const unknown = plan.hidden.filter(isPolicyOrRole).map((address): Blocked => {
    const kind = address.startsWith('role:') ? 'role' : 'policy'
    return { kind, address, text: 'is no longer declared, and this token may not read it', hint: askAdministrator() }
  })
  const reported = new Set<string>([...blocked, ...unknown].map(({ address }) => address))
  return {
    ...plan,
    changes: plan.changes.filter((one) => !needsAdministrator(one)),
    unchanged: plan.unchanged + further.unchanged,
    drifted: [...plan.drifted, ...further.drifted],
    blocked: [...blocked, ...unknown, ...plan.blocked],
    hidden: plan.hidden.filter((address) => !reported.has(address)),
    administrator: { changes, desired: wanted, stored },
  }
}

const BLOCKED: Readonly<Record<Change['action'], string>> = {
  create: 'is missing',
  update: 'differs from plenum.yaml',
  mark: 'differs from plenum.yaml',
  delete: 'is no longer declared',
}

export function needsAdministrator({ kind }: Pick<Change, 'kind'>): boolean {
  return kind === 'mount' || kind === 'auth' || kind === 'policy' || kind === 'role'
}

/**
 * Reads the desired and actual policies and roles of an optional feature. Returns empty lists if the feature is unused.
 * A feature is in use if it is listed in `adding`, or if its policy exists in Vault. The `people` feature has several
 * policies, so only the `review` policy is checked.
 */
async function readPart(
  open: Declaring,
  part: OptionalPart,
  { occupied }: Plan,
  { client, signal, adding = [] }: ConfinedOptions,
): Promise<Compared> {
  const { hub } = open
  const first = await unlessDenied(() =>
    readPolicy(client, `${namePrefix(hub)}${part === 'people' ? 'review' : part}`, signal),
  )
  if ((first === undefined || first === 'hidden') && !adding.includes(part)) return { desired: [], actual: [] }
  const desired = settingsOfPart(open, part, occupied)
  const listed = part === 'people' ? await listHubPolicies(client, hub, signal) : []
  const others = listed === 'hidden' ? [] : listed.filter((name) => isGrantPolicy(hub, name))
  const addresses = new Set([
    ...desired.map(({ address }) => address),
    ...others.map((name) => addressOf('policy', name)),
  ])
  const actual = await mapBounded([...addresses], client.pace, async (address): Promise<ActualSettings[]> => {
    if (address.startsWith('role:')) {
      const settings = await unlessDenied(() => readRole(client, AUTH_MOUNT, idOf(address), signal))
      return typeof settings === 'object' ? [{ kind: 'role', address, settings, managed: true }] : []
    }
    const rules = await unlessDenied(() => readPolicy(client, idOf(address), signal))
    if (rules === undefined || rules === 'hidden') return []
    // Plenum manages a policy if its first line matches the one that Plenum would write, which names the hub. Looking
    // for Plenum's standard comment would not work, because a scheduled job's policy starts with a different line.
    const wanted = desired[0]?.settings['rules']
    const managed = typeof wanted === 'string' && wanted.startsWith(`${rules.split('\n', 1)[0]}\n`)
    return [{ kind: 'policy', address, settings: { rules }, managed }]
  })
  return { desired, actual: actual.flat() }
}

/**
 * Throws if any of the hub's roles is missing from Vault. Call this before work that needs the roles, such as issuing
 * credentials.
 * @throws {CommandError}
 */
export function requireRoles({ hub }: Declaring, { administrator }: Plan): void {
  const missing = (administrator?.changes ?? []).filter(({ action, kind }) => action === 'create' && kind === 'role')
  if (missing.length === 0) return
  const isFirst = missing.some(({ address }) => idOf(address) === operatorName(hub))
  throw new CommandError(
    'administrator-needed',
    `not found in Vault, or not readable with this token: ${missing.map(({ address }) => `role ${idOf(address)}`).join(', ')}`,
    {
      hint: `${askAdministrator(isFirst ? 'admin --offline' : 'admin')}. Try again after the administrator has run them`,
    },
  )
}
