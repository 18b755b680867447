/**
 * Writes the mount, the auth method, policies and roles. These objects do not support check-and-set, so Plenum checks
 * that an object is still missing just before creating it. The writes are idempotent.
 *
 * The response to a write may be lost, or another hub may create the object first. In both cases, Plenum reads the
 * object again to determine the outcome.
 */
import { roleName } from '../../hub/access/access.ts'
import { denialsIn, deniedPatterns, withDenial } from '../../hub/access/denials.ts'
import { hasDenial, type Hub, type HubAccess, locationOfRole } from '../../hub/index.ts'
import { type Change, idOf, type Settings, type SettingsKind, sameSettings } from '../plan/index.ts'
import {
  againAfterLostAnswer,
  disableLockout,
  enableAuth,
  enableSecretsEngine,
  listSecrets,
  readAuthMounts,
  readMounts,
  readRole,
  type VaultClient,
  VaultError,
  writeRole,
  readPolicy,
} from '../../vault/index.ts'
import { withRules } from '../plan/other-branches.ts'
import { ApplyError } from './errors.ts'
import { DRIFTED_MEANWHILE, failed, type Outcome } from './report.ts'
import { roleAt } from './find-role.ts'
import { changePolicies } from './write-policy.ts'

export interface SettingsWriter {
  readonly client: VaultClient
  readonly hub: Hub
  readonly access: HubAccess
}

/** A mount, auth method or role: its declared settings, and how to read and write it. */
interface Target {
  readonly declared: Settings
  /** Returns the current settings, or undefined if the object does not exist. */
  read(): Promise<Settings | undefined>
  write(): Promise<void>
}

export const MOUNT_DESCRIPTION = 'secrets of Airflow hubs'
export const AUTH_DESCRIPTION = 'roles of Airflow hubs'

export function enableKvMount(client: VaultClient, path: string, signal?: AbortSignal): Promise<void> {
  return enableSecretsEngine(
    client,
    path,
    { type: 'kv', options: { version: '2' }, description: MOUNT_DESCRIPTION },
    signal,
  )
}

/** Creates or updates a mount, auth method, policy or role. Never rejects: errors are returned in the outcome. */
export async function writeSettings(kind: SettingsKind, change: Change, writer: SettingsWriter): Promise<Outcome> {
  try {
    if (kind === 'policy') return await applyPolicy(writer, change)
    const target = TARGETS[kind](writer, change)
    if (change.action === 'create') {
      const there = await target.read()
      if (there !== undefined) return sameSettings(target.declared, there) ? { status: 'applied' } : DRIFTED_MEANWHILE
    }
    const outcome = await write(target)
    return kind === 'auth' && change.action === 'create' ? await turnLockoutOff(writer) : outcome
  } catch (error) {
    return failed(error)
  }
}

async function write(target: Target): Promise<Outcome> {
  let isRepeated = false
  return againAfterLostAnswer(async () => {
    const there = isRepeated ? await target.read() : undefined
    isRepeated = true
    if (there !== undefined && sameSettings(target.declared, there)) return { status: 'applied' }
    return writeOrFind(target)
  })
}

/**
 * Writes the object. If another hub has just created an identical object, the write still counts as a success. This can
 * happen when several hubs are applied to an empty Vault at once. All of them try to create the mount and the auth
 * method, and only one succeeds.
 */
async function writeOrFind(target: Target): Promise<Outcome> {
  try {
    await target.write()
    return { status: 'applied' }
  } catch (error) {
    const isTaken = error instanceof VaultError && error.code === 'vault-bad-request'
    const there = isTaken ? await target.read() : undefined
    if (there === undefined || !sameSettings(target.declared, there)) throw error
    return { status: 'applied' }
  }
}

/**
 * Returns the max lease TTL that the AppRole mount needs, in seconds. The mount's limit, 32 days by default, caps the
 * lifetime of a secret ID regardless of its role's settings.
 */
export function maxLeaseTtlOf({ roles }: HubAccess): number {
  return Math.max(...roles.map(({ settings }) => Number(settings['secret_id_ttl'] ?? 0)))
}

