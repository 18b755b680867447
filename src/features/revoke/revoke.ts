/**
 * `plenum revoke`: adds deny rules to the policies, revokes credentials, rotates secrets and prints a report. The deny
 * rules come first, because they are quick to write and also block batch tokens. Every step is idempotent, so repeating
 * the command finishes an interrupted run.
 *
 * `--drill` follows the same code path but skips every write.
 */
import { abridged } from '../../base/text/plural.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { isConfined, namePrefix } from '../../hub/index.ts'
import { serverTime } from '../../vault/index.ts'
import { findAuditLogs } from '../../core/audit-log/find.ts'
import { logRevocation } from '../../core/backups/log-revocation.ts'
import { titleOf } from '../../core/entries/entry.ts'
import { inSession, type Session } from '../../core/entries/find.ts'
import { usageError } from '../../base/findings/failure.ts'
import { warn } from '../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import type { PreviewOptions } from '../../core/runtime/preview.ts'
import type { AccessOptions } from '../../core/runtime/steps.ts'
import { revokeLoginCredentials, revokeTokensWithPolicies, pathsToRevokeLogin } from './revoke-logins.ts'
import { type RevocationStart, isInPlace, revocationScript } from './for-administrator.ts'
import { confirmDenial } from './confirm.ts'
import type { Doubt } from './denial.ts'
import { deny, recordRevocation } from './deny.ts'
import { hostCalled, hostsThatRenew, revokeHost } from './hosts.ts'
import { blocksOf, readHubPolicies } from './policies.ts'
import { readersOf, type ReadsFound } from './readers.ts'
import { type Replacement, replaceValues, rotationStep } from './replace.ts'
import { notWritable, readScope, type Scope } from './scope.ts'
import { stepsLeft } from './follow-up.ts'
import { TOKEN_MARGIN_MS } from '../../core/credentials/tokens.ts'
import { markBlocked } from '../../core/incidents/exposure.ts'
import type { HeldSecretId } from '../../core/incidents/held-secret-ids.ts'
import type { NextStep } from '../../core/incidents/next-steps.ts'
import { isUser, type Login } from './subject.ts'
import { fieldsWithRevokedValues, rememberValues, valuesNotRecorded } from './values.ts'
import { addPending, removePending } from '../../core/credentials/pending-revocations.ts'
import { refreshEnvFiles } from '../../core/runtime/refresh-env.ts'
import { withLease } from '../../core/lease/lease.ts'
import { isKeptInMemory } from '../../core/entries/alert-list.ts'
import { containersOf, isForAirflow } from '../../hub/env-vars.ts'
import { listEnvVars } from '../../hub/env-var-name.ts'
import { envFilesWith } from '../../core/entries/outside-vault.ts'

export interface RevokeOptions extends Omit<AccessOptions, 'url'>, PreviewOptions {
  /** Performs a dry run, with no changes and no confirmation prompt. Default false. */
  readonly isDrill?: boolean | undefined
  /** Reports reads since this time, in Unix ms. Defaults to one week ago. */
  readonly since?: number | undefined
  /** The audit logs to read. Defaults to the logs of the embedded server, or those in the cluster's folder. */
  readonly auditLogs?: readonly string[] | undefined
}

interface BlockResult {
  readonly secretIds: number
  readonly tokens: number
  /** When the last batch token expires, in Unix ms by Vault's clock. Undefined if there are no batch tokens. */
  readonly batchTokensEndAt: number | undefined
  /**
   * The credentials that this token was not allowed to revoke. The deny rules in the policies still block their access.
   */
  readonly notEnded: readonly string[]
  /**
   * The script that a Vault administrator must run if the operator cannot write policies (`confined: true`). Existing
   * tokens keep their access until the script runs.
   */
  readonly commands?: string
}

interface Blocked extends BlockResult {
  /** A warning, if the record of active revocations could not be used. */
  readonly recordGap?: string | undefined
}

export type SuspectSecretId = Pick<HeldSecretId, 'role' | 'accessor' | 'createdAt' | 'issuer' | 'machine' | 'why'>

