/**
 * The AppRole roles of what runs with nobody there: `backup`, `renew` and `monitor`. Pure.
 *
 * `plenum cluster harden` writes them. Their policies lack the hub's mark, so an older `plenum apply` deletes none.
 */
import { backupPolicy, backupRole } from '../backups/policy.ts'
import { statePath } from '../backups/state.ts'
import {
  accessOf,
  AUTH_MOUNT,
  type HubRole,
  namePrefix,
  ownFolder,
  placeOfRole,
  type PolicyRule,
  policyText,
  roleSettings,
  TIMER,
  timerRoleName,
  vaultRoles,
} from '../../hub/index.ts'
import { entryRules, mayRead, MOUNT_RULES, platformRoleRules, POLICIES, ROLES } from '../../hub/access-policies.ts'
import type { OpenHub } from '../runtime/open-hub.ts'

export interface TimerRole extends Pick<HubRole, 'name' | 'settings'> {
  /** The name of its folder of credentials. */
  readonly short: string
  readonly policy: string
}

const MEMBERS = ['sys/storage/raft/configuration', 'sys/storage/raft/autopilot/state', 'sys/ha-status']

export function timerRoles({ hub, target }: Pick<OpenHub, 'hub' | 'target'>): TimerRole[] {
  // Like sync's, this secret-id does not expire: backups must not stop because another timer has.
  const backup = { name: backupRole(hub), settings: { ...roleSettings('sync', [backupRole(hub)]) } }
  const name = timerRoleName(hub, TIMER.renew)
  const renewer = { name, settings: { ...roleSettings('ci', [name]) } }
  const monitor = monitorRole({ hub, target })
  const others = accessOf(hub, target).roles.filter(
    ({ login, purpose }) => login === undefined && purpose.kind !== 'operator',
  )
  const rules = [
    ...[...others, backup, renewer, monitor].flatMap(renewalRules),
    ...[...MEMBERS, `${hub.vault.mount}/data/${statePath(hub)}`].map(
      (exact): PolicyRule => ({ path: { exact }, capabilities: ['read'], why: 'plenum cluster status' }),
    ),
  ]
  return [
    { ...backup, short: TIMER.backup, policy: backupPolicy(hub) },
    { ...renewer, short: TIMER.renew, policy: policyText([`Renews the credentials of the hub ${hub.name}.`], rules) },
    monitor,
  ]
}

/** It reads no secret and changes nothing. Like Airflow it logs in often, and its secret-id must outlast all others. */
export function monitorRole({ hub, target }: Pick<OpenHub, 'hub' | 'target'>): TimerRole {
  const { mount, connections, variables, projects } = hub.vault
  const prefix = namePrefix(hub)
  const name = timerRoleName(hub, TIMER.monitor)
  const own = `${mount}/data/${ownFolder(hub)}`
  const places = vaultRoles(accessOf(hub, target)).map(placeOfRole)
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
    mayRead(`${own}/access-review`, 'the date of the last review'),
    { path: { below: `${own}/rotation/records` }, capabilities: ['read'], why: 'the dates of rotations' },
    { path: { startingWith: `${POLICIES}/${prefix}` }, capabilities: ['read'], why: "compare the hub's policies" },
    ...platformRoleRules(hub, [...methods], 'read'),
    ...[...appRoles, backupRole(hub), timerRoleName(hub, TIMER.renew), name].flatMap((role): PolicyRule[] => [
      mayRead(`${ROLES}/${role}`, 'compare its settings'),
      { path: { exact: `${ROLES}/${role}/secret-id` }, capabilities: ['list'], why },
      { path: { exact: `${ROLES}/${role}/secret-id/lookup` }, capabilities: ['update'], why },
      { path: { exact: `${ROLES}/${role}/secret-id-accessor/lookup` }, capabilities: ['update'], why },
    ]),
  ]
  const policy = policyText([`Watches the hub ${hub.name}.`], rules)
  return { name, short: TIMER.monitor, settings: { ...roleSettings('airflow', [name]) }, policy }
}

/** Whoever can issue a role's credentials has its rights. So the timer can do that only where they expire. */
function renewalRules({ name, settings }: Pick<HubRole, 'name' | 'settings'>): PolicyRule[] {
  const at = (below: string) => ({ exact: `auth/${AUTH_MOUNT}/role/${name}/${below}` })
  const look: PolicyRule = { path: at('secret-id/lookup'), capabilities: ['update'], why: 'when a secret-id ends' }
  if (settings['secret_id_ttl'] === 0) return [look]
  return [
    look,
    { path: { exact: `sys/policies/acl/${name}` }, capabilities: ['read'], why: 'whether it is revoked' },
    { path: at('role-id'), capabilities: ['read'], why: 'the other half of its credentials' },
    { path: at('secret-id'), capabilities: ['update'], parameters: { metadata: 'any' }, why: 'the next secret-id' },
  ]
}
