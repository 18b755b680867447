/**
 * Lists and lifts revocations. Lifting removes the deny rules from the policies, which immediately restores access for
 * existing tokens, including stolen ones. The deny rules must therefore stay until every stolen token has expired or
 * been revoked.
 */
import { shellQuote } from '../../airflow/index.ts'
import { accessOf, isConfined, isReader, shortRoleName, withoutDenials } from '../../hub/index.ts'
import { storesLogin } from '../../core/runtime/stored-logins.ts'
import { readUserPolicies, serverTime } from '../../vault/index.ts'
import { type EntryOptions, inChangeSession, inSession, type Session } from '../../core/entries/find.ts'
import { warn } from '../../core/runtime/observer.ts'
import { abridged } from '../../base/text/plural.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { PreviewOptions } from '../../core/runtime/preview.ts'
import { type AccessChanged, type AccessOptions, executeAccessSteps } from '../../core/runtime/steps.ts'
import { monitorRole, rotateRole, timerRoles } from '../../core/credentials/timer-roles.ts'
import { readAdministrators } from '../../core/people/administrators.ts'
import { revokeLoginCredentials, revokeTokensWithPolicies } from './revoke-logins.ts'
import { type Blocks, readBlocks } from './policies.ts'
import { liftScript } from './for-administrator.ts'
import { needsAdministrator } from './scope.ts'
import { externalUsersCalled, isCalled, type Login, loginsOf, requireUnambiguous } from './subject.ts'
import { fieldsWithRevokedValues } from './values.ts'
import { readPending, removePending } from '../../core/credentials/pending-revocations.ts'
import { changePolicies } from '../../core/apply/write-policy.ts'
import { blocksIn, type DenyBlock, forgetBlocks, isSameBlock } from '../../core/records/active-revocations.ts'
import { liftHint } from '../../core/credentials/revocation-guards.ts'
import { markBlocked } from '../../core/incidents/exposure.ts'
import { refreshEnvFiles } from '../../core/runtime/refresh-env.ts'
import { withLease } from '../../core/lease/lease.ts'
import { commandLine, plenum } from '../../base/findings/command-line.ts'

/** An active revocation. Times are in Unix ms, by Vault's clock. */
export interface Revocation {
  readonly of: string
  readonly at: number
  /**
   * The earliest time at which the revocation can safely be lifted. Undefined if the revocation stopped before all
   * credentials were revoked.
   */
  readonly safeAt: number | undefined
  readonly policies: readonly string[]
  /**
   * True if the revocation is unfinished. To finish it, a Vault administrator runs the revocation script, and the
   * operator repeats `plenum revoke`. Applies only with `confined: true`, where the operator cannot write policies.
   */
  readonly isPending?: true
  /** The policies that have lost the revocation's deny rules. `plenum apply` or `plenum revoke` restores them. */
  readonly missingFrom?: readonly string[]
}

export interface LiftOptions extends Omit<AccessOptions, 'url'>, PreviewOptions {
  /** Lifts the revocation immediately. Any stolen tokens that have not expired will work again. Default false. */
  readonly atOnce?: boolean | undefined
}

export interface Lifted extends AccessChanged {
  /**
   * Set if the revocation was canceled before a Vault administrator added its deny rules. In that case, it was only
   * removed from the list of pending revocations.
   */
  readonly isWithdrawn?: true
  /** The commands that issue new credentials. */
  readonly next: readonly string[]
  /**
   * The script that a Vault administrator must run if the operator cannot write policies (`confined: true`). Access
   * stays blocked until the script runs.
   */
  readonly commands?: string
}

/** @throws {CommandError | VaultError} */
export function listRevocations(hub: OpenHub, options: EntryOptions): Promise<Revocation[]> {
  return inSession(hub, options, 'look', async (session) => {
    if (isConfined(session.target) && (await readAdministrators(session)) === 'hidden')
      warn(
        session.observer,
        'this token is not allowed to see which people are revoked',
        "use an administrator's token to list revoked people",
      )
    return revocationsOf(session, await readBlocks(session))
  })
}

async function revocationsOf(session: Session, read: Blocks): Promise<Revocation[]> {
  if (read.unread !== undefined)
    warn(
      session.observer,
      `cannot read the record of active revocations, so only the policies are used: ${read.unread.message}`,
      `a revocation that stays in the record is restored by a later ${plenum('apply')}`,
    )
  const inForce = revocationsIn(read)
  const pending = await readPending(session)
  return [
    ...inForce.filter(({ of }) => pending.every((one) => one.of !== of)),
    ...pending.map(({ of, at }): Revocation => {
      const denied = inForce.find((one) => one.of === of)
      return { ...(denied ?? { of, at, safeAt: undefined, policies: [] }), isPending: true }
    }),
  ]
}

