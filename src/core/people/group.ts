/**
 * Gives, changes and takes the access of a group of the Vault's OIDC provider. The hub's role admits the group's members,
 * and an external identity group carries the policies.
 *
 * Vault allows one identity group for each name of the provider, so the group may be somebody else's already. Then it gets
 * and loses this hub's policies, and nothing else of it changes. Whoever may write groups can give any policy to anybody;
 * that is why the operator's policy does not allow it.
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
import { CommandError, wrongCall } from '../../base/findings/failure.ts'
import type { AccessStep } from '../runtime/steps.ts'
import { type LogRemoval, type PeopleVault, withLog } from './context.ts'
import {
  type AccessChange,
  changedMeanwhile,
  decidePolicies,
  describePolicies,
  nobodyNamed,
  notPlenums,
  policiesAfter,
  type PolicyChange,
} from './grants.ts'
import { requireAdministrator } from './for-administrator.ts'
import { admitting, callbacksOf, describeClaims, groupsOf, newRole } from './oidc-role.ts'

export interface GroupSettings {
  readonly isConfined: boolean
  /** The web UI of the environment, such as `https://plenum.example.com/ui/prod`. */
  readonly page: string
  /** Below `auth/`. Default: the Vault's only method of type `oidc`. */
  readonly oidcMount?: string | undefined
  readonly log: LogRemoval
}

interface GroupState extends PeopleVault {
  readonly mount: string
  readonly alias: GroupAlias
  /** The group in messages. */
  readonly who: string
  readonly role: JsonRecord | undefined
  readonly group: IdentityGroup | undefined
}

/** @throws {CommandError} */
export function checkGroupName(name: string): void {
  if (/^[^\p{C}*]{1,256}$/u.test(name) && name.trim() === name) return
  const hint = 'write it as your OIDC provider reports it, without *'
  throw wrongCall(`${JSON.stringify(name)} cannot be the name of a group`, hint)
}

/** Only reads. `name` has passed `checkGroupName`. @throws {CommandError | VaultError} */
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
    hint: "groups belong to the whole Vault: run it with an administrator's token in VAULT_TOKEN",
    cause,
  })
}

/** The steps of `plenum people remove --group`. @throws {CommandError | VaultError} */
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
  const hint = `choose one with --oidc-mount: ${methods.map(({ mount }) => mount).join(', ')}`
  throw wrongCall('this Vault has several OIDC methods', hint)
}

async function find(at: PeopleVault, mount: string, alias: GroupAlias): Promise<GroupState> {
  const { hub, client, signal } = at
  if (!(await isAuthConfigured(client, mount, signal))) throw noOidc(`has no provider configured at auth/${mount}`)
  const role = await readRole(client, mount, oidcRole(hub), signal)
  if (role !== undefined && role['role_type'] !== 'oidc') throw notPlenums(`role ${oidcRole(hub)} of auth/${mount}`)
  const who = `group ${JSON.stringify(alias.name)}`
  return { ...at, mount, alias, who, role, group: await findGroup(client, alias, signal) }
}

/** The role learns of a group first and forgets it last, so a group with rights is always listed. */
async function decide(found: GroupState, change: AccessChange, callback: string): Promise<AccessStep[]> {
  const { role = {}, group, alias, who } = found
  const policies = await decidePolicies(found, group?.policies ?? [], change)
  const isAdmitted = groupsOf(role).includes(alias.name)
  if (change.kind !== 'add' && !isAdmitted && policies.taken.length === 0) throw nobodyNamed(who)
  if (change.kind === 'remove') return [policyStep(found, policies), ...(isAdmitted ? [dismissalStep(found)] : [])]
  const creation = group === undefined ? [await creationStep(found)] : []
  return [await admissionStep(found, callback), ...creation, policyStep(found, policies)]
}

/** Vault has no check-and-set here. So this step, like the others, reads once more right before it writes. */
async function admissionStep(
  { hub, client, signal, mount, alias, who, role }: GroupState,
  callback: string,
): Promise<AccessStep> {
  const name = oidcRole(hub)
  const model = role === undefined ? await readDefaultRole(client, mount, signal) : undefined
  const base = role ?? newRole(model === undefined ? undefined : await readRole(client, mount, model, signal))
  return {
    says: [
      ...(role === undefined ? [`make role ${name} at auth/${mount}, which knows ${describeClaims(base)}`] : []),
      ...(groupsOf(base).includes(alias.name) ? [] : [`let members of ${who} sign in with role ${name}`]),
      ...(callbacksOf(base).includes(callback)
        ? []
        : [`let sign-ins return to ${callback} (allow it at your provider too)`]),
    ],
    async take() {
      const now = (await readRole(client, mount, name, signal)) ?? admitting(base, [])
      const callbacks = [...new Set([...callbacksOf(now), callback])]
      const settings = { ...admitting(now, [...groupsOf(now), alias.name]), allowed_redirect_uris: callbacks }
      await writeRole(client, mount, name, settings, signal)
    },
  }
}

/** The role stays when its last group goes, with what an administrator has set in it. It then admits nobody. */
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
    throw notPlenums(`identity group ${JSON.stringify(name)}`)
  return {
    says: [`make identity group ${JSON.stringify(name)}`],
    async take() {
      const metadata = { [MANAGED_BY]: 'plenum', [HUB]: hub.name }
      const id = begun?.id ?? (await createGroup(client, { name, metadata }, signal))
      await createGroupAlias(client, id, alias, signal)
    },
  }
}

/** A group that Plenum made goes with its last policy, unless somebody has made it a member of another. */
function policyStep({ hub, client, signal, alias, who, group }: GroupState, change: PolicyChange): AccessStep {
  const isSpent = ({ policies, hasParents, metadata }: IdentityGroup): boolean =>
    policiesAfter(policies, change).length === 0 && !hasParents && isMarkedFor(metadata, hub.name)
  const removal = group !== undefined && isSpent(group) ? [`remove identity group ${JSON.stringify(group.name)}`] : []
  return {
    says: [...describePolicies(hub, who, change), ...removal],
    async take() {
      const now = await findGroup(client, alias, signal)
      if (now === undefined) throw changedMeanwhile(who)
      if (removal.length > 0 && isSpent(now)) await deleteGroup(client, now.id, signal)
      else await writeGroupPolicies(client, now.id, policiesAfter(now.policies, change), signal)
    },
  }
}

function noOidc(what: string): CommandError {
  return new CommandError('people-no-oidc', `this Vault ${what}`, {
    hint: 'its administrator sets OIDC up; the embedded server has none. Without --group a person gets a password',
  })
}