function mountTarget({ client, hub }: SettingsWriter): Target {
  const path = hub.vault.mount
  return {
    declared: { type: 'kv', version: '2' },
    read: async () => {
      const mount = (await readMounts(client)).get(`${path}/`)
      if (mount === undefined) return undefined
      return mount.version === undefined ? { type: mount.type } : { type: mount.type, version: mount.version }
    },
    write: async () => {
      await enableKvMount(client, path)
      // A new mount takes a moment to become ready, and the client retries this request until then. List one of the
      // hub's folders, because the token might not be allowed to list anything else.
      await listSecrets(client, path, hub.vault.connections)
    },
  }
}

function authTarget({ client, access }: SettingsWriter): Target {
  return {
    declared: { type: 'approle' },
    read: async () => {
      const auth = (await readAuthMounts(client)).get(`${access.authMount}/`)
      return auth === undefined ? undefined : { type: auth.type }
    },
    write: () =>
      enableAuth(client, access.authMount, {
        type: 'approle',
        description: AUTH_DESCRIPTION,
        maxLeaseTtl: maxLeaseTtlOf(access),
      }),
  }
}

/**
 * Disables lockout on a newly enabled auth method. Lockout is not needed, because a secret ID cannot be guessed. It can
 * also do harm: failed logins with a retired secret ID could lock out clients that have the new one. The auth method
 * works either way, so a failure to disable lockout is reported but not thrown.
 */
async function turnLockoutOff({ client, access }: SettingsWriter): Promise<Outcome> {
  try {
    // Someone else may have enabled this auth method a moment before Plenum tried to. Check that it has the description
    // that Plenum sets.
    const isOurs = (await readAuthMounts(client)).get(`${access.authMount}/`)?.description === AUTH_DESCRIPTION
    if (isOurs) await disableLockout(client, access.authMount)
    return { status: 'applied' }
  } catch (error) {
    if (!(error instanceof VaultError)) throw error
    return { status: 'applied', lockoutStaysOn: error.message }
  }
}

async function applyPolicy({ client, hub, access }: SettingsWriter, change: Change): Promise<Outcome> {
  const { action, address, kept } = change
  const name = idOf(address)
  const declared = access.policies.get(name)
  if (declared === undefined) throw notDeclared(address)
  const isNewWriter = action === 'create' && name === roleName(hub, { kind: 'writer' })
  const ofReader = (isNewWriter && (await readPolicy(client, roleName(hub, { kind: 'airflow' })))) || ''
  // A revoked entry must be as closed to the writer as it is to tasks.
  const rules = denialsIn(ofReader)
    .filter(({ of }) => /^(?:connection|variable):/.test(of))
    .reduce((text, one) => withDenial(text, one, deniedPatterns(ofReader, one.of)), withRules(declared, kept))
  // Keep a policy that was created or revoked after the plan was made.
  const text = await changePolicies({ client, hub }, (edit) =>
    edit(name, (there) => (action === 'create' || hasDenial(there) ? (there ?? rules) : rules)),
  )
  return sameSettings({ rules }, { rules: text ?? '' }) ? { status: 'applied' } : DRIFTED_MEANWHILE
}

function roleTarget({ client, access }: SettingsWriter, { address }: Change): Target {
  const role = roleAt(access, address)
  if (role === undefined) throw notDeclared(address)
  const { mount, name } = locationOfRole(role)
  return {
    declared: role.settings,
    read: () => readRole(client, mount, name),
    write: () => writeRole(client, mount, name, role.settings),
  }
}

const TARGETS: Readonly<Record<Exclude<SettingsKind, 'policy'>, (writer: SettingsWriter, change: Change) => Target>> = {
  mount: mountTarget,
  auth: authTarget,
  role: roleTarget,
}

export function notDeclared(address: string): ApplyError {
  return new ApplyError(
    'apply-other-hub',
    `${address} is in the plan but not declared in the hub: apply a plan only to the hub that it was made for`,
  )
}
