/** Collects the details that explain why a role's login was rejected, as far as the operator's permissions allow. */
import { CommandError } from '../../base/findings/failure.ts'
import { AUTH_MOUNT, type HubRole } from '../../hub/index.ts'
import { lookupSecretId, readRole, readRoleId, type VaultClient, VaultError } from '../../vault/index.ts'
import { readLockout, unlockCommand } from '../credentials/lockout.ts'
import { isRoleRevoked } from '../credentials/revocation-guards.ts'
import type { Credentials } from '../runtime/credential-files.ts'
import type { Endpoint } from '../runtime/endpoint.ts'
import type { LoginFacts, RoleFacts } from '../verify/index.ts'
import { pendingOfRole } from '../credentials/pending-revocations.ts'
import type { OpenHub } from '../runtime/open-hub.ts'

interface LoginFactsOptions {
  readonly hub: OpenHub
  readonly endpoint: Endpoint
  /**
   * Returns a client that is logged in as the operator. Throws a CommandError if this machine has no operator
   * credentials.
   */
  readonly operator: () => VaultClient
  readonly signal: AbortSignal
}

/**
 * Reads the state of a role whose login failed. `refused` holds the rejected credentials, if they are stored on this
 * machine.
 */
export async function readLoginFacts(
  { name }: HubRole,
  refused: Credentials | undefined,
  { hub: { hub, target }, endpoint, operator, signal }: LoginFactsOptions,
): Promise<LoginFacts> {
  const role = refused && (await ifPossible(() => readRoleFacts(operator(), name, refused, signal), undefined))
  const lockout = await ifPossible(() => readLockout(endpoint, operator(), signal), { accessor: undefined })
  const pending = await ifPossible(() => pendingOfRole({ hub, target, client: operator(), signal }, name), undefined)
  return { role, isBeingRevoked: pending !== undefined, unlock: lockout && unlockCommand(endpoint, lockout, name) }
}

async function readRoleFacts(
  operator: VaultClient,
  name: string,
  { roleId, secretId }: Credentials,
  signal: AbortSignal,
): Promise<RoleFacts> {
  const settings = await readRole(operator, AUTH_MOUNT, name, signal)
  if (settings === undefined) return { settings, isItsRoleId: false, secretId: undefined }
  return {
    settings,
    isItsRoleId: (await readRoleId(operator, AUTH_MOUNT, name, signal)) === roleId,
    secretId: await lookupSecretId(operator, AUTH_MOUNT, name, secretId, signal),
    isRevoked: await isRoleRevoked(operator, name, signal),
  }
}

/** Returns the fallback value if the read fails. The rejected login is still reported, just with less detail. */
async function ifPossible<T>(read: () => Promise<T>, unknown: T): Promise<T> {
  try {
    return await read()
  } catch (error) {
    if (error instanceof VaultError || error instanceof CommandError) return unknown
    throw error
  }
}
