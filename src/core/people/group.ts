/**
 * Grants, changes and revokes access for a group from Vault's OIDC provider. Members log in through the hub's OIDC
 * role, and get their policies from an external identity group in Vault.
 *
 * Vault allows only one identity group per provider group. If someone else has already created that identity group,
 * Plenum only adds or removes this hub's policies.
 *
 * The `operator` role may not write groups, because anyone who may write groups can grant any policy to any user.
 */
import { HUB, isMarkedFor, MANAGED_BY, namePrefix, oidcRole } from '../../hub/index.ts'
import {
  createGroup,
  createGroupAlias,
  deleteGroup,
  findGroup,
  type GroupAlias,
  type IdentityGroup,
  isAuthConfigured,
  type JsonRecord,
  readAuthMounts,
  readDefaultRole,
  readRole,
  VaultError,
  writeGroupPolicies,
  writeRole,
} from '../../vault/index.ts'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import type { AccessStep } from '../runtime/steps.ts'
import { type LogRemoval, type PeopleVault, withLog } from './context.ts'
import {
  type AccessChange,
  accessConflictError,
  decidePolicies,
  describePolicies,
  unknownPersonError,
  foreignResourceError,
  policiesAfter,
  type PolicyChange,
} from './grants.ts'
import { requireAdministrator } from './for-administrator.ts'
import { admitting, callbacksOf, describeClaims, groupsOf, newRole } from './oidc-role.ts'

export interface GroupSettings {
  readonly isConfined: boolean
  /** The URL of the environment's web UI, such as `https://plenum.example.com/ui/prod`. */
  readonly page: string
  /** The OIDC method's path under `auth/`. Default: Vault's only method of type `oidc`. */
  readonly oidcMount?: string | undefined
  readonly log: LogRemoval
}

interface GroupState extends PeopleVault {
  readonly mount: string
  readonly alias: GroupAlias
  /** How messages refer to the group. */
  readonly who: string
  readonly role: JsonRecord | undefined
  readonly group: IdentityGroup | undefined
}

/** Validates a group name. @throws {CommandError} */
export function checkGroupName(name: string): void {
  if (/^[^\p{C}*]{1,256}$/u.test(name) && name.trim() === name) return
  const hint = 'use the name exactly as your OIDC provider reports it, without * wildcards'
  throw usageError(`invalid group name ${JSON.stringify(name)}`, hint)
}

/**
 * Returns the steps that change a group's access, without executing them. `name` must have passed `checkGroupName`.
 * @throws {CommandError | VaultError}
 */
export async function planGroup(
  at: PeopleVault,
  name: string,
  change: AccessChange,
  { isConfined, page, oidcMount, log }: GroupSettings,
): Promise<AccessStep[]> {
  if (isConfined) await requireAdministrator(at, undefined, change)
  const { mount, accessor } = await findMethod(at, oidcMount)
  const decided = await find(at, mount, { name, accessor })
    .then((found) => decide(found, change, `${page}/oidc/callback`))
    .catch(explainDenial)
  const steps = decided.map((step) => ({ ...step, take: () => step.take().catch(explainDenial) }))
  return change.kind === 'remove' ? withLog(steps, () => log({ kind: 'removed-group', name, mount })) : steps
}

function explainDenial(cause: unknown): never {
  if (!(cause instanceof VaultError) || cause.code !== 'vault-denied') throw cause
  throw new CommandError('people-needs-administrator', `this token may not ${cause.method} ${cause.path}`, {
    hint: "groups affect all of Vault, so run this command with an administrator's token in VAULT_TOKEN",
    cause,
  })
}

/** Returns the steps of `plenum people remove --group`. @throws {CommandError | VaultError} */
export async function groupRemoval(at: PeopleVault, name: string, oidcMount: string): Promise<AccessStep[]> {
  const { mount, accessor } = await findMethod(at, oidcMount)
  return decide(await find(at, mount, { name, accessor }), { kind: 'remove' }, '')
}

async function findMethod({ client, signal }: PeopleVault, named: string | undefined) {
  const methods = [...(await readAuthMounts(client, signal))]
    .map(([path, method]) => ({ ...method, mount: path.slice(0, -1) }))
    .filter(({ type, mount }) => type === 'oidc' && (named === undefined || mount === named))
  const [method] = methods
  if (method === undefined) throw noOidc(`has no OIDC method${named === undefined ? '' : ` at auth/${named}`}`)
  if (methods.length === 1) return method
  const hint = `pass --oidc-mount with one of: ${methods.map(({ mount }) => mount).join(', ')}`
  throw usageError('this Vault has several OIDC methods', hint)
}

async function find(at: PeopleVault, mount: string, alias: GroupAlias): Promise<GroupState> {
  const { hub, client, signal } = at
  if (!(await isAuthConfigured(client, mount, signal))) throw noOidc(`has no provider configured at auth/${mount}`)
  const role = await readRole(client, mount, oidcRole(hub), signal)
  if (role !== undefined && role['role_type'] !== 'oidc')
    throw foreignResourceError(`role ${oidcRole(hub)} of auth/${mount}`)
  const who = `group ${JSON.stringify(alias.name)}`
  return { ...at, mount, alias, who, role, group: await findGroup(client, alias, signal) }
}

