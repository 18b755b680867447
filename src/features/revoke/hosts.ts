/**
 * Revokes a host: its logins, the secret IDs that it issued, and their service tokens. Nothing is left to lift, because
 * the host returns only with a new invitation.
 *
 * Invariant: a host's role is deleted last, so that repeating the command finishes an interrupted run.
 */
import { CommandError } from '../../base/findings/failure.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { changePolicies } from '../../core/apply/write-policy.ts'
import { logRevocation } from '../../core/backups/log-revocation.ts'
import { lockoutRisk } from '../../core/credentials/locked-roles.ts'
import {
  type HubSecretId,
  listHubSecretIds,
  revokeTokensOf,
  rolesWithSecretIds,
} from '../../core/credentials/secret-ids.ts'
import type { Session } from '../../core/entries/find.ts'
import { hostMetadata } from '../../core/hosts/policy.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { PreviewOptions } from '../../core/runtime/preview.ts'
import type { AccessOptions, AccessStep } from '../../core/runtime/steps.ts'
import {
  type HostName,
  hostOfIssuer,
  hostOfRole,
  hostRoleName,
  inviteCommand,
  purposeOfRole,
  shortHostRole,
} from '../../hub/host-roles.ts'
import { AUTH_MOUNT, isConfined, namesIn } from '../../hub/index.ts'
import { deleteRole, destroySecretId, listRoles, readPolicy, serverTime } from '../../vault/index.ts'
import { needsAdministrator, readScope } from './scope.ts'
import { requireUnambiguous } from './subject.ts'

/**
 * Returns the logins of the host called `name`: `NAME`, `host:NAME`, or one login as `role:host.PURPOSE.NAME`. The list
 * is empty if `name` means something else.
 * @throws {CommandError | VaultError}
 */
export async function hostLoginsCalled(session: Session, name: string): Promise<HostName[]> {
  const all = await listHostLogins(session)
  const found = all.filter((one) =>
    [one.host, `host:${one.host}`, `role:${shortHostRole(one)}`].includes(name.toLowerCase()),
  )
  if (found.length === 0 && name.startsWith('host:'))
    throw new CommandError('revocation-unknown', `no host with this name has a login in ${session.environment}`, {
      hint: `hosts with a login: ${[...new Set(all.map(({ host }) => host))].join(', ') || 'none'}`,
    })
  if (found.length > 0 && !name.includes(':'))
    requireUnambiguous([`host:${name}`, ...(await namesakeOf(session, name))])
  return found
}

async function namesakeOf(session: Session, name: string): Promise<string[]> {
  try {
    return [(await readScope(session, name)).of]
  } catch (error) {
    if (error instanceof CommandError && ['revocation-unknown', 'people-needs-administrator'].includes(error.code))
      return []
    throw error
  }
}

async function listHostLogins({ hub, target, client, signal }: Session): Promise<HostName[]> {
  const roles = isConfined(target) ? [] : await unlessDenied(() => listRoles(client, AUTH_MOUNT, signal))
  return roles === 'hidden' ? [] : roles.flatMap((role) => hostOfRole(hub, role) ?? [])
}

/** Returns a warning for each host that can issue secret IDs for one of these roles. */
export async function hostsThatRenew(session: Session, roles: readonly string[]): Promise<string[]> {
  const { hub, client, signal } = session
  const warnings: string[] = []
  for (const login of roles.length === 0 ? [] : await listHostLogins(session)) {
    const policy = (await readPolicy(client, hostRoleName(hub, login), signal)) ?? ''
    if (namesIn(policy, 'sys/policies/acl').some((name) => roles.includes(name)))
      warnings.push(
        `host ${login.host} fetches new credentials for the revoked role once you lift the revocation${login.purpose === 'airflow' ? ', and Airflow then needs a restart' : ''}. If the leak is on that host, also run \`plenum revoke host:${login.host}\``,
      )
  }
  return warnings
}

async function issuedBy(session: Session, logins: readonly HostName[]): Promise<HubSecretId[]> {
  const { secretIds, hidden } = await listHubSecretIds(session)
  if (hidden.length > 0)
    throw new CommandError('revocation-denied', `this token may not list the secret IDs of ${hidden.join(', ')}`, {
      hint: "run this command as the hub's operator",
    })
  return secretIds.filter(({ role, issuer }) =>
    logins.some(({ host, purpose }) => host === hostOfIssuer(issuer) && purpose === purposeOfRole(role)),
  )
}

interface HostRevocation {
  readonly says: string[]
  readonly issued: readonly HubSecretId[]
  /** Returns the secret IDs that it destroyed. */
  take(this: void): Promise<HubSecretId[]>
}

