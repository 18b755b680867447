/**
 * Defines the AppRole roles for unattended jobs: `backup`, `renew`, `monitor` and `rotate`. Pure.
 *
 * `plenum cluster harden` writes the first three, and `plenum rotate --schedule` writes the last. Their policies
 * deliberately omit the comment that labels a policy as belonging to the hub. `plenum apply` does not
 * plan these policies, and would delete them if they had that comment.
 */
import { backupPolicy, backupRole, statePath } from '../backups/policy.ts'
import {
  accessOf,
  AUTH_MOUNT,
  catalogFolder,
  type Hub,
  type HubRole,
  mayShareUser,
  namePrefix,
  ownFolder,
  locationOfRole,
  type PolicyRule,
  policyText,
  roleSettings,
  TIMER,
  timerRoleName,
  vaultRoles,
} from '../../hub/index.ts'
import { layoutPolicies } from '../../hub/access/access.ts'
import { confine, pendingRevocationsRule } from '../../hub/access/confinement.ts'
import { hostExpiryRules } from '../../hub/access/host-roles.ts'
import { indexRules } from '../../hub/access/index-rules.ts'
import { monitorRecordRules, pipelineWatchRules, writerRecordRules } from '../../hub/access/record-rules.ts'
import {
  CI_ON_ENTRIES,
  entryRules,
  mayRead,
  MOUNT_RULES,
  platformRoleRules,
  POLICIES,
  ROLES,
} from '../../hub/access/access-policies.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { pipelinesIn } from '../../hub/access/readers.ts'
import { isAdminOf } from '../../hub/rotation-admins.ts'

export interface TimerRole extends Pick<HubRole, 'name' | 'settings'> {
  /** The name of the role's credential folder. */
  readonly short: string
  readonly policy: string
}

const MEMBERS = ['sys/storage/raft/configuration', 'sys/storage/raft/autopilot/state', 'sys/ha-status']

/** Returns the roles that `plenum cluster harden` writes. */
export function clusterTimerRoles(hub: Pick<OpenHub, 'hub' | 'target'>): TimerRole[] {
  return timerRoles(hub).filter(({ short }) => short !== TIMER.rotate)
}

export function timerRoles({ hub, target }: Pick<OpenHub, 'hub' | 'target'>): TimerRole[] {
  const backup = backupTimerRole(hub)
  const name = timerRoleName(hub, TIMER.renew)
  const renewer = { name, settings: { ...roleSettings('ci', [name]) } }
  const monitor = monitorRole({ hub, target })
  const rotate = rotateRole(hub)
  const others = accessOf(hub, target).roles.filter(
    ({ login, purpose }) => login === undefined && purpose.kind !== 'operator',
  )
  const rules = [
    ...[...others, backup, renewer, monitor, rotate].flatMap(renewalRules),
    ...[...MEMBERS, `${hub.vault.mount}/data/${statePath(hub)}`].map(
      (exact): PolicyRule => ({ path: { exact }, capabilities: ['read'], why: 'plenum cluster status' }),
    ),
  ]
  return [
    backup,
    { ...renewer, short: TIMER.renew, policy: policyText([`Renews the credentials of the hub ${hub.name}.`], rules) },
    monitor,
    rotate,
  ]
}

/** Returns the backup role. Its secret ID never expires, so backups keep working without the scheduled `renew` job. */
export function backupTimerRole(hub: Hub): TimerRole {
  const name = backupRole(hub)
  return { name, short: TIMER.backup, settings: { ...roleSettings('timer', [name]) }, policy: backupPolicy(hub) }
}

/**
 * Returns the monitor role, which cannot read secrets or change anything. The monitor logs in often, and must keep
 * working after other secret IDs expire. The settings of Airflow's role meet both needs, so they are reused.
 */
