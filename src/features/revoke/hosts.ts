/**
 * Revokes a host: its logins, the secret IDs issued there, and their service tokens. Nothing is left to lift, because
 * the host returns only with a new invitation.
 *
 * Invariant: a host's role is deleted last, so that repeating the command finishes an interrupted run.
 */
import { CommandError } from '../../base/findings/failure.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { changePolicies } from '../../core/apply/write-policy.ts'
import { logRevocation } from '../../core/backups/log-revocation.ts'
import { lockoutRisk } from '../../core/credentials/locked-roles.ts'
import { type HubSecretId, revokeTokensOf, rolesWithSecretIds } from '../../core/credentials/secret-ids.ts'
import type { Session } from '../../core/entries/find.ts'
import { hostMetadata } from '../../core/hosts/policy.ts'
import { visible } from '../../base/sensitive/index.ts'
import { isoSecond } from '../../base/text/time.ts'
import { type Entry, isLive } from '../../core/entries/entry.ts'
import { readInventory } from '../../core/entries/inventory.ts'
import { readExposure } from '../../core/incidents/exposure.ts'
import { isIssuedOn, listAllSecretIds } from '../../core/incidents/held-secret-ids.ts'
import type { NextStep } from '../../core/incidents/next-steps.ts'
import { readReach } from '../../core/incidents/reach.ts'
import { exposureStep, recordThenEnd } from '../../core/incidents/record-exposure.ts'
import { describeRetirement, retire } from '../../core/incidents/retirement.ts'
import { hostExpiry, NO_SHARE } from '../../core/records/host-expiry.ts'
import { readRecord } from '../../core/records/vault-record.ts'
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
} from '../../hub/access/host-roles.ts'
import { AUTH_MOUNT, isConfined, namesIn } from '../../hub/index.ts'
import { deleteRole, destroySecretId, listRoles, readPolicy, serverTime, VaultError } from '../../vault/index.ts'
import { stepsLeft } from './follow-up.ts'
import { type Replacement, replaceValues } from './replace.ts'
import { needsAdministrator, readScope } from './scope.ts'
import { requireUnambiguous } from './subject.ts'
import { plenum } from '../../base/findings/command-line.ts'

interface Host {
  readonly host: string
  readonly logins: readonly HostName[]
  /** False if only one of the host's logins is meant. */
  readonly isWhole: boolean
}

/**
 * Returns the host called `name`: `NAME`, `host:NAME`, or one login as `role:host.PURPOSE.NAME`. A machine that never
 * joined is found as `host:NAME` if a secret ID was issued on it. Returns undefined if `name` means something else.
 * @throws {CommandError | VaultError}
 */
export async function hostCalled(session: Session, name: string): Promise<Host | undefined> {
  const all = await listHostLogins(session)
  const logins = all.filter((one) =>
    [one.host, `host:${one.host}`, `role:${shortHostRole(one)}`].includes(name.toLowerCase()),
  )
  if (logins[0] !== undefined) {
    if (!name.includes(':')) requireUnambiguous([`host:${name}`, ...(await namesakeOf(session, name))])
    return { host: logins[0].host, logins, isWhole: !name.startsWith('role:') }
  }
  if (!name.startsWith('host:')) return undefined
  const host = name.slice('host:'.length).toLowerCase()
  const secretIds = await listAllSecretIds(session)
  // The short name of a joined host must not revoke only a part of it.
  if (secretIds.some((one) => isIssuedOn(one, host)) && all.every((one) => !one.host.startsWith(`${host}.`)))
    return { host, logins, isWhole: true }
  const known = new Set([...all.map((one) => one.host), ...secretIds.flatMap(({ machine }) => machine ?? [])])
  throw new CommandError(
    'revocation-unknown',
    `this host has no login in ${session.environment}, or is already revoked`,
    {
      hint: `hosts with a login: ${visible([...known].join(', ')) || 'none'}. To finish an earlier revocation, pass --rotate or --accept`,
    },
  )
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
  const warnings: string[] = []
  for (const login of roles.length === 0 ? [] : await listHostLogins(session)) {
    if ((await obtainableRoles(session, login)).some((name) => roles.includes(name)))
      warnings.push(
        `host ${login.host} fetches new credentials for the revoked role once you lift the revocation${login.purpose === 'airflow' ? ', and Airflow then needs a restart' : ''}. If the leak is on that host, also run ${plenum(`revoke host:${login.host}`)}`,
      )
  }
  return warnings
}

