/**
 * Writes the Vault role of a timer (a scheduled job, such as `backup`). Also keeps the rotation timer's policy in sync
 * with the hub's rotation rules.
 */
import { AUTH_MOUNT, hasDenial, type Hub, isConfined, type PlatformLogin } from '../../hub/index.ts'
import { admissionSettings } from '../../hub/access/platform-login.ts'
import { CommandError, ProblemsError } from '../../base/findings/failure.ts'
import { type Json, visible } from '../../base/sensitive/index.ts'
import { deleteRole, readPolicy, readRole, readRoleId, type VaultClient, writeRole } from '../../vault/index.ts'
import { capabilitiesOn, unlessDenied } from '../apply/index.ts'
import { sameSettings } from '../plan/index.ts'
import type { Endpoint } from '../runtime/endpoint.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { requireOwnServer } from '../runtime/own-server.ts'
import type { PreviewOptions } from '../runtime/preview.ts'
import { issueChange, issueOne, issuerId } from './credentials.ts'
import type { TimerRole } from './timer-roles.ts'
import { pendingOfRole, pendingProblem } from './pending-revocations.ts'
import { writeUnlessRevoked } from '../apply/write-policy.ts'
import { plenum } from '../../base/findings/command-line.ts'

interface Access extends PreviewOptions {
  readonly client: VaultClient
  readonly signal: AbortSignal
}

/**
 * Sets up AppRole credentials for a scheduled job and returns the folder that contains them. Writes the job's role, and
 * issues a secret ID unless the role already has a valid one. Requires a token of the `operator` role.
 * @throws {CommandError | VaultError}
 */
export async function setUpTimerLogin(
  open: OpenHub,
  role: TimerRole,
  { endpoint, client, signal, preview }: Access & { readonly endpoint: Endpoint },
): Promise<string> {
  const files = open.run.credentials(open.environment, role.short)
  await requireOwnServer(open, endpoint)
  await writeTimerRole(open, role, { client, signal, preview })
  const clusterId = await issuerId(endpoint)
  // A dry run does not create the role. If the role does not exist yet, there are no credentials to check.
  if (preview !== undefined && (await readRoleId(client, AUTH_MOUNT, role.name, signal)) === undefined)
    preview(issueChange(role, files))
  else await issueOne(role, files, { client, hub: open, endpoint, clusterId, now: Date.now(), signal, preview })
  return files.folder
}

export interface AccountOptions {
  /**
   * Allows changing the service account of an existing role, which is otherwise an error. After the change, the job
   * that is currently installed can no longer log in.
   */
  readonly replaceRole?: boolean | undefined
}

/**
 * Lets a job in Kubernetes log in to Vault with its service account. No secret ID is issued.
 *
 * An AppRole role is still written for the job, for two reasons. Backups use that role to issue the credentials for a
 * restore test. And with `confined: true`, `plenum plan` expects the role to exist whenever the job's policy exists.
 * @throws {CommandError | VaultError}
 */
export async function setUpTimerAccount(
  open: OpenHub,
  role: TimerRole,
  login: PlatformLogin,
  access: Access & { readonly endpoint: Endpoint },
  { replaceRole = false }: AccountOptions,
): Promise<void> {
  const { endpoint, client, signal } = access
  await requireOwnServer(open, endpoint)
  const ofTokens = Object.entries(role.settings).filter(([name]) => name.startsWith('token_'))
  const settings = { ...admissionSettings(login), ...Object.fromEntries(ofTokens) }
  const written = await unlessDenied(async () => {
    const present = await readRole(client, login.mount, role.name, signal)
    if (present !== undefined && !replaceRole && !sameSettings(admissionSettings(login), present))
      throw new CommandError(
        'job-role-in-use',
        `auth/${login.mount}/role/${role.name} is bound to ${describeBinding(present)}, but this job would use ${describeBinding(settings)}. Nothing was changed`,
      )
    await writeTimerRole(open, role, access)
    await putRole(login.mount, role.name, settings, access)
  })
  if (written === 'hidden')
    throw new CommandError('administrator-needed', `this token may not write auth/${login.mount}/role/${role.name}`, {
      hint: isConfined(open.target)
        ? "ask Vault's administrator to run this command with their token in VAULT_TOKEN"
        : 'run this command with the `operator` role',
    })
}