export function monitorRole({ hub, target }: Pick<OpenHub, 'hub' | 'target'>): TimerRole {
  const { mount, connections, variables, projects } = hub.vault
  const prefix = namePrefix(hub)
  const name = timerRoleName(hub, TIMER.monitor)
  const own = `${mount}/data/${ownFolder(hub)}`
  const access = accessOf(hub, target)
  const places = vaultRoles(access).map(locationOfRole)
  const appRoles = places.flatMap((place) => (place.mount === AUTH_MOUNT ? place.name : []))
  const methods = new Set(places.flatMap((place) => (place.mount === AUTH_MOUNT ? [] : place.mount)))
  const why = 'when secret-ids end'
  const rules: PolicyRule[] = [
    ...MOUNT_RULES,
    ...MEMBERS.map((path) => mayRead(path, 'the members of the cluster')),
    ...entryRules(
      mount,
      [connections, variables, projects],
      [{ api: 'metadata', capabilities: ['read', 'list'], why: 'versions and marks, no value' }],
    ),
    mayRead(`${mount}/data/${statePath(hub)}`, 'the record of backups'),
    ...(access.confinedTo === undefined ? [] : [pendingRevocationsRule(hub)]),
    ...monitorRecordRules(hub),
    ...pipelineWatchRules(hub, pipelinesIn(access)),
    mayRead(`${own}/access-review`, 'the date of the last review'),
    { path: { below: `${own}/rotation/records` }, capabilities: ['read'], why: 'the dates of rotations' },
    {
      path: { below: `${mount}/metadata/${ownFolder(hub)}/rotation/records` },
      capabilities: ['list'],
      why: 'find rotations whose rule was removed',
    },
    { path: { startingWith: `${POLICIES}/${prefix}` }, capabilities: ['read'], why: "compare the hub's policies" },
    ...platformRoleRules(hub, [...methods], 'read'),
    ...(access.confinedTo === undefined ? hostExpiryRules(hub) : []),
    ...[...appRoles, backupRole(hub), timerRoleName(hub, TIMER.renew), timerRoleName(hub, TIMER.rotate), name].flatMap(
      (role): PolicyRule[] => [
        mayRead(`${ROLES}/${role}`, 'compare its settings'),
        { path: { exact: `${ROLES}/${role}/secret-id` }, capabilities: ['list'], why },
        { path: { exact: `${ROLES}/${role}/secret-id/lookup` }, capabilities: ['update'], why },
        { path: { exact: `${ROLES}/${role}/secret-id-accessor/lookup` }, capabilities: ['update'], why },
      ],
    ),
  ]
  const policy = policyText([`Watches the hub ${hub.name}.`], confine(hub, access.confinedTo, rules))
  return { name, short: TIMER.monitor, settings: { ...roleSettings('airflow', [name]) }, policy }
}

/**
 * Returns the role of the scheduled rotation job. The role may write only entries that have a rotation rule. It may
 * also read the admins that those rules use, and any entry that might share a database user with a rotated
 * entry. Its secret ID never expires, so rotations keep working without the scheduled `renew` job.
 */
export function rotateRole(hub: Hub): TimerRole {
  const { mount } = hub.vault
  const name = timerRoleName(hub, TIMER.rotate)
  const rotated = hub.entries.filter(({ rotate }) => rotate !== undefined)
  const read = hub.entries.filter(
    (other) =>
      other.rotate === undefined && rotated.some((one) => isAdminOf(one, other) || mayShareUser(hub, one, other)),
  )
  const own = `${ownFolder(hub)}/rotation`
  const rules: PolicyRule[] = [
    ...rotated
      .flatMap(({ path, copies = [] }) => [path, ...copies])
      .flatMap((path) =>
        CI_ON_ENTRIES.filter(({ api }) => api !== 'delete').map(
          ({ api, parameters }): PolicyRule => ({
            path: { exact: `${mount}/${api}/${path}` },
            capabilities: ['create', 'read', 'update'],
            parameters,
            why: 'rotate this entry',
          }),
        ),
      ),
    ...read.flatMap(({ path }) =>
      ['data', 'metadata'].map((api) =>
        mayRead(
          `${mount}/${api}/${path}`,
          'read an admin connection, or check whether this entry uses a rotated database user',
        ),
      ),
    ),
    {
      path: { below: `${mount}/data/${own}` },
      capabilities: ['create', 'read', 'update'],
      why: 'store rotation records',
    },
    {
      path: { below: `${mount}/metadata/${own}` },
      capabilities: ['read'],
      why: 'see the versions of rotation records',
    },
    {
      path: { below: `${mount}/data/${catalogFolder(hub.name)}` },
      capabilities: ['read'],
      why: 'read the applied rotation rules',
    },
    {
      path: { below: `${mount}/metadata/${catalogFolder(hub.name)}` },
      capabilities: ['list'],
      why: 'detect new projects',
    },
    ...layoutPolicies(hub).map((policy) => mayRead(`${POLICIES}/${policy}`, 'check whether entries are being moved')),
    ...[...new Set(rotated.map(({ project }) => project))].flatMap((project) => indexRules(hub, project)),
    ...writerRecordRules(hub),
  ]
  const policy = policyText([`Rotates the entries of the hub ${hub.name}.`], rules)
  return { name, short: TIMER.rotate, settings: { ...roleSettings('timer', [name]) }, policy }
}

/**
 * Returns the policy rules that the scheduled `renew` job needs for one role. Anyone who can issue credentials for a
 * role effectively has that role's permissions. The job may therefore issue credentials only for roles whose secret IDs
 * expire.
 */
function renewalRules({ name, settings }: Pick<HubRole, 'name' | 'settings'>): PolicyRule[] {
  const at = (below: string) => ({ exact: `auth/${AUTH_MOUNT}/role/${name}/${below}` })
  const lookup: PolicyRule = { path: at('secret-id/lookup'), capabilities: ['update'], why: 'when a secret-id ends' }
  if (settings['secret_id_ttl'] === 0) return [lookup]
  return [
    lookup,
    { path: { exact: `sys/policies/acl/${name}` }, capabilities: ['read'], why: 'whether it is revoked' },
    { path: at('role-id'), capabilities: ['read'], why: 'the other half of its credentials' },
    { path: at('secret-id'), capabilities: ['update'], parameters: { metadata: 'any' }, why: 'the next secret-id' },
  ]
}