function revocationsIn({ blocks: all, lost }: Blocks): Revocation[] {
  return [...new Set(all.map(({ of }) => of))].map((of) => {
    const denials = all.filter((one) => one.of === of)
    const at = Math.min(...denials.map((one) => one.at))
    const ends = denials.flatMap(({ safeAt }) => safeAt ?? [])
    const safeAt = ends.length < denials.length ? undefined : Math.max(at, ...ends)
    const policies = [...new Set(denials.map(({ policy }) => policy))]
    const missingFrom = lost.flatMap((one) => (one.of === of ? one.policy : []))
    return { of, at, safeAt, policies, ...(missingFrom.length > 0 && { missingFrom }) }
  })
}

/** @throws {CommandError | VaultError} */
export function liftRevocation(hub: OpenHub, name: string, options: LiftOptions): Promise<Lifted> {
  return inChangeSession(hub, options, async (session) => {
    const read = await readBlocks(session)
    const { policies } = read
    const found = (await revocationsOf(session, read)).filter(({ of }) => isCalled(session, of, name))
    requireUnambiguous(found.map(({ of }) => of))
    const [revocation] = found
    if (revocation === undefined)
      throw new CommandError('revocation-unknown', 'no revocation found with this name', {
        hint: `run ${plenum('revoke')} to list the active revocations`,
      })
    const { of } = revocation
    const withdraw = {
      says: revocation.isPending ? [`withdraw the unfinished revocation of ${of}: leaked secrets are NOT rotated`] : [],
      take: () => removePending(session, of),
    }
    if (revocation.policies.length === 0) {
      const { roles = [] } = (await readPending(session)).find((one) => one.of === of) ?? {}
      const ended = loginsOf(session, policies, 'hidden').filter(({ name }) => roles.includes(name))
      return {
        ...(await executeAccessSteps(session, [withdraw], options)),
        next: await issuersOf(session, ended),
        isWithdrawn: true,
      }
    }
    const blocks = read.blocks.filter((one) => one.of === of)
    const cut = blocks.flatMap((one) => (one.isWhole ? one.policy : []))
    const { holders } = await externalUsersCalled(session, of)
    const logins = loginsOf(session, policies, await readAdministrators(session), holders).filter(({ policy }) =>
      cut.includes(policy),
    )
    const risk = await riskOf(session, revocation, logins)
    if (risk !== undefined && options.atOnce !== true)
      throw new CommandError('revocation-too-early', risk.text, {
        hint: `${risk.fix}, or pass --at-once to lift the revocation anyway`,
      })
    await requireReplaced(session, of)
    const platforms = logins.filter(({ kind }) => kind === 'platform')
    const next = await issuersOf(session, logins)
    if (isConfined(session.target) && (await needsAdministrator(session, revocation.policies))) {
      if (risk !== undefined) warn(session.observer, `DANGER: ${risk.text}`)
      const denying = new Map([...policies].filter(([policy]) => revocation.policies.includes(policy)))
      const commands = liftScript(
        session,
        of,
        denying,
        platforms.map(({ policy }) => policy),
      )
      options.preview?.(
        `print a script that your Vault administrator must run to remove the deny rules for ${of} from ${revocation.policies.join(', ')}`,
      )
      const changed = await executeAccessSteps(session, [withdraw], options)
      // The script cannot update the record. The policies keep denying access until it runs.
      if (options.preview === undefined && changed.outcome !== 'declined' && read.unread === undefined)
        await forgetBlocks(session, blocks, 'unrecorded')
      return { ...changed, next, commands }
    }
    const danger = risk === undefined ? [] : [`DANGER: ${risk.text}`]
    if (options.preview !== undefined) for (const text of danger) warn(session.observer, text)
    const says = [
      ...platforms.map(
        ({ name, mount }) =>
          `give role ${name} access through auth/${mount} again (if the role's external credential was stolen, first revoke it on the issuing platform)`,
      ),
      ...(options.preview === undefined ? danger : []),
      ...revocation.policies.map((policy) => `remove the deny rules for ${of} from policy ${policy}`),
    ]
    const lift = async (): Promise<void> => {
      // A revoked role can still get new tokens if it logs in with a platform identity, such as a Kubernetes service
      // account. Revoke those tokens before access is restored.
      const signingIn = platforms.map(({ policy }) => policy)
      if (signingIn.length > 0) await revokeTokensWithPolicies(session, signingIn, false)
      if (risk !== undefined) await markBlocked(session, cut)
      await removeBlocks(session, of, { ...read, blocks })
      await refreshEnvFiles(hub, session.client, session.observer)
    }
    const steps = [{ says, take: () => withLease(session, {}, lift) }, withdraw]
    return { ...(await executeAccessSteps(session, steps, options)), next }
  })
}

