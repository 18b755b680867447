/**
 * Checks whether the hub's AppRole method locks roles after failed logins, and builds the command that unlocks a role.
 */
import { shellQuote } from '../../airflow/index.ts'
import { AUTH_MOUNT } from '../../hub/index.ts'
import { readAuthMounts, type VaultClient } from '../../vault/index.ts'
import { unlessDenied } from '../apply/index.ts'
import type { Endpoint } from '../runtime/endpoint.ts'

export interface Lockout {
  /**
   * The auth method's accessor. Undefined if this token cannot read the method's settings, in which case lockout may be
   * on or off.
   */
  readonly accessor: string | undefined
}

/**
 * Reads the AppRole method's lockout setting. Returns undefined if the method does not exist, or if lockout is known to
 * be disabled.
 */
export async function readLockout(
  { kind }: Pick<Endpoint, 'kind'>,
  client: VaultClient,
  signal: AbortSignal,
): Promise<Lockout | undefined> {
  if (kind === 'embedded') return undefined
  const methods = await unlessDenied(() => readAuthMounts(client, signal))
  if (methods === 'hidden') return { accessor: undefined }
  const method = methods.get(`${AUTH_MOUNT}/`)
  return method === undefined || method.isLockoutDisabled === true ? undefined : { accessor: method.accessor }
}

/**
 * Returns the shell command with which an administrator unlocks a role. The command looks up the role ID instead of
 * including it, because anyone who saw the role ID in a log could lock the role.
 */
export function unlockCommand({ namespace }: Pick<Endpoint, 'namespace'>, { accessor }: Lockout, role: string): string {
  const scope = namespace === undefined ? '' : ` -namespace=${shellQuote(namespace)}`
  const lookup = (field: string, path: string): string => `$(vault read${scope} -field=${field} ${path})`
  const method = accessor === undefined ? lookup('accessor', `sys/auth/${AUTH_MOUNT}`) : shellQuote(accessor)
  const alias = lookup('role_id', `auth/${AUTH_MOUNT}/role/${role}/role-id`)
  return `vault write${scope} -f sys/locked-users/${method}/unlock/${alias}`
}
