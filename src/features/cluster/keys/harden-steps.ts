/**
 * The steps with which `harden` sets up the hub. Each function reads the current state and returns steps for what is
 * missing.
 */
import { accessOf, AUTH_MOUNT, hasDenial, peopleMount } from '../../../hub/index.ts'
import { sameSettings } from '../../../core/plan/index.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import {
  type AuthMountInfo,
  disableLockout,
  enableAuditDevice,
  enableAuth,
  isAuthConfigured,
  listAuditDevices,
  listRoles,
  readPolicy,
  readRateLimit,
  readRole,
  type VaultClient,
  VaultError,
  writeAuthConfig,
  writeRateLimit,
  writeRole,
} from '../../../vault/index.ts'
import { executePlan } from '../../../core/reconcile/execute-plan.ts'
import { compareWithVault } from '../../../core/reconcile/compare.ts'
import { CommandError, throwIfProblems } from '../../../base/findings/failure.ts'
import { warn } from '../../../core/runtime/observer.ts'
import { foreignResourceError } from '../../../core/people/grants.ts'
import { passwordSignInStep } from '../../../core/people/person.ts'
import type { AccessStep } from '../../../core/runtime/steps.ts'
import { clusterTimerRoles } from '../../../core/credentials/timer-roles.ts'
import { auditProblems } from './health.ts'
import { type FoundCluster } from '../../../core/cluster/nodes.ts'
import { writeUnlessRevoked } from '../../../core/apply/write-policy.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export interface Hardening extends FoundCluster {
  readonly client: VaultClient
  /** The administrator who takes over from the root token. */
  readonly owner: string | undefined
  readonly methods: ReadonlyMap<string, AuthMountInfo>
}

export interface OidcClient {
  readonly issuer: string
  readonly id: string
  readonly secret: Sensitive<string>
}

/**
 * The default rate limit is meant to stop a runaway loop. It is high enough for real traffic, even behind a load
 * balancer where all clients share one address.
 */
const DEFAULT_RATE = 5000

export function step(isNeeded: boolean, says: string, take: () => Promise<void>): AccessStep {
  return { says: isNeeded ? [says] : [], take }
}

export function hasMethod({ methods }: Hardening, mount: string, type: string): boolean {
  const method = methods.get(`${mount}/`)
  if (method !== undefined && method.type !== type) throw foreignResourceError(`the auth method ${mount}`)
  return method !== undefined
}

/**
 * Returns the steps that enable missing audit devices.
 * @throws {ProblemsError} if the rest of `cluster harden` would run without an audit log
 */
export async function auditSteps({ client, described, observer, signal }: Hardening): Promise<AccessStep[]> {
  const present = await listAuditDevices(client, signal)
  const missing = described?.server === 'vault' ? described.audit.filter(({ name }) => !present.includes(name)) : []
  const count = present.length + missing.length
  if (count === 0) throwIfProblems(auditProblems(count))
  for (const { message, hint, code } of auditProblems(count)) warn(observer, message, hint, code)
  return missing.map((device) =>
    step(true, `enable audit device ${device.name}`, () => enableAuditDevice(client, device, signal)),
  )
}

/**
 * Plans the hub's mount, AppRole auth method, policies and roles. Uses the planner of `plenum apply`, with the entries
 * left out. The plan deletes nothing.
 */
export async function accessStep({ hub, endpoint, client, observer, signal }: Hardening): Promise<AccessStep> {
  const how = { access: accessOf(hub.hub, hub.target), resolved: [], endpoint, client, observer, signal }
  const plan = await compareWithVault(hub, { ...how, overwrite: false, partial: true })
  const obstacles = [...plan.blocked, ...plan.drifted].map(({ address }) => address)
  if (obstacles.length > 0)
    throw new CommandError(
      'cluster-not-hardened',
      `Plenum cannot set up ${obstacles.join(', ')}; nothing was changed`,
      {
        hint: `run ${plenum('plan')} to see why; if you have no token, get one with ${plenum('cluster root-token')}`,
      },
    )
  return {
    says: plan.changes.map(({ action, address }) => `${action} ${address.replace(':', ' ')}`),
    async take() {
      const [failed] = (await executePlan(hub, plan, how)).notDone
      signal.throwIfAborted()
      if (failed === undefined) return
      throw new CommandError('cluster-not-hardened', `${failed.address}: ${failed.message}`, {
        hint: 'run the command again to continue where it stopped',
      })
    },
  }
}