async function obtainableRoles({ hub, client, signal }: Session, login: HostName): Promise<string[]> {
  return namesIn((await readPolicy(client, hostRoleName(hub, login), signal)) ?? '', 'sys/policies/acl')
}

/** `own` are the secret IDs that the host issued itself. `others` were issued there by a command such as `plenum up`. */
async function secretIdsOf(session: Session, { host, logins, isWhole }: Host) {
  const all = await listAllSecretIds(session)
  const own = all.filter(
    ({ role, issuer }) =>
      host === hostOfIssuer(issuer) && logins.some(({ purpose }) => purpose === purposeOfRole(role)),
  )
  return { all, own, others: all.filter((one) => isWhole && isIssuedOn(one, host)) }
}

interface HostRevocation {
  readonly says: string[]
  readonly issued: readonly HubSecretId[]
  readonly reach: readonly Entry[]
  /** Returns the secret IDs that it destroyed. */
  take(this: void): Promise<HubSecretId[]>
}

async function planHostRevocation(
  session: Session,
  target: Host,
  auditLogs?: readonly string[],
): Promise<HostRevocation> {
  const { hub, client, signal } = session
  const { logins } = target
  const of = `host:${target.host}`
  const names = logins.map((one) => hostRoleName(hub, one))
  if (names.length > 0) await needsAdministrator(session, names)
  const { all, own, others } = await secretIdsOf(session, target)
  const issued = [...own, ...others]
  // A host can destroy its secret IDs and keep their tokens.
  const obtainable = await Promise.all(logins.map((one) => obtainableRoles(session, one)))
  const held = [...issued.map(({ name }) => name), ...obtainable.flat()]
  const couldRead = await readReach(session, held)
  const readable = async () => (await readInventory(session)).filter((one) => isLive(one.stored) && couldRead(one))
  const service = logins.find(({ purpose }) => purpose === 'maintenance')
  const share = service && (await readRecord(hostExpiry(service), session)).content.share
  const mayHaveShares = share !== undefined && share !== NO_SHARE
  const says = [
    ...logins.map(({ purpose, host }) => `permanently revoke the ${purpose} login of host ${host}, and its tokens`),
    ...[...new Set(own.map(({ role }) => role))].map(
      (role) => `permanently revoke the host's secret IDs of role ${role}: whatever uses them STOPS WORKING`,
    ),
    ...(await describeRetirement(session, others, all, auditLogs)),
    exposureStep(of),
  ]
  const end = async (): Promise<HubSecretId[]> => {
    await changePolicies(session, async (edit) => {
      for (const name of names) await edit(name, () => undefined)
    })
    // List them again, now that the host can issue no more.
    const last = await secretIdsOf(session, target)
    for (const { name, accessor } of last.own) await destroySecretId(client, AUTH_MOUNT, name, accessor, signal)
    await retire(session, last.others)
    if (logins.length === 0) return last.others
    const roles = [...names, ...rolesWithSecretIds(session).map(({ name }) => name)]
    const marks = logins.flatMap((login) =>
      roles.map((name) => ({ name, metadata: hostMetadata({ ...login, hub: hub.name }) })),
    )
    await revokeTokensOf(session, marks)
    for (const name of names) await deleteRole(client, AUTH_MOUNT, name, signal)
    // The host may have logged in meanwhile, and a new invitation would give that token a policy again.
    await revokeTokensOf(session, marks)
    return [...last.own, ...last.others]
  }
  const take = async () =>
    recordThenEnd(
      session,
      { of, roles: held, reach: await readable(), machines: [target.host], suspects: [], mayHaveShares },
      end,
    )
  return { says, issued, reach: await readable(), take }
}