/** Takes the role of a job that no longer runs from this account. A role of another account stays. @throws {VaultError} */
export async function removeTimerAccount({ name }: TimerRole, login: PlatformLogin, access: Access): Promise<void> {
  const { client, signal, preview } = access
  const present = await readRole(client, login.mount, name, signal)
  if (present === undefined || !sameSettings(admissionSettings(login), present)) return
  if (preview === undefined) await deleteRole(client, login.mount, name, signal)
  else preview(`delete role auth/${login.mount}/role/${name}`)
}

/** Describes what a Kubernetes or JWT role is bound to: its service account or claims, and its audience. */
function describeBinding(settings: Readonly<Record<string, Json>>): string {
  const text = (value: Json | undefined): string =>
    visible(
      [value ?? []]
        .flat()
        .map((one) => (typeof one === 'string' ? one : JSON.stringify(one)))
        .join(', '),
    )
  const {
    bound_claims: claims,
    bound_service_account_names: names,
    bound_service_account_namespaces: spaces,
  } = settings
  const audience = text(settings['audience'] ?? settings['bound_audiences'])
  const who = names === undefined ? `the claims ${text(claims)}` : `the account ${text(spaces)}/${text(names)}`
  return audience === '' ? who : `${who} with the audience ${audience}`
}

/** Returns false, and writes nothing, if the policy has deny rules. */
async function putPolicy(
  hub: Hub,
  { name, policy }: TimerRole,
  stored: string | undefined,
  access: Access,
): Promise<boolean> {
  const { client, signal, preview } = access
  if (preview === undefined) return writeUnlessRevoked({ client, hub, signal }, name, policy)
  if (stored?.trim() !== policy.trim()) preview(`${stored === undefined ? 'create' : 'update'} policy ${name}`)
  return true
}

function revokedError({ name }: TimerRole): CommandError {
  return new CommandError('revocation-in-force', `policy ${name} contains deny rules from an active revocation`, {
    hint: 'lift the revocation first (see `plenum revoke --help`)',
  })
}

async function putRole(mount: string, name: string, settings: TimerRole['settings'], access: Access): Promise<void> {
  const { client, signal, preview } = access
  if (preview === undefined) return writeRole(client, mount, name, settings, signal)
  const stored = await readRole(client, mount, name, signal)
  if (stored === undefined || !sameSettings(settings, stored))
    preview(`${stored === undefined ? 'create' : 'update'} role auth/${mount}/role/${name}`)
}

/** Writes a job's policy and role, and issues no secret ID. @throws {CommandError | VaultError} */
export async function writeTimerRole(open: OpenHub, role: TimerRole, access: Access): Promise<void> {
  const { client, signal } = access
  const stored = await readPolicy(client, role.name, signal)
  if (hasDenial(stored)) throw revokedError(role)
  const pending = await pendingOfRole({ hub: open.hub, target: open.target, client, signal }, role.name)
  if (pending !== undefined) throw new ProblemsError([pendingProblem(pending)])
  if (!isConfined(open.target)) {
    if (!(await putPolicy(open.hub, role, stored, access))) throw revokedError(role)
    await putRole(AUTH_MOUNT, role.name, role.settings, access)
  } else if (
    stored?.trim() !== role.policy.trim() ||
    !sameSettings(role.settings, (await readRole(client, AUTH_MOUNT, role.name, signal)) ?? {})
  )
    throw new CommandError(
      'administrator-needed',
      `role ${role.name} is missing in Vault or differs from plenum.yaml`,
      {
        hint: `ask Vault's administrator to run the commands from ${plenum(`admin --with-${role.short}`)}, then try again`,
      },
    )
}

/**
 * Updates a scheduled job's policy. Skips a policy that is missing or that contains deny rules from `plenum revoke`.
 * Returns false if an update is needed but this token may not write the policy.
 */
export async function refreshTimerPolicy(hub: Hub, role: TimerRole, access: Access): Promise<boolean> {
  const present = await unlessDenied(() => readPolicy(access.client, role.name, access.signal))
  if (present === 'hidden' || present === undefined || hasDenial(present) || present.trim() === role.policy.trim())
    return true
  const path = `sys/policies/acl/${role.name}`
  if ((await capabilitiesOn(access.client, [path], access.signal))(path, 'update') === false) return false
  return (await unlessDenied(() => putPolicy(hub, role, present, access))) !== 'hidden'
}
