/** Lists an environment's credentials that are stored on this machine, with their state in Vault. Changes nothing. */
import { unlessDenied } from '../apply/index.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { accessOf, AUTH_MOUNT, type HubRole, shortRoleName } from '../../hub/index.ts'
import { lookupSecretId, type SecretIdInfo, type VaultClient, VaultError } from '../../vault/index.ts'
import { type CredentialFiles, readCredentials } from '../runtime/credential-files.ts'
import { canKeepSecretId } from './credentials.ts'
import type { Endpoint } from '../runtime/endpoint.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { OperationOptions } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { roleFiles } from '../runtime/role-files.ts'
import { timerRoles } from './timer-roles.ts'
import { requireOwnServer } from '../runtime/own-server.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface HeldCredential {
  /** The role's short name, such as `airflow`, `ci` or `backup`. */
  readonly role: string
  readonly folder: string
  /**
   * - `ending`: due for renewal.
   * - `ended`: expired, revoked, or issued by another Vault.
   * - `hidden`: this token cannot look it up.
   * - `locked`: Vault has locked the role after failed logins.
   */
  readonly state: 'valid' | 'ending' | 'ended' | 'hidden' | 'locked'
  /** The expiry in Unix ms. Undefined if the credential never expires, or Vault does not report it. */
  readonly expiresAt: number | undefined
}

export interface CredentialOptions extends OperationOptions {
  /** Audit log files or folders. Default: the logs of the embedded server, or the logs in the cluster's folder. */
  readonly auditLog?: readonly string[] | undefined
  /** The current time in Unix ms. Default: `Date.now()`. */
  readonly now?: number | undefined
}

export interface Holding {
  /** The role's name in Vault. */
  readonly name: string
  /** The role as declared by the hub. Undefined for the role of a scheduled job. */
  readonly declared: HubRole | undefined
  readonly files: CredentialFiles
  readonly credential: HeldCredential
  /** Vault's details of the secret ID. Undefined if the secret ID is no longer valid, or if Vault denied the lookup. */
  readonly info: SecretIdInfo | undefined
}

/**
 * Returns the credentials on this machine that belong to the specified roles, or all of them if `roles` is empty.
 * @throws {CommandError}
 */
export function selectHoldings(holdings: readonly Holding[], roles: readonly string[]): Holding[] {
  const names = holdings.map(({ credential }) => credential.role)
  const unknown = roles.find((role) => !names.includes(role))
  if (unknown !== undefined)
    throw new CommandError(
      'credentials-missing',
      `this machine has no credentials for role ${JSON.stringify(unknown)}`,
      {
        hint:
          names.length === 0
            ? `run ${plenum('up')} to issue them`
            : `roles with credentials on this machine: ${names.join(', ')}`,
        status: 2,
      },
    )
  return holdings.filter(({ credential }) => roles.length === 0 || roles.includes(credential.role))
}

/**
 * Reads the credentials on this machine and looks them up in Vault.
 * @throws {CommandError} if VAULT_ADDR points to another Vault, which must not receive these secret IDs.
 */
export async function readHoldings(
  hub: OpenHub,
  endpoint: Endpoint,
  client: VaultClient,
  { signal, now = Date.now() }: CredentialOptions,
): Promise<Holding[]> {
  await requireOwnServer(hub, endpoint)
  const places = [
    ...accessOf(hub.hub, hub.target)
      .roles.filter(({ login }) => login === undefined)
      .map((one) => ({
        name: one.name,
        declared: one,
        role: shortRoleName(one),
        files: roleFiles(hub, one, endpoint.storeId),
      })),
    ...timerRoles(hub).map(({ name, short: role }) => ({
      name,
      declared: undefined,
      role,
      files: hub.run.credentials(hub.environment, role),
    })),
  ]
  const found = await mapBounded(places, client.pace, async ({ name, declared, role, files }): Promise<Holding[]> => {
    const held = files && readCredentials(files)
    if (files === undefined || held === undefined) return []
    // Check that each role's credentials came from this Vault. An earlier `plenum up` may have issued some of them from
    // a different Vault.
    await requireOwnServer(hub, endpoint, { role: { name, files } })
    const is = (state: HeldCredential['state'], info?: SecretIdInfo): Holding[] => [
      { name, declared, files, info, credential: { role, folder: files.folder, state, expiresAt: info?.expiresAt } },
    ]
    const info = await unlessDenied(() =>
      lookupSecretId(client, AUTH_MOUNT, name, held.secretId, signal).catch(unlessRoleGone),
    )
    if (info === 'hidden') return is('hidden')
    return info === undefined ? is('ended') : is(canKeepSecretId(info, now) ? 'valid' : 'ending', info)
  })
  return found.flat()
}

/**
 * Ignores the error if the role or its auth method no longer exists, which just means that the secret ID is invalid.
 * Rethrows other errors.
 */
export function unlessRoleGone(error: unknown): undefined {
  if (error instanceof VaultError && /does not exist|no handler for route/.test(error.errors.join())) return undefined
  throw error
}