export interface Revoked extends BlockResult, ReadsFound {
  /**
   * `pending` means that an administrator must run `commands`, and then `plenum revoke` must be run again.
   * `unconfirmed` means that an Airflow with an external login may still read the entries: see `doubts`.
   */
  readonly outcome: 'revoked' | 'drill' | 'pending' | 'unconfirmed'
  /** Set only if that Airflow had to confirm the denial. Empty if it did. */
  readonly doubts?: readonly Doubt[]
  readonly of: string
  readonly steps: readonly string[]
  /** Access that may remain after the revocation. Each item is also reported as a warning. */
  readonly gaps: readonly string[]
  /** The time taken to revoke the credentials and tokens. In a drill, this is an estimate. */
  readonly milliseconds: number
  readonly reach: readonly Replacement[]
  /** When a person is revoked, lists the secret IDs with no recorded owner. These secret IDs remain valid. */
  readonly issued: readonly SuspectSecretId[]
  /** What a revoked host or person can still use. `status` fails until it has ended. */
  readonly remaining: readonly NextStep[]
  readonly since: number
  /** Only for a host: the commands that invite it again. Its tokens are revoked without being counted. */
  readonly next?: readonly string[]
}

const LEFT_TO_ADMINISTRATOR =
  'this token can only destroy secret IDs; the other steps take effect after a Vault administrator runs the printed commands:'
const NOT_FOR_A_HOST = { tokens: 0, notEnded: [], issued: [], readers: undefined, logGaps: [] }
const WEEK_MS = 7 * 86_400_000
/**
 * A real revocation takes about this many times as long as `--drill`, which only reads. A real run adds about one write
 * for each read, and a write takes about twice as long as a read.
 */
const DRILL_FACTOR = 3

/**
 * Revokes the project, role, person, host, entry or environment variable called `name`. Returns undefined if the user did not approve.
 * @throws {CommandError | VaultError}
 */
export async function revoke(hub: OpenHub, name: string, options: RevokeOptions): Promise<Revoked | undefined> {
  const { since = Date.now() - WEEK_MS, auditLogs = [], observer, preview } = options
  const isDrill = options.isDrill === true || preview !== undefined
  if (since > Date.now())
    throw usageError('--since must not be in the future', 'specify a duration such as 7d, or a past date')
  // Reject a mistyped log path before anything is changed.
  if (auditLogs.length > 0) findAuditLogs(hub, auditLogs)
  const purpose = options.isDrill === true ? 'look' : 'change'
  const done = await inSession(hub, { ...options, isDryRun: isDrill }, purpose, async (session) => {
    const host = await hostCalled(session, name)
    if (host !== undefined) {
      const revoked = await revokeHost(session, host, { ...options, isDrill })
      return revoked && { ...NOT_FOR_A_HOST, ...revoked, since }
    }
    const scope = await readScope(session, name, auditLogs)
    const isLeft = scope.needsAdministrator && !scope.denials.every((one) => isInPlace(scope, one))
    const changes = stepsOf(session, scope)
    const steps = [...(isLeft ? [LEFT_TO_ADMINISTRATOR] : []), ...changes]
    if (preview !== undefined) {
      if (isLeft)
        preview('destroy the secret IDs, and print a script of the remaining steps for your Vault administrator to run')
      for (const change of changes) preview(change)
    }
    for (const gap of scope.gaps) warn(observer, gap)
    if (!isDrill && !(await options.approve(steps, session.client.address))) return undefined
    const block = async () => {
      const began = performance.now()
      const roles = scope.logins.flatMap((login) => (isUser(login) ? [] : login.name))
      const pendingId = scope.needsAdministrator && !isDrill ? await addPending(session, { of: scope.of, roles }) : ''
      const { recordGap, ...closed } = await blockAccess(session, scope, isDrill, pendingId)
      const milliseconds = Math.round((performance.now() - began) * (isDrill ? DRILL_FACTOR : 1))
      if (!isDrill) await logRevocation(hub, session, { kind: 'revoked', name: scope.of })
      if (!isDrill) await refreshEnvFiles(hub, session.client, observer)
      const issued = scope.ending?.suspects.map(withoutMetadata) ?? []
      const further = [
        ...(recordGap === undefined ? [] : [recordGap]),
        ...(await hostsThatRenew(session, roles)),
        ...(isDrill ? [] : await gapsOfValues(session, scope)),
      ]
      for (const gap of further) warn(observer, gap)
      const gaps = [...scope.gaps, ...further]
      return { session, scope, result: { of: scope.of, steps, gaps, issued, ...closed, milliseconds, since } }
    }
    return isDrill ? block() : withLease(session, { neverWaits: true }, block)
  })
  if (done === undefined || 'outcome' in done) return done
  const { session, scope, result } = done
  const [, revokedProject] = /^project:(.+)/.exec(scope.of) ?? []
  const isPending = result.commands !== undefined
  // Do not rotate until the policies deny access, because a stolen token could read the new values.
  const reach = await replaceValues(hub, scope.reach, { ...options, isDrill: isDrill || isPending, revokedProject })
  const isFinished =
    !isDrill && !isPending && result.notEnded.length === 0 && reach.every(({ state }) => state !== 'failed')
  if (isFinished && isConfined(hub.target)) await inSession(hub, options, 'change', (at) => removePending(at, scope.of))
  const reads = await readersOf(session, scope.reach, auditLogs, since)
  const isRecorded = !isDrill && scope.ending !== undefined
  const remaining = isRecorded ? await inSession(hub, options, 'look', (at) => stepsLeft(at, scope.of)) : []
  const report = { ...result, reach, remaining, ...reads }
  if (isDrill || isPending) return { outcome: isDrill ? 'drill' : 'pending', ...report }
  // Airflow is asked last, so that a slow or missing answer does not delay the rotations.
  const doubts = await confirmDenial(hub, scope.owned, options)
  return { outcome: doubts?.length ? 'unconfirmed' : 'revoked', ...report, ...(doubts && { doubts }) }
}

