/**
 * `plenum revoke`: denies, ends credentials, rotates, reports. The denial comes first, because it is quick and stops
 * batch tokens too. Each step can be taken twice, so the same call finishes one that was interrupted.
 *
 * A drill takes the same way, and leaves out every write.
 */
import { abridged } from '../../base/text/plural.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { type Denial, denialsIn, isConfined, namePrefix, personPolicy, withDenial } from '../../hub/index.ts'
import { serverTime } from '../../vault/index.ts'
import { findAuditLogs } from '../../core/audit-log/find.ts'
import { logRevocation } from '../../core/backups/log-revocation.ts'
import { titleOf } from '../../core/entries/entry.ts'
import { inSession, type Session } from '../../core/entries/find.ts'
import { wrongCall } from '../../base/findings/failure.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { AccessOptions } from '../../core/runtime/steps.ts'
import { endLogin, endTokens, pathToEnd } from './revoke-logins.ts'
import { type Begun, isInPlace, revocationScript } from './for-administrator.ts'
import { editPolicy, revokedNames } from './policies.ts'
import { readersOf, type ReadsFound } from './readers.ts'
import { type Replacement, replaceValues, rotatesAlone } from './replace.ts'
import { notWritable, type PolicyDenial, readScope, type Scope } from './scope.ts'
import { secretIdsOf, type SuspectSecretId } from './secret-ids.ts'
import { isUser, type Login } from './subject.ts'
import { fieldsWithRevokedValues, rememberValues } from './values.ts'
import { addPending, removePending } from '../../core/credentials/pending-revocations.ts'

export interface RevokeOptions extends Omit<AccessOptions, 'url'> {
  /** Changes nothing, and asks nothing. Default false. */
  readonly isDrill?: boolean | undefined
  /** Unix ms. Reads are reported from then on. Default: a week ago. */
  readonly since?: number | undefined
  /** Default: the logs of the embedded server, or of the cluster's folder. */
  readonly auditLogs?: readonly string[] | undefined
}

interface Closed {
  readonly secretIds: number
  readonly tokens: number
  /** Unix ms, by Vault's clock. Batch tokens live until then. Undefined if there are none. */
  readonly batchTokensEndAt: number | undefined
  /** What this token may not end. The denial holds all the same. */
  readonly notEnded: readonly string[]
  /** In a confined hub: the script that Vault's administrator still has to run. Until then nothing is denied. */
  readonly commands?: string
}

export interface Revoked extends Closed, ReadsFound {
  /** `pending`: `commands` have to be run, and then the revocation again. */
  readonly outcome: 'revoked' | 'drill' | 'pending'
  readonly of: string
  readonly steps: readonly string[]
  /** What stays open. Each was a warning too. */
  readonly gaps: readonly string[]
  /** Until credentials and tokens had ended. An estimate in a drill. */
  readonly milliseconds: number
  readonly reach: readonly Replacement[]
  /** The secret IDs that a person may have a copy of. They keep working. Empty for other subjects. */
  readonly issued: readonly SuspectSecretId[]
  readonly since: number
}

export const NOT_REMEMBERED =
  'this token may not record the revoked values, so only their history keeps an apply from writing them again'
const WEEK_MS = 7 * 86_400_000
/** A drill's reads become about as many writes again, and a write takes about twice as long. */
const DRILL_FACTOR = 3
/** For a login that was under way, and for the clocks of other nodes. */
const MARGIN_MS = 60_000

/** Undefined if it was not approved. @throws {CommandError | VaultError} */
export async function revoke(hub: OpenHub, name: string, options: RevokeOptions): Promise<Revoked | undefined> {
  const { isDrill = false, since = Date.now() - WEEK_MS, auditLogs = [], observer } = options
  if (since > Date.now()) throw wrongCall('--since lies in the future', 'give 7d, or a past date')
  // A mistyped path is refused before anything is changed.
  if (auditLogs.length > 0) findAuditLogs(hub, auditLogs)
  const done = await inSession(hub, options, isDrill ? 'look' : 'change', async (session) => {
    const scope = await readScope(session, name, auditLogs)
    const steps = stepsOf(session, scope)
    for (const gap of scope.gaps) warn(observer, gap)
    if (!isDrill && !(await options.approve(steps, session.client.address))) return undefined
    const began = performance.now()
    const roles = scope.logins.flatMap((login) => (isUser(login) ? [] : login.name))
    const pendingId = scope.needsAdministrator && !isDrill ? await addPending(session, { of: scope.of, roles }) : ''
    const closed = await close(session, scope, isDrill, pendingId)
    const milliseconds = Math.round((performance.now() - began) * (isDrill ? DRILL_FACTOR : 1))
    if (!isDrill) await logRevocation(hub, session, { kind: 'revoked', name: scope.of })
    const { issued, gaps: unlisted } = await secretIdsOf(session, scope)
    const further = [...unlisted, ...(isDrill ? [] : await gapsOfValues(session, scope))]
    for (const gap of further) warn(observer, gap)
    const gaps = [...scope.gaps, ...further]
    return { session, scope, result: { of: scope.of, steps, gaps, issued, ...closed, milliseconds, since } }
  })
  if (done === undefined) return undefined
  const { session, scope, result } = done
  const [, revokedProject] = /^project:(.+)/.exec(scope.of) ?? []
  const isPending = result.commands !== undefined
  // Without the denial, a stolen token would read the new values.
  const reach = await replaceValues(hub, scope.reach, { ...options, isDrill: isDrill || isPending, revokedProject })
  const isFinished =
    !isDrill && !isPending && result.notEnded.length === 0 && reach.every(({ state }) => state !== 'failed')
  if (isFinished && isConfined(hub.target)) await inSession(hub, options, 'change', (at) => removePending(at, scope.of))
  const reads = await readersOf(session, scope.reach, auditLogs, since)
  return { outcome: isDrill ? 'drill' : isPending ? 'pending' : 'revoked', ...result, reach, ...reads }
}