async function planHostRevocation(session: Session, logins: readonly HostName[]): Promise<HostRevocation> {
  const { hub, client, signal } = session
  const names = logins.map((one) => hostRoleName(hub, one))
  await needsAdministrator(session, names)
  const issued = await issuedBy(session, logins)
  const says = [
    ...logins.map(({ purpose, host }) => `permanently revoke the ${purpose} login of host ${host}, and its tokens`),
    ...[...new Set(issued.map(({ role }) => role))].map(
      (role) => `permanently revoke the host's secret IDs of role ${role}: whatever uses them STOPS WORKING`,
    ),
  ]
  const take = async (): Promise<HubSecretId[]> => {
    await changePolicies(session, async (edit) => {
      for (const name of names) await edit(name, () => undefined)
    })
    // List them again, now that the host can issue no more.
    const secretIds = await issuedBy(session, logins)
    for (const { name, accessor } of secretIds) await destroySecretId(client, AUTH_MOUNT, name, accessor, signal)
    const roles = [...names, ...rolesWithSecretIds(session).map(({ name }) => name)]
    const marks = logins.flatMap((login) =>
      roles.map((name) => ({ name, metadata: hostMetadata({ ...login, hub: hub.name }) })),
    )
    await revokeTokensOf(session, marks)
    for (const name of names) await deleteRole(client, AUTH_MOUNT, name, signal)
    // The host may have logged in meanwhile, and a new invitation would give that token a policy again.
    await revokeTokensOf(session, marks)
    return secretIds
  }
  return { says, issued, take }
}

/** Returns the step that revokes a host again after a restore. */
export async function hostRevocationStep(session: Session, logins: readonly HostName[]): Promise<AccessStep> {
  const { says, take } = await planHostRevocation(session, logins)
  return { says, take: async () => void (await take()) }
}

interface RevokedHost {
  readonly outcome: 'revoked' | 'drill'
  readonly of: string
  readonly steps: readonly string[]
  readonly gaps: readonly string[]
  readonly milliseconds: number
  readonly secretIds: number
  readonly batchTokensEndAt: number | undefined
  readonly next: readonly string[]
}

/** Returns undefined if the user did not approve. @throws {CommandError | VaultError} */
export async function revokeHost(
  session: Session,
  logins: readonly [HostName, ...HostName[]],
  options: Pick<AccessOptions, 'approve'> & PreviewOptions & { readonly isDrill: boolean },
): Promise<RevokedHost | undefined> {
  const { isDrill, preview } = options
  const { says, issued, take } = await planHostRevocation(session, logins)
  for (const step of says) preview?.(step)
  const risk = await lockoutRisk(
    session,
    issued.map(({ name }) => name),
  )
  if (risk.length > 0) warn(session.observer, risk.join('\n'))
  if (!isDrill && !(await options.approve(says, session.client.address))) return undefined
  const began = performance.now()
  // As roles, because an older release rejects a whole log that has an unknown kind of name.
  const events = logins.map((one) => ({ kind: 'revoked', name: `role:${shortHostRole(one)}` }) as const)
  if (!isDrill) await logRevocation(session, session, ...events)
  const ended = isDrill ? issued : await take()
  const milliseconds = Math.round(performance.now() - began)
  const batchSeconds = Math.max(0, ...ended.map((one) => one.batchSeconds ?? 0))
  const now = await serverTime(session.client, session.signal)
  const gaps = gapsOf(logins, ended)
  for (const gap of gaps) warn(session.observer, gap)
  return {
    outcome: isDrill ? 'drill' : 'revoked',
    of: `host:${logins[0].host}`,
    steps: says,
    gaps,
    milliseconds,
    secretIds: ended.length,
    batchTokensEndAt: batchSeconds === 0 ? undefined : now + batchSeconds * 1000,
    next: logins.map((one) => inviteCommand({ ...one, environment: session.environment })),
  }
}

const READS_VALUES = /^(?:airflow|airflow-shared|(?:team|project|ci)-.+|ci|rotate|sync)$/

function gapsOf(logins: readonly HostName[], ended: readonly HubSecretId[]): string[] {
  const rolesOf = (some: readonly HubSecretId[]): string[] => [...new Set(some.map(({ role }) => role))]
  const batch = rolesOf(ended.filter(({ batchSeconds }) => batchSeconds !== undefined))
  return [
    ...batch.map(
      (role) =>
        `the host's batch tokens of role ${role} cannot be revoked, and work until they expire: \`plenum revoke role:${role}\` blocks them at once, on all hosts`,
    ),
    ...(ended.some(({ role }) => role.startsWith('project-'))
      ? [
          "the host's containers and env files keep their values: run `docker compose down` there, and delete this hub's folder /etc/plenum-credentials-*",
        ]
      : []),
    ...rolesOf(ended)
      .filter((role) => READS_VALUES.test(role))
      .map(
        (role) =>
          `the host could read every entry of role ${role}, and nothing was rotated: \`plenum revoke role:${role} --drill\` lists them`,
      ),
    ...(logins.some(({ purpose }) => purpose === 'maintenance')
      ? [
          "a maintenance host can take backups, and may also hold unseal shares, the CA's key, Vault's storage and the credentials of the backup destination: if it was compromised, replace them (see docs/operate/incidents.md)",
        ]
      : []),
  ]
}
