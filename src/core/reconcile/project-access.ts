/**
 * Lets projects come and go without the operator. The `ci` policy names the policies and roles that it may write, so a
 * pipeline cannot create a new project's. They wait until something needs them.
 */
import { abridged } from '../../base/text/plural.ts'
import { grantPolicyText, roleName } from '../../hub/access/access.ts'
import { POLICIES, ROLES } from '../../hub/access/access-policies.ts'
import {
  accessOf,
  grantPolicy,
  grantsOf,
  type Hub,
  type HubAccess,
  isGrantPolicy,
  isVaultRole,
  locationOfRole,
  namesIn,
  roleIdOf,
  vaultNameOf,
} from '../../hub/index.ts'
import { isRoleIdle } from '../../hub/env-vars.ts'
import { listPolicies, readPolicy } from '../../vault/index.ts'
import { capabilitiesOn, unlessDenied } from '../apply/index.ts'
import { isMarkedPolicy, policiesOfRole } from '../apply/read-access.ts'
import { type Actual, addressOf, type Blocked, type Change, idOf, isEntry, type Plan } from '../plan/index.ts'
import { warn } from '../runtime/observer.ts'
import { type OpenHub } from '../runtime/open-hub.ts'
import type { ExecuteOptions } from './execute-plan.ts'
import { projectFolder } from '../../hub/layout.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface ProjectAccessOptions extends ExecuteOptions {
  /** The plan is for a health check, so what can wait is left out even if the token could write it. */
  readonly isCheck?: boolean | undefined
}

function storedPolicy(actual: readonly Actual[], name: string): string | undefined {
  const there = actual.find(({ address }) => address === addressOf('policy', name))
  const rules = there?.kind === 'policy' ? there.settings['rules'] : undefined
  return typeof rules === 'string' ? rules : undefined
}

/** The maintenance service cannot know the order of the projects in plenum.yaml, and Vault ignores the order of rules. */
export function withoutReordered(plan: Plan, actual: readonly Actual[], { policies }: HubAccess): Plan {
  const sorted = (text = ''): string => text.trimEnd().split('\n\n').sort().join('\n\n')
  const isReordered = ({ kind, address }: Change): boolean =>
    kind === 'policy' && sorted(storedPolicy(actual, idOf(address))) === sorted(policies.get(idOf(address)))
  return { ...plan, changes: plan.changes.filter((one) => !isReordered(one)) }
}

/** Returns the hub with the projects of the operator's last apply, which the stored `ci` policy lists. */
function withOperatorsProjects(hub: Hub, actual: readonly Actual[]): Hub {
  const stored = storedPolicy(actual, roleName(hub, { kind: 'ci' }))
  if (stored === undefined) return hub
  const start = roleName(hub, { kind: 'project', project: '' })
  const declared = new Map(hub.projects.map((one) => [vaultNameOf(hub, one.name), one]))
  const projects = namesIn(stored, POLICIES)
    .flatMap((name) => (name.startsWith(start) ? name.slice(start.length) : []))
    .map((name) => declared.get(name) ?? { name, owner: undefined })
  const names = new Set(projects.map(({ name }) => name))
  return { ...hub, projects, entries: hub.entries.filter(({ project }) => names.has(project)) }
}

/** Drops the changes that can wait for the operator, and blocks those that cannot. For a plan of the whole hub. */
export async function withoutIdleAccess(
  open: OpenHub,
  plan: Plan,
  actual: readonly Actual[],
  options: ProjectAccessOptions & { readonly partial?: boolean },
): Promise<Plan> {
  const { hub, target } = open
  const { client, observer, signal, isCheck = false } = options
  const earlier = withOperatorsProjects(hub, actual)
  const changes = [
    ...newRoles(hub, accessOf(hub, target), plan),
    ...leftovers(hub, plan, actual),
    ...projectLists(accessOf(earlier, target), plan, actual),
  ]
  const may = await capabilitiesOn(
    client,
    changes.map(({ path }) => path),
    signal,
  )
  const left = changes.filter(({ path, canWait }) => (isCheck ? canWait : may(path, 'create', 'update') === false))
  const waiting = left.flatMap(({ change, canWait }) => (canWait ? change.address : []))
  if (waiting.length > 0)
    warn(
      observer,
      `not needed yet, and left for the operator's next apply: ${abridged(waiting, 3)}`,
      undefined,
      'apply-left-to-operator',
    )
  const hint = `ask the hub's operator to run ${plenum('up', open.environment)}; without the pipeline's variables, see docs/reference/pipelines.md#add-and-remove-projects`
  const needed = left.flatMap(({ change: { kind, address }, canWait }) =>
    canWait ? [] : { kind, address, text: "its project's entries need it, and this token may not create it" },
  )
  const excess = isCheck || options.partial !== true ? await findExcessGrants(hub, earlier, options) : []
  const dropped = new Set(left.map(({ change }) => change))
  return {
    ...plan,
    changes: plan.changes.filter((one) => !dropped.has(one)),
    blocked: [...plan.blocked, ...[...needed, ...excess].map((one) => ({ ...one, hint }))],
  }
}