async function gapsOfValues(session: Session, scope: Scope): Promise<string[]> {
  if (scope.owned.length === 0) return []
  if (!(await rememberValues(session, scope))) return [NOT_REMEMBERED]
  const inForce = await revokedNames(session, 'all')
  const others = await fieldsWithRevokedValues(session, [scope.of, ...inForce])
  return others.length === 0 ? [] : [`a revoked value is still served as ${abridged(others, 8)}: revoke that too`]
}

/** `pendingId` is from `addPending`. Without it, `commands` only shows that the administrator is needed. */
export async function close(session: Session, scope: Scope, isDrill: boolean, pendingId = ''): Promise<Closed> {
  const { of, denials, logins, administrator, links } = scope
  const at = await serverTime(session.client, session.signal)
  if (scope.needsAdministrator) return closeConfined(session, scope, { at, pendingId }, isDrill)
  const deny = async ({ policy, patterns, loses }: PolicyDenial, safeAt: Denial['safeAt']): Promise<void> => {
    if (isDrill) return
    const admin = logins.find((one) => one.kind === 'administrator' && one.policy === policy)
    const edit = (text: string): string => {
      const earlier = denialsIn(text).find((one) => one.of === of)
      return withDenial(text, { of, isWhole: loses === 'everything', at: earlier?.at ?? at, safeAt }, patterns)
    }
    await editPolicy(session, policy, edit, admin && personPolicy(session.hub, admin.name).text)
  }
  for (const one of denials) await deny(one, one.loses === 'everything' ? undefined : 0)
  if (!isDrill) await administrator?.take()

  const notEnded = []
  let secretIds = 0
  let lingersMs = 0
  for (const login of logins) {
    const isAllowed = (await notWritable(session, pathToEnd(login))).length === 0
    const ended = isAllowed ? await unlessDenied(() => endLogin(session, login, isDrill)) : 'hidden'
    if (ended === 'hidden') notEnded.push(`the credentials of ${login.name}`)
    else {
      secretIds += ended.secretIds
      lingersMs = Math.max(lingersMs, ended.lingersMs)
    }
  }
  const batchTokensEndAt =
    lingersMs === 0 ? undefined : (await serverTime(session.client, session.signal)) + lingersMs + MARGIN_MS
  const ofRoles = logins.flatMap((login) => (isUser(login) ? [] : login.policy))
  const tokens = await unlessDenied(() => endTokens(session, ofRoles, isDrill))
  if (tokens === 'hidden') notEnded.push('service tokens')
  if (!isDrill && links !== undefined && (await unlessDenied(() => links.take())) === 'hidden')
    notEnded.push('one-time links')
  if (notEnded.length === 0)
    for (const one of denials) if (one.loses === 'everything') await deny(one, batchTokensEndAt ?? 0)
  return { secretIds, tokens: tokens === 'hidden' ? 0 : tokens, batchTokensEndAt, notEnded }
}

/** Destroys the secret IDs, and leaves the rest to the administrator unless that is done already. */
async function closeConfined(session: Session, scope: Scope, begun: Begun, isDrill: boolean): Promise<Closed> {
  let secretIds = 0
  let lingersMs = 0
  for (const login of scope.logins) {
    const ended = await endLogin(session, login, isDrill, true)
    secretIds += ended.secretIds
    lingersMs = Math.max(lingersMs, ended.lingersMs === 0 ? 0 : ended.lingersMs + MARGIN_MS)
  }
  const closed = { secretIds, tokens: 0, batchTokensEndAt: undefined, notEnded: [] }
  if (isDrill || (secretIds === 0 && scope.denials.every((one) => isInPlace(scope, one)))) return closed
  return { ...closed, commands: revocationScript(session, scope, begun, lingersMs) }
}

export function closingStepsOf({ hub }: Session, { denials, logins, administrator, links }: Scope): string[] {
  const short = (name: string): string => name.replace(namePrefix(hub), '')
  const ending = ({ kind, name, mount }: Login): string | readonly string[] =>
    ({
      approle: `end the role_id, secret_ids and service tokens of ${short(name)}, for good`,
      platform: `end the service tokens of ${short(name)}; only its platform can end what it shows to auth/${mount}`,
      person: `end the password and the sessions of ${name}, for good`,
      administrator: administrator?.says ?? [],
    })[kind]
  return [
    ...denials.map(({ policy, loses }) =>
      loses === 'everything'
        ? `deny everything to ${short(policy)}: whatever signs in as it STOPS WORKING`
        : `deny to ${short(policy)} ${abridged(loses.map(titleOf), 8)}: what needs that STOPS WORKING`,
    ),
    ...logins.flatMap(ending),
    ...(links?.says ?? []),
  ]
}

function stepsOf(session: Session, scope: Scope): string[] {
  const { reach } = scope
  const rotating = reach.filter(rotatesAlone)
  const isLeft = scope.needsAdministrator && !scope.denials.every((one) => isInPlace(scope, one))
  return [
    ...(isLeft
      ? [
          "this token only destroys secret IDs; the rest waits for the commands that it prints for Vault's administrator:",
        ]
      : []),
    ...closingStepsOf(session, scope),
    ...(rotating.length === 0
      ? []
      : [`rotate ${abridged(rotating.map(titleOf), 8)}: whoever still uses an old value fails`]),
    `list the entries within reach (${reach.length}), and who read them`,
  ]
}
