/** Checks that each role in use has a live secret ID. It asks Vault, so it needs no credential files. */
import { mapBounded } from '../../base/concurrency/index.ts'
import {
  accessOf,
  AUTH_MOUNT,
  type Hub,
  type HubRole,
  isConfined,
  isReader,
  isRoleInUse,
  shortRoleName,
} from '../../hub/index.ts'
import { containersOf, isForAirflow } from '../../hub/env-vars.ts'
import { servedSecrets } from '../../hub/rotation-admins.ts'
import { listSecretIds, type VaultClient } from '../../vault/index.ts'
import { capabilitiesOn, unlessDenied } from '../apply/index.ts'
import { isBorrowed } from '../credentials/borrowed-credentials.ts'
import { unlessRoleGone } from '../credentials/holdings.ts'
import { isLive } from '../credentials/secret-ids.ts'
import { type OpenHub } from '../runtime/open-hub.ts'
import type { CheckResult } from '../../hub/formats/check-result.ts'
import { issueCommand, storesLogin } from '../runtime/stored-logins.ts'
import { commandLine, plenum } from '../../base/findings/command-line.ts'

const lookupPath = ({ name }: HubRole): string => `auth/${AUTH_MOUNT}/role/${name}/secret-id-accessor/lookup`

/** Airflow reads its options and environment variables with its own role, so they give the project's role no client. */
function hasClients(hub: Hub, { purpose }: HubRole): boolean {
  if (purpose.kind !== 'project') return isRoleInUse(hub, { purpose })
  const options = [...hub.airflow.options.values()]
  return servedSecrets(hub, purpose.project).some(
    ({ id, envVars }) =>
      envVars?.some((one) => !isForAirflow(one) || containersOf(one).length > 0) ?? !options.includes(id),
  )
}

export async function checkSecretIds(
  session: OpenHub & { readonly client: VaultClient; readonly signal: AbortSignal },
  roles: readonly HubRole[] = accessOf(session.hub, session.target).roles,
): Promise<CheckResult[]> {
  const { hub, client, signal } = session
  const used = roles.filter((role) => role.login === undefined && hasClients(hub, role))
  if (used.length === 0) return []
  // Ask first, because denied requests count towards the monitor's alerts.
  const may = await capabilitiesOn(client, used.map(lookupPath), signal)
  return mapBounded(used, client.pace, async (role): Promise<CheckResult> => {
    const subject = shortRoleName(role)
    const check = { code: 'role-secret-id', subject, evidence: 'Vault' }
    const all =
      may(lookupPath(role), 'update') === false
        ? 'hidden'
        : await unlessDenied(() => listSecretIds(client, AUTH_MOUNT, role.name, signal).catch(unlessRoleGone))
    if (all === 'hidden') {
      const message = `the secret IDs of role ${subject} were not checked: no permission to list them`
      return { ...check, state: 'not-checked', evidence: null, message, hint: 'use a token with the `operator` role' }
    }
    if (all?.some((info) => isLive(info, Date.now()) && !isBorrowed(info)) === true)
      return { ...check, state: 'ok', message: `role ${subject} has a live secret ID`, hint: null }
    return {
      ...check,
      state: 'problem',
      message: `role ${subject} has no live secret ID, so its clients cannot log in`,
      hint: `${issueHint(session, role)}. If ${plenum('revoke')} lists the role, lift the revocation first`,
    }
  })
}

function issueHint(hub: OpenHub, role: HubRole): string {
  const issue = `run ${issueCommand(hub, role)} to issue one, and give it to the role's clients`
  if (storesLogin(hub, role)) return `${issue}, or invite their host again`
  if (isConfined(hub.target)) return issue
  const { purpose } = role
  const name = shortRoleName(role)
  const named = isReader(purpose) && name !== 'airflow' ? ` ${name}` : ''
  const choice = purpose.kind === 'project' ? ` --project ${purpose.project}` : named
  return `invite their host with \`${commandLine('credentials invite', hub.environment)} --host NAME${choice}\`. If it cannot join, ${issue}`
}
