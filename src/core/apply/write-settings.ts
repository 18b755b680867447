/**
 * Writes the mount, the auth method, policies and roles. They have no version to check against, but writing one twice
 * does no harm. So what is there is read before something is created, and again when an answer was lost or another hub
 * was first.
 */
import { hasDenial, type Hub, type HubAccess, placeOfRole } from '../../hub/index.ts'
import { type Change, idOf, type Settings, type SettingsKind, sameSettings } from '../plan/index.ts'
import {
  againAfterLostAnswer,
  disableLockout,
  enableAuth,
  enableSecretsEngine,
  listSecrets,
  readAuthMounts,
  readMounts,
  readPolicy,
  readRole,
  serverStatus,
  type VaultClient,
  VaultError,
  writePolicy,
  writeRole,
} from '../../vault/index.ts'
import { ApplyError } from './errors.ts'
import { DRIFTED_MEANWHILE, failed, type Outcome } from './report.ts'
import { roleAt } from './find-role.ts'

export interface SettingsWriter {
  readonly client: VaultClient
  readonly hub: Hub
  readonly access: HubAccess
}

/** One of these four: what is declared, how to read what is there, and how to write it. */
interface Target {
  readonly declared: Settings
  /** Undefined when there is none. */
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

/** Creates or updates. Never rejects. */
export async function writeSettings(kind: SettingsKind, change: Change, writer: SettingsWriter): Promise<Outcome> {
  try {
    const target = TARGETS[kind](writer, change)
    if (change.action === 'create') {
      const there = await target.read()
      if (there !== undefined) return sameSettings(target.declared, there) ? { status: 'applied' } : DRIFTED_MEANWHILE
    } else if (kind === 'policy' && hasDenial(await readPolicy(writer.client, idOf(change.address)))) {
      // It was revoked after the plan was made.
      return DRIFTED_MEANWHILE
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
 * Writes. If another hub has made the same thing first, that is a success: hubs that move into an empty Vault at the
 * same time all find no mount and no auth method, and one of them makes each.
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

/** In seconds. A secret ID expires at the mount's limit, whatever its role says, and that is 32 days by default. */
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
      // A new mount takes a moment to set itself up, and the client waits for that. Only a folder of the hub is listed,
      // as an operator may have no right to list more.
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
 * For a method that was just enabled. A secret ID cannot be guessed, and a lockout would let a retired one lock out its
 * successor. The method works either way, so a failure here is only reported.
 */
async function turnLockoutOff({ client, access }: SettingsWriter): Promise<Outcome> {
  try {
    // Somebody else may have enabled it a moment earlier.
    const isOurs = (await readAuthMounts(client)).get(`${access.authMount}/`)?.description === AUTH_DESCRIPTION
    if (isOurs && !(await isPlenumServer(client))) await disableLockout(client, access.authMount)
    return { status: 'applied' }
  } catch (error) {
    if (!(error instanceof VaultError)) throw error
    return { status: 'applied', lockoutStaysOn: error.message }
  }
}

/** Plenum's own server takes its lockout settings from its configuration. */
async function isPlenumServer(client: VaultClient): Promise<boolean> {
  try {
    await serverStatus(client)
    return true
  } catch (error) {
    if (error instanceof VaultError && (error.code === 'vault-not-found' || error.code === 'vault-denied')) return false
    throw error
  }
}

function policyTarget({ client, access }: SettingsWriter, { address }: Change): Target {
  const name = idOf(address)
  const rules = access.policies.get(name)
  if (rules === undefined) throw notDeclared(address)
  return {
    declared: { rules },
    read: async () => {
      const text = await readPolicy(client, name)
      return text === undefined ? undefined : { rules: text }
    },
    write: () => writePolicy(client, name, rules),
  }
}

function roleTarget({ client, access }: SettingsWriter, { address }: Change): Target {
  const role = roleAt(access, address)
  if (role === undefined) throw notDeclared(address)
  const { mount, name } = placeOfRole(role)
  return {
    declared: role.settings,
    read: () => readRole(client, mount, name),
    write: () => writeRole(client, mount, name, role.settings),
  }
}

const TARGETS: Readonly<Record<SettingsKind, (writer: SettingsWriter, change: Change) => Target>> = {
  mount: mountTarget,
  auth: authTarget,
  policy: policyTarget,
  role: roleTarget,
}

export function notDeclared(address: string): ApplyError {
  return new ApplyError('apply-other-hub', `${address} is in the plan and not in the hub: plan and apply the same hub`)
}
