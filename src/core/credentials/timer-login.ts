/** Writes the role of a timer to Vault, and keeps the rotation timer's policy equal to the hub's rules. */
import { AUTH_MOUNT, hasDenial } from '../../hub/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { readPolicy, type VaultClient, writePolicy, writeRole } from '../../vault/index.ts'
import { unlessDenied } from '../apply/index.ts'
import type { Endpoint } from '../runtime/endpoint.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { requireOwnServer } from '../runtime/own-server.ts'
import { issueOne, issuerId } from './credentials.ts'
import type { TimerRole } from './timer-roles.ts'

interface Access {
  readonly client: VaultClient
  readonly signal: AbortSignal
}

/** Needs an operator's token, and keeps a secret ID that works. Returns its folder. @throws {CommandError | VaultError} */
export async function setUpTimerLogin(
  open: OpenHub,
  role: TimerRole,
  { endpoint, client, signal }: Access & { readonly endpoint: Endpoint },
): Promise<string> {
  const files = open.run.credentials(open.environment, role.short)
  await requireOwnServer(open, endpoint)
  if (hasDenial(await readPolicy(client, role.name, signal)))
    throw new CommandError('revocation-in-force', `a revocation is in force in the policy ${role.name}`, {
      hint: 'lift it first: see `plenum revoke --help`',
    })
  await writePolicy(client, role.name, role.policy, signal)
  await writeRole(client, AUTH_MOUNT, role.name, role.settings, signal)
  const clusterId = await issuerId(endpoint)
  await issueOne(role, files, { client, hub: open, endpoint, clusterId, now: Date.now(), signal })
  return files.folder
}

/** Updates a policy that exists and has no revocation. Returns false if that is needed and this token may not. */
export async function refreshTimerPolicy({ name, policy }: TimerRole, { client, signal }: Access): Promise<boolean> {
  const present = await unlessDenied(() => readPolicy(client, name, signal))
  if (present === 'hidden' || present === undefined || hasDenial(present) || present.trim() === policy.trim())
    return true
  return (await unlessDenied(() => writePolicy(client, name, policy, signal))) !== 'hidden'
}