function withoutMetadata({ role, accessor, createdAt, issuer, machine, why }: HeldSecretId): SuspectSecretId {
  return { role, accessor, createdAt, issuer, machine, why }
}

async function gapsOfValues(session: Session, scope: Scope): Promise<string[]> {
  if (scope.owned.length + scope.deleted.length === 0) return []
  if (!(await rememberValues(session, scope))) return [valuesNotRecorded()]
  const inForce = [scope, ...blocksOf(scope.policies)].map(({ of }) => of)
  const others = await fieldsWithRevokedValues(session, (names) => !names.some((one) => inForce.includes(one)))
  const inFiles = listEnvVars(scope.owned.flatMap(({ declared }) => (declared?.external ? declared : []))).flatMap(
    ({ name }) =>
      envFilesWith(session, name).map(
        (file) => `${shown(file)} still sets ${name}, so Compose and whatever else loads that file KEEP its value`,
      ),
  )
  if (others.length === 0) return inFiles
  return [`a revoked value is also stored in ${abridged(others, 8)}: revoke those entries too`, ...inFiles]
}

/**
 * Adds the deny rules and revokes the credentials in `scope`. If the token cannot write policies, the result has a
 * script for a Vault administrator in `commands`. The script is usable only if you pass a `pendingId` from
 * `addPending`. Without that id, treat `commands` only as a sign that an administrator is needed.
 */
export async function blockAccess(session: Session, scope: Scope, isDrill: boolean, pendingId = ''): Promise<Blocked> {
  const { denials, logins, administrator, links, ending } = scope
  const at = await serverTime(session.client, session.signal)
  if (scope.needsAdministrator) return blockAccessConfined(session, scope, { at, pendingId }, isDrill)
  let recordGap = isDrill ? undefined : await deny(session, scope, { at })
  if (!isDrill) await administrator?.take()

  const notEnded = []
  let secretIds = ending?.ended.length ?? 0
  let lingersMs = 0
  for (const login of logins) {
    const isAllowed = (await notWritable(session, pathsToRevokeLogin(login))).length === 0
    const ended = isAllowed ? await unlessDenied(() => revokeLoginCredentials(session, login, isDrill)) : 'hidden'
    if (ended === 'hidden') notEnded.push(`the credentials of ${login.name}`)
    else {
      secretIds += ended.secretIds
      lingersMs = Math.max(lingersMs, ended.lingersMs)
    }
  }
  const batchTokensEndAt =
    lingersMs === 0 ? undefined : (await serverTime(session.client, session.signal)) + lingersMs + TOKEN_MARGIN_MS
  const ofRoles = logins.flatMap((login) => (isUser(login) ? [] : login.policy))
  const tokens = await unlessDenied(() => revokeTokensWithPolicies(session, ofRoles, isDrill))
  if (tokens === 'hidden') notEnded.push('service tokens')
  if (!isDrill && links !== undefined && (await unlessDenied(() => links.take())) === 'hidden')
    notEnded.push('invite links')
  if (!isDrill) await ending?.take()
  if (!isDrill && lingersMs > 0) await unlessDenied(() => markBlocked(session, ofRoles, at))
  const whole = { ...scope, denials: denials.filter(({ loses }) => loses === 'everything') }
  if (!isDrill && notEnded.length === 0)
    recordGap = (await deny(session, whole, { at, safeAt: batchTokensEndAt ?? 0 })) ?? recordGap
  return { secretIds, tokens: tokens === 'hidden' ? 0 : tokens, batchTokensEndAt, notEnded, recordGap }
}

