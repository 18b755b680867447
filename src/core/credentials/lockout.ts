/** Whether the hub's AppRole method locks roles after failed logins, and the command that unlocks one. */
import { shellQuote } from '../../airflow/index.ts'
import { AUTH_MOUNT } from '../../hub/index.ts'
import { readAuthMounts, type VaultClient } from '../../vault/index.ts'
import { unlessDenied } from '../apply/index.ts'
import type { Endpoint } from '../runtime/endpoint.ts'

export interface Lockout {
  /** Of the auth method. Undefined if this token may not read it; then the lockout may also be off. */
  readonly accessor: string | undefined
}

/** Undefined if lockout is known to be off, or there is no such method. */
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

/** For an administrator's shell. The command looks the role ID up: whoever reads it in a log could lock the role. */
export function unlockCommand({ namespace }: Pick<Endpoint, 'namespace'>, { accessor }: Lockout, role: string): string {
  const scope = namespace === undefined ? '' : ` -namespace=${shellQuote(namespace)}`
  const lookUp = (field: string, path: string): string => `$(vault read${scope} -field=${field} ${path})`
  const method = accessor === undefined ? lookUp('accessor', `sys/auth/${AUTH_MOUNT}`) : shellQuote(accessor)
  const alias = lookUp('role_id', `auth/${AUTH_MOUNT}/role/${role}/role-id`)
  return `vault write${scope} -f sys/locked-users/${method}/unlock/${alias}`
}