/** Removes only the blocks that the user saw, so a revocation that was repeated in the meantime stays in force. */
async function removeBlocks(session: Session, of: string, { blocks, policies, unread }: Blocks): Promise<void> {
  const isSeen = (one: DenyBlock): boolean => blocks.some((other) => isSameBlock(one, other))
  // The record goes first, or a concurrent writer would restore the blocks from it.
  if (unread === undefined) await forgetBlocks(session, blocks, 'ended')
  await changePolicies(session, async (edit) => {
    for (const name of policies.keys())
      if (blocks.some(({ policy }) => policy === name))
        await edit(name, (text) =>
          text !== undefined && blocksIn(name, text).some(isSeen) ? withoutDenials(text, of) : text,
        )
  })
  if ((await readBlocks(session)).blocks.some((one) => one.of === of))
    throw new CommandError(
      'revocation-in-force',
      `${of} is still revoked: another command wrote its deny rules again`,
      {
        hint: liftHint(of),
      },
    )
}

async function requireReplaced(session: Session, of: string): Promise<void> {
  if (of.startsWith('role:') || of.startsWith('person:')) return
  const left = await fieldsWithRevokedValues(session, (names) => names.includes(of))
  if (left.length > 0)
    throw new CommandError(
      'value-revoked',
      `these values have not been replaced since they were revoked: ${abridged(left, 8)}`,
      {
        hint: `replace them with ${plenum('set')} or ${plenum('rotate')}. If the revocation was a false alarm, run ${plenum(`revoke ${shellQuote(of)} --accept`)} first`,
      },
    )
}

async function riskOf(session: Session, { of, safeAt }: Revocation, logins: readonly Login[]) {
  const again = `run ${plenum(`revoke ${shellQuote(of)}`)} again`
  if (safeAt === undefined)
    return {
      text: `some credentials of ${of} have not been revoked yet, and will work again if you lift the revocation`,
      fix: again,
    }
  for (const login of logins)
    if ((await revokeLoginCredentials(session, login, true)).secretIds > 0)
      return { text: `a new secret ID was issued for role ${login.name} after the role was revoked`, fix: again }
  if ((await serverTime(session.client, session.signal)) >= safeAt) return undefined
  const text = `if you lift the revocation now, a stolen batch token of ${of} could read the new values until ${new Date(safeAt).toISOString()}`
  return { text, fix: 'wait until the batch tokens have expired' }
}

async function issuersOf(session: Session, logins: readonly Login[]): Promise<string[]> {
  // A job that also logs in with a service account needs no new secret ID.
  const needy = logins.filter(({ name }) => !logins.some((one) => one.name === name && one.kind === 'platform'))
  return [...new Set((await Promise.all(needy.map((one) => issuerOf(session, one)))).flat())]
}

async function issuerOf(hub: Session, login: Login): Promise<string[]> {
  const { kind, name } = login
  if (kind === 'platform') return []
  if (kind === 'administrator') return [commandLine(`cluster harden --admin ${name}`)]
  if (kind === 'external') return [`vault write ${shellQuote(`auth/${login.mount}/users/${name}/password`)} password=-`]
  if (kind === 'person')
    return (await readUserPolicies(hub.client, login, hub.signal)) === undefined
      ? []
      : [commandLine(`people link ${name}`)]
  if (name === monitorRole(hub).name) return [commandLine('monitor setup')]
  if (name === rotateRole(hub.hub).name) return [commandLine('rotate --due --schedule systemd')]
  if (!timerRoles(hub).some((timer) => timer.name === name)) return [issuerOfRole(hub, name)]
  return isConfined(hub.target) ? [] : [commandLine('cluster harden')]
}

/** A host that can join gets Airflow's login by itself, so that it need not pass through this machine. */
function issuerOfRole(hub: Session, name: string): string {
  const role = accessOf(hub.hub, hub.target).roles.find((one) => one.name === name)
  if (role === undefined || storesLogin(hub, role)) return commandLine('up')
  const short = shortRoleName(role)
  return isReader(role.purpose) && !isConfined(hub.target)
    ? commandLine(`credentials invite ${short} --host NAME`)
    : commandLine(`credentials renew ${short}`)
}