interface AccessChange {
  readonly change: Change
  readonly path: string
  readonly canWait: boolean
}

function newRoles(hub: Hub, { roles }: HubAccess, { changes }: Plan): AccessChange[] {
  const created = new Map(changes.filter(({ action }) => action === 'create').map((one) => [one.address, one]))
  return roles
    .filter(isVaultRole)
    .filter(({ purpose }) => 'project' in purpose)
    .flatMap((role) => {
      const place = locationOfRole(role)
      return [
        { change: created.get(addressOf('policy', role.name)), path: `${POLICIES}/${role.name}` },
        { change: created.get(addressOf('role', roleIdOf(place))), path: `auth/${place.mount}/role/${place.name}` },
      ].flatMap(({ change, path }) => (change === undefined ? [] : { change, path, canWait: isRoleIdle(hub, role) }))
    })
}

/** Finds the policies that are exactly what Plenum writes for the earlier projects. Any other text is drift. */
function projectLists({ roles, policies }: HubAccess, { changes }: Plan, actual: readonly Actual[]): AccessChange[] {
  const names = roles.flatMap(({ name, purpose }) => (['ci', 'operator'].includes(purpose.kind) ? name : []))
  return changes.flatMap((change) => {
    const name = idOf(change.address)
    const isIntact =
      change.kind === 'policy' &&
      names.includes(name) &&
      storedPolicy(actual, name)?.trimEnd() === policies.get(name)?.trimEnd()
    return isIntact ? { change, path: `${POLICIES}/${name}`, canWait: true } : []
  })
}

/** Finds a removed project's policy and role, if they are intact and its folder keeps no secret. */
function leftovers(hub: Hub, { changes, hidden }: Plan, actual: readonly Actual[]): AccessChange[] {
  const start = roleName(hub, { kind: 'project', project: '' })
  const deletions = hidden.length > 0 ? [] : changes.filter(({ action }) => action === 'delete')
  const gone = new Set(deletions.map(({ address }) => address))
  const live = actual.filter(isEntry).filter(({ address, deleted }) => !deleted && !gone.has(address))
  return deletions.flatMap((change) => {
    const name = idOf(change.address)
    if (!['policy', 'role'].includes(change.kind) || !name.startsWith(start)) return []
    const project = name.slice(start.length)
    const alone = { ...hub, projects: [{ name: project, owner: undefined }], entries: [] }
    const role = actual.find(({ address }) => address === addressOf('role', name))
    const isHarmless =
      storedPolicy(actual, name)?.trimEnd() === accessOf(alone).policies.get(name)?.trimEnd() &&
      (role?.kind !== 'role' || policiesOfRole(role.settings).join() === name) &&
      !live.some(({ path }) => path.startsWith(`${projectFolder(alone, project)}/`))
    return isHarmless ? { change, path: `${change.kind === 'role' ? ROLES : POLICIES}/${name}`, canWait: true } : []
  })
}

/** Finds the user policies of added and removed projects that cover an entry which they no longer should. */
async function findExcessGrants(
  hub: Hub,
  earlier: Hub,
  { client, signal, isCheck }: ProjectAccessOptions,
): Promise<Omit<Blocked, 'hint'>[]> {
  const listed = await unlessDenied(() => listPolicies(client, signal))
  if (listed === 'hidden') return []
  const wanted = new Map(grantsOf(hub).map((grant) => [grantPolicy(hub, grant), grant]))
  const known = new Set(grantsOf(earlier).map((grant) => grantPolicy(earlier, grant)))
  const names = listed.filter((name) => isGrantPolicy(hub, name) && !(wanted.has(name) && known.has(name)))
  const may = await capabilitiesOn(
    client,
    names.map((name) => `${POLICIES}/${name}`),
    signal,
  )
  const found: Omit<Blocked, 'hint'>[] = []
  for (const name of names.filter((one) => isCheck || may(`${POLICIES}/${one}`, 'update') === false)) {
    const stored = await unlessDenied(() => readPolicy(client, name, signal))
    if (stored === undefined || !isMarkedPolicy(hub, stored)) continue
    const grant = wanted.get(name)
    const allowed = new Set(grant && entriesIn(hub, grantPolicyText(hub, grant)))
    const ids = entriesIn(hub, stored).flatMap((entry) => (allowed.has(entry) ? [] : entry.id))
    if (ids.length > 0)
      found.push({
        kind: 'policy',
        address: addressOf('policy', name),
        text: `it still gives users access to ${abridged(ids, 3)}`,
      })
  }
  return found
}

function entriesIn({ entries, vault }: Hub, policy: string): Hub['entries'] {
  const rules = [...policy.matchAll(/^path "([^"*]*)(\*?)" \{(?!\s*capabilities = \["deny"\])/gm)]
  const covers = (path: string): boolean =>
    rules.some(([, start = '', glob]) => (glob ? path.startsWith(start) : path === start))
  return entries.filter(({ path, copies = [] }) =>
    [path, ...copies].some((one) => covers(`${vault.mount}/data/${one}`)),
  )
}