/**
 * Returns the steps in order. Adding a group to the OIDC role is always the first step, and removing it from the role
 * is always the last. As a result, the role always lists every group that has access.
 */
async function decide(found: GroupState, change: AccessChange, callback: string): Promise<AccessStep[]> {
  const { role = {}, group, alias, who } = found
  const policies = await decidePolicies(found, group?.policies ?? [], change)
  const isAdmitted = groupsOf(role).includes(alias.name)
  if (change.kind !== 'add' && !isAdmitted && policies.taken.length === 0) throw unknownPersonError(who)
  if (change.kind === 'remove') return [policyStep(found, policies), ...(isAdmitted ? [dismissalStep(found)] : [])]
  const creation = group === undefined ? [await creationStep(found)] : []
  return [await admissionStep(found, callback), ...creation, policyStep(found, policies)]
}

/**
 * Returns the step that adds the group to the OIDC role. Vault has no check-and-set for roles, so the step reads the
 * role again right before writing it.
 */
async function admissionStep(
  { hub, client, signal, mount, alias, who, role }: GroupState,
  callback: string,
): Promise<AccessStep> {
  const name = oidcRole(hub)
  const model = role === undefined ? await readDefaultRole(client, mount, signal) : undefined
  const base = role ?? newRole(model === undefined ? undefined : await readRole(client, mount, model, signal))
  return {
    says: [
      ...(role === undefined ? [`create role ${name} at auth/${mount}, which identifies ${describeClaims(base)}`] : []),
      ...(groupsOf(base).includes(alias.name) ? [] : [`allow members of ${who} to sign in with role ${name}`]),
      ...(callbacksOf(base).includes(callback)
        ? []
        : [`allow the redirect URI ${callback} (also allow it at your OIDC provider)`]),
    ],
    async take() {
      const now = (await readRole(client, mount, name, signal)) ?? admitting(base, [])
      const callbacks = [...new Set([...callbacksOf(now), callback])]
      const settings = { ...admitting(now, [...groupsOf(now), alias.name]), allowed_redirect_uris: callbacks }
      await writeRole(client, mount, name, settings, signal)
    },
  }
}

/**
 * Returns the step that removes the group from the OIDC role. A role with no groups left accepts no logins. Plenum
 * keeps the role anyway, to preserve any settings that an administrator made.
 */
function dismissalStep({ hub, client, signal, mount, alias, who }: GroupState): AccessStep {
  const name = oidcRole(hub)
  return {
    says: [`stop members of ${who} from signing in with role ${name}`],
    async take() {
      const now = await readRole(client, mount, name, signal)
      if (now === undefined) return
      const others = groupsOf(now).filter((one) => one !== alias.name)
      await writeRole(client, mount, name, admitting(now, others), signal)
    },
  }
}

async function creationStep({ hub, client, signal, mount, alias }: GroupState): Promise<AccessStep> {
  const name = `${namePrefix(hub)}${mount}-${alias.name}`
  const begun = await findGroup(client, name, signal)
  if (begun !== undefined && (begun.hasAlias || !isMarkedFor(begun.metadata, hub.name)))
    throw foreignResourceError(`identity group ${JSON.stringify(name)}`)
  return {
    says: [`create identity group ${JSON.stringify(name)}`],
    async take() {
      const metadata = { [MANAGED_BY]: 'plenum', [HUB]: hub.name }
      const id = begun?.id ?? (await createGroup(client, { name, metadata }, signal))
      await createGroupAlias(client, id, alias, signal)
    },
  }
}

/**
 * Returns the step that updates the group's policies. If Plenum created the group, removing its last policy also
 * deletes the group. The group is kept, however, if it is a member of another group.
 */
function policyStep({ hub, client, signal, alias, who, group }: GroupState, change: PolicyChange): AccessStep {
  const isSpent = ({ policies, hasParents, metadata }: IdentityGroup): boolean =>
    policiesAfter(policies, change).length === 0 && !hasParents && isMarkedFor(metadata, hub.name)
  const removal = group !== undefined && isSpent(group) ? [`remove identity group ${JSON.stringify(group.name)}`] : []
  return {
    says: [...describePolicies(hub, who, change), ...removal],
    async take() {
      const now = await findGroup(client, alias, signal)
      if (now === undefined) throw accessConflictError(who)
      if (removal.length > 0 && isSpent(now)) await deleteGroup(client, now.id, signal)
      else await writeGroupPolicies(client, now.id, policiesAfter(now.policies, change), signal)
    },
  }
}

function noOidc(what: string): CommandError {
  return new CommandError('people-no-oidc', `this Vault ${what}`, {
    hint: "ask Vault's administrator to set up OIDC (the embedded server does not support it), or omit --group to add a user with a password",
  })
}