/**
 * Performs a revocation with a token that cannot write policies. Destroys the secret IDs. If any steps remain for the
 * Vault administrator, returns them as a script.
 */
async function blockAccessConfined(
  session: Session,
  scope: Scope,
  begun: RevocationStart,
  isDrill: boolean,
): Promise<Blocked> {
  let secretIds = 0
  let lingersMs = 0
  for (const login of scope.logins) {
    const ended = await revokeLoginCredentials(session, login, isDrill, true)
    secretIds += ended.secretIds
    lingersMs = Math.max(lingersMs, ended.lingersMs === 0 ? 0 : ended.lingersMs + TOKEN_MARGIN_MS)
  }
  const closed = { secretIds, tokens: 0, batchTokensEndAt: undefined, notEnded: [] }
  if (isDrill) return closed
  if (secretIds > 0 || !scope.denials.every((one) => isInPlace(scope, one)))
    return { ...closed, commands: revocationScript(session, scope, begun, lingersMs) }
  const recordGap = await recordRevocation(session, scope.of, scope.policies)
  // Another script may have overwritten the deny rules before they were recorded.
  const now = { ...scope, policies: await readHubPolicies(session) }
  if (now.denials.every((one) => isInPlace(now, one))) return { ...closed, recordGap }
  return { ...closed, recordGap, commands: revocationScript(session, now, begun, lingersMs) }
}

export function blockingStepsOf({ hub }: Session, scope: Scope): string[] {
  const { denials, logins, administrator, links } = scope
  const short = (name: string): string => name.replace(namePrefix(hub), '')
  const ending = ({ kind, name, mount }: Login): string | readonly string[] =>
    ({
      approle: `permanently revoke the role ID, secret IDs and service tokens of ${short(name)}`,
      platform: `revoke the service tokens of ${short(name)}; this role logs in through auth/${mount} with an external credential, which you must revoke yourself on the issuing platform`,
      person: `permanently revoke the password and sessions of ${name}`,
      external: `permanently revoke the password and sessions of auth/${mount}/users/${name}, also for any use outside this hub`,
      administrator: administrator?.says ?? [],
    })[kind]
  return [
    ...denials.map(({ policy, loses }) =>
      loses === 'everything'
        ? `deny all access for ${short(policy)}: anything that logs in with this role STOPS WORKING`
        : `deny ${short(policy)} access to ${abridged(loses.map(titleOf), 8)}: anything that needs this access STOPS WORKING`,
    ),
    ...logins.flatMap(ending),
    ...(links?.says ?? []),
    ...(scope.ending?.says ?? []),
  ]
}

function stepsOf(session: Session, scope: Scope): string[] {
  const { reach } = scope
  const listed = reach.flatMap(({ declared }) => declared?.envVars ?? [])
  const names = listed.filter(isForAirflow).map(({ name }) => name)
  const services = [...new Set(listed.flatMap(containersOf))]
  // Only the revocation of an entry takes its variables out of the env files.
  const keepers = /^(?:connection|variable|secret):/.test(scope.of) ? 'containers' : 'env files and containers'
  return [
    ...blockingStepsOf(session, scope),
    ...(names.length === 0 ? [] : [`leave ${abridged(names, 8)} set in running programs: restart Airflow to end that`]),
    ...(services.length === 0
      ? []
      : [`leave the values in the ${keepers} of ${abridged(services, 8)}: replace the values to end that`]),
    ...reach.flatMap(({ declared }) =>
      declared && isKeptInMemory(session.hub, declared)
        ? `leave ${declared.id} in the memory of a running Airflow, for alerts during an outage: restart it to end that`
        : [],
    ),
    ...rotationStep(reach),
    `list the exposed entries (${reach.length}) and who read them`,
  ]
}