/** Returns the step that revokes a host again after a restore. */
export async function hostRevocationStep(session: Session, host: Host): Promise<AccessStep> {
  const { says, take } = await planHostRevocation(session, host)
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
  readonly reach: readonly Replacement[]
  readonly remaining: readonly NextStep[]
  readonly next: readonly string[]
}

/** Returns undefined if the user did not approve. @throws {CommandError | VaultError} */
export async function revokeHost(
  session: Session,
  host: Host,
  options: Pick<AccessOptions, 'approve'> &
    PreviewOptions & { readonly isDrill: boolean; readonly auditLogs?: readonly string[] | undefined },
): Promise<RevokedHost | undefined> {
  const { isDrill, preview } = options
  const { logins } = host
  const of = `host:${host.host}`
  const { says, issued, reach, take } = await planHostRevocation(session, host, options.auditLogs)
  for (const step of says) preview?.(step)
  await warnOfEarlierRevocation(session, of)
  const risk = await lockoutRisk(
    session,
    issued.map(({ name }) => name),
  )
  for (const line of risk) warn(session.observer, line.trim())
  if (!isDrill && !(await options.approve(says, session.client.address))) return undefined
  const began = performance.now()
  // As roles, because an older release rejects a whole log that has an unknown kind of name.
  // A machine that never joined may have had any role, so it is logged like a runner, which reads every entry.
  const logged: readonly HostName[] = logins.length > 0 ? logins : [{ purpose: 'ci', host: host.host }]
  const events = logged.map((one) => ({ kind: 'revoked', name: `role:${shortHostRole(one)}` }) as const)
  if (!isDrill) await logRevocation(session, session, ...events)
  const ended = isDrill ? issued : await take()
  const milliseconds = Math.round(performance.now() - began)
  const batchSeconds = Math.max(0, ...ended.map((one) => one.batchSeconds ?? 0))
  const now = await serverTime(session.client, session.signal)
  const gaps = gapsOf(logins, ended)
  for (const gap of gaps) warn(session.observer, gap)
  return {
    outcome: isDrill ? 'drill' : 'revoked',
    of,
    reach: await replaceValues(session, reach, { ...session, isDrill: true, revokedProject: undefined }),
    remaining: isDrill ? [] : await stepsLeft(session, of),
    steps: says,
    gaps,
    milliseconds,
    secretIds: ended.length,
    batchTokensEndAt: batchSeconds === 0 ? undefined : now + batchSeconds * 1000,
    next: logins.map((one) => inviteCommand({ ...one, environment: session.environment })),
  }
}

function gapsOf(logins: readonly HostName[], ended: readonly HubSecretId[]): string[] {
  return [
    ...(ended.some(({ role }) => role.startsWith('project-'))
      ? [
          "the host's containers and env files keep their values: run `docker compose down` there, and delete this hub's folder /etc/plenum-credentials-*",
        ]
      : []),
    ...(logins.some(({ purpose }) => purpose === 'maintenance')
      ? [
          "a maintenance host can take backups, and may also hold unseal shares, the CA's key, Vault's storage and the credentials of the backup destination: if it was compromised, replace them (see docs/operate/incidents.md)",
        ]
      : []),
  ]
}

/** Somebody who repeats the command may mean the next step, and would revoke the rebuilt host. */
async function warnOfEarlierRevocation(session: Session, of: string): Promise<void> {
  const earlier = await readExposure(session, of).catch((error: unknown) => {
    // The revocation reports an unreadable record after it has ended the host's access.
    if (error instanceof CommandError || error instanceof VaultError) return undefined
    throw error
  })
  if (earlier === undefined || earlier.closedAt !== undefined) return
  warn(
    session.observer,
    `${of} was already revoked at ${isoSecond(earlier.at)}: this also revokes a machine that has joined under that name since`,
    `to replace what the earlier one could read, run ${plenum(`revoke ${of} --rotate`)} instead`,
  )
}
