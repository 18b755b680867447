/** The role for unattended backups, and its least-privilege policy. */
import { AUTH_MOUNT, type Hub, ownFolder, policyText, TIMER, timerRoleName } from '../../hub/index.ts'

/** Returns the path of the backup state (see `state.ts`) under the hub's mount. The first backup creates it. */
export function statePath(hub: Pick<Hub, 'name'>): string {
  return `${ownFolder(hub)}/backup`
}

/**
 * A restore test logs in to a temporary server on loopback. The test's secret ID is bound to this range, so it cannot
 * be used from any other address.
 */
export const SCRATCH_CIDR = '127.0.0.1/32'

/**
 * Returns the Vault name of the AppRole and policy for backups. The local credential files for this role use the short
 * name `backup`.
 */
export function backupRole(hub: Hub): string {
  return timerRoleName(hub, TIMER.backup)
}

/** Returns the text of the backup role's policy. */
export function backupPolicy(hub: Hub): string {
  const { mount } = hub.vault
  const role = `auth/${AUTH_MOUNT}/role/${backupRole(hub)}`
  return policyText(
    [`Backups of the hub ${hub.name}, and their proof.`],
    [
      {
        path: { exact: 'sys/storage/raft/snapshot' },
        capabilities: ['read', 'sudo'],
        why: 'take a snapshot, never restore one',
      },
      { path: { below: `${mount}/metadata` }, capabilities: ['read', 'list'], why: 'a proof compares every entry' },
      { path: { below: `${mount}/data` }, capabilities: ['read'], why: 'and every version' },
      {
        path: { exact: `${mount}/data/${statePath(hub)}` },
        capabilities: ['create', 'read', 'update'],
        why: 'the record of backups',
      },
      { path: { exact: `${role}/role-id` }, capabilities: ['read'], why: 'the login that opens a backup later' },
      {
        path: { exact: `${role}/secret-id` },
        capabilities: ['update'],
        parameters: { cidr_list: SCRATCH_CIDR },
        required: ['cidr_list'],
        why: 'its secret_id, made just before the snapshot and for loopback alone',
      },
      {
        path: { exact: `${role}/secret-id-accessor/destroy` },
        capabilities: ['update'],
        why: 'and destroyed right after it',
      },
    ],
  )
}