export function timerSteps(at: Hardening): Promise<AccessStep[]> {
  const { hub, client, signal } = at
  return Promise.all(
    clusterTimerRoles(hub).map(async ({ name, policy, settings }) => {
      const text = await readPolicy(client, name, signal)
      const role = hasMethod(at, AUTH_MOUNT, 'approle') ? await readRole(client, AUTH_MOUNT, name, signal) : undefined
      const isRight = text?.trim() === policy.trim() && role !== undefined && sameSettings(settings, role)
      return step(
        !isRight && !hasDenial(text),
        `${text === undefined ? 'create' : 'replace'} policy and role ${name}, for a scheduled job`,
        async () => {
          if (await writeUnlessRevoked({ client, hub: hub.hub, signal }, name, policy))
            await writeRole(client, AUTH_MOUNT, name, settings, signal)
        },
      )
    }),
  )
}

/**
 * Disables Vault's user lockout on the AppRole auth method. Otherwise one client retrying a revoked secret ID would
 * lock out every client of the same role. Lockout adds no protection here, because secret IDs cannot be guessed.
 * Applies only if Plenum manages all roles of the auth method.
 */
export async function lockoutStep(at: Hardening): Promise<AccessStep> {
  const { client, methods, signal } = at
  const isOn = methods.get(`${AUTH_MOUNT}/`)?.isLockoutDisabled !== true
  const roles = isOn && hasMethod(at, AUTH_MOUNT, 'approle') ? await listRoles(client, AUTH_MOUNT, signal) : []
  return step(
    isOn && roles.every((name) => name.startsWith('plenum-')),
    `disable lockout on auth/${AUTH_MOUNT}, so that one client with a revoked secret ID cannot lock out a whole role`,
    () => disableLockout(client, AUTH_MOUNT, signal),
  )
}

/**
 * Returns the step that sets the rate limit. An existing limit is changed only if `asked` specifies a different limit.
 */
export async function limitStep(
  { client, observer, signal }: Hardening,
  asked: number | undefined,
): Promise<AccessStep> {
  const present = await readRateLimit(client, signal).catch((error: unknown) => {
    if (asked === undefined && error instanceof VaultError && error.code === 'vault-not-found') return null
    throw error
  })
  if (present === null) {
    warn(observer, 'this server has no rate limits, so none is set')
    return { says: [], take: async () => undefined }
  }
  const rate = asked ?? present?.rate ?? DEFAULT_RATE
  return step(rate !== present?.rate, `limit each client IP address to ${rate} requests per second`, () =>
    writeRateLimit(client, { name: present?.name ?? 'plenum', rate }, signal),
  )
}

/** Returns the steps that enable a login method for users. The users themselves are added with `plenum people add`. */
export async function peopleSteps(at: Hardening, oidc: OidcClient | undefined): Promise<AccessStep[]> {
  const {
    hub: { hub },
    client,
    methods,
    signal,
  } = at
  if (oidc === undefined) {
    const hasOne =
      hasMethod(at, peopleMount(hub), 'userpass') || [...methods.values()].some(({ type }) => type === 'oidc')
    return hasOne ? [] : [passwordSignInStep({ ...at, hub })]
  }
  const isThere = hasMethod(at, 'oidc', 'oidc')
  const isSet = isThere && (await isAuthConfigured(client, 'oidc', signal))
  const config = sensitive({
    oidc_discovery_url: oidc.issuer,
    oidc_client_id: oidc.id,
    oidc_client_secret: oidc.secret.reveal(),
  })
  return [
    step(!isThere, 'enable OIDC login at auth/oidc', () =>
      enableAuth(client, 'oidc', { type: 'oidc', isListed: true }, signal),
    ),
    step(
      true,
      `connect auth/oidc to ${oidc.issuer}${isSet ? ', replacing all of its current configuration' : ''}`,
      () => writeAuthConfig(client, 'oidc', config, signal),
    ),
  ]
}
