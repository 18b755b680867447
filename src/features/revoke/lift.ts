/**
 * Lists the revocations in force, and lifts one. A policy counts at once for every token that has it, also for a stolen
 * one. So a denial stays until no such token can be alive.
 */
import { shellQuote } from '../../airflow/index.ts'
import { isConfined, withoutDenials } from '../../hub/index.ts'
import { readUserPolicies, serverTime } from '../../vault/index.ts'
import { type EntryOptions, inSession, type Session } from '../../core/entries/find.ts'
import { warn } from '../../core/runtime/observer.ts'
import { abridged } from '../../base/text/plural.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { type AccessChanged, type AccessOptions, takeSteps } from '../../core/runtime/steps.ts'
import { monitorRole, rotateRole, timerRoles } from '../../core/credentials/timer-roles.ts'
import { readAdministrators } from '../../core/people/administrators.ts'
import { endLogin, endTokens } from './revoke-logins.ts'
import { denialsOf, editPolicy, type Policies, readHubPolicies } from './policies.ts'
import { liftScript } from './for-administrator.ts'
import { needsAdministrator } from './scope.ts'
import { isCalled, type Login, loginsOf, requireUnambiguous } from './subject.ts'
import { fieldsWithRevokedValues } from './values.ts'
import { readPending, removePending } from '../../core/credentials/pending-revocations.ts'

/** Times are Unix ms, by Vault's clock. */
export interface Revocation {
  readonly of: string
  readonly at: number
  /** From when it can be lifted. Undefined if it did not get to end all credentials. */
  readonly safeAt: number | undefined
  readonly policies: readonly string[]
  /** In a confined hub: the administrator's script, or the `plenum revoke` after it, has yet to run. */
  readonly isPending?: true
}

export interface LiftOptions extends Omit<AccessOptions, 'url'> {
  /** Also while stolen tokens may be alive, which then work again. Default false. */
  readonly atOnce?: boolean | undefined
}

export interface Lifted extends AccessChanged {
  /** Nothing was denied yet, so only the pending revocation was removed. */
  readonly isWithdrawn?: true
  /** The commands that issue new credentials. */
  readonly next: readonly string[]
  /** In a confined hub: the script that Vault's administrator has to run. Until then the revocation is in force. */
  readonly commands?: string
}

/** @throws {CommandError | VaultError} */
export function listRevocations(hub: OpenHub, options: EntryOptions): Promise<Revocation[]> {
  return inSession(hub, options, 'look', async (session) => {
    if (isConfined(session.target) && (await readAdministrators(session)) === 'hidden')
      warn(session.observer, 'a confined token cannot see whether a person is revoked', "an administrator's token can")
    return withPending(session, revocationsIn(await readHubPolicies(session)))
  })
}

async function withPending(session: Session, inForce: readonly Revocation[]): Promise<Revocation[]> {
  const pending = await readPending(session)
  return [
    ...inForce.filter(({ of }) => pending.every((one) => one.of !== of)),
    ...pending.map(({ of, at }): Revocation => {
      const denied = inForce.find((one) => one.of === of)
      return { ...(denied ?? { of, at, safeAt: undefined, policies: [] }), isPending: true }
    }),
  ]
}

function revocationsIn(policies: Policies): Revocation[] {
  const all = denialsOf(policies)
  return [...new Set(all.map(({ of }) => of))].map((of) => {
    const denials = all.filter((one) => one.of === of)
    const at = Math.min(...denials.map((one) => one.at))
    const ends = denials.flatMap(({ safeAt }) => safeAt ?? [])
    const safeAt = ends.length < denials.length ? undefined : Math.max(at, ...ends)
    return { of, at, safeAt, policies: denials.map(({ policy }) => policy) }
  })
}

/** @throws {CommandError | VaultError} */
export function liftRevocation(hub: OpenHub, name: string, options: LiftOptions): Promise<Lifted> {
  return inSession(hub, options, 'change', async (session) => {
    const policies = await readHubPolicies(session)
    const found = (await withPending(session, revocationsIn(policies))).filter(({ of }) => isCalled(session, of, name))
    requireUnambiguous(found.map(({ of }) => of))
    const [revocation] = found
    if (revocation === undefined)
      throw new CommandError('revocation-unknown', 'nothing of this name is revoked', {
        hint: '`plenum revoke` lists what is',
      })
    const { of } = revocation
    const withdraw = {
      says: revocation.isPending ? [`withdraw the unfinished revocation of ${of}: what has leaked is NOT rotated`] : [],
      take: () => removePending(session, of),
    }
    if (revocation.policies.length === 0) {
      const { roles = [] } = (await readPending(session)).find((one) => one.of === of) ?? {}
      const ended = loginsOf(session, policies, 'hidden').filter(({ name }) => roles.includes(name))
      return {
        ...(await takeSteps(session, [withdraw], options)),
        next: await issuersOf(session, ended),
        isWithdrawn: true,
      }
    }
    const cut = denialsOf(policies).flatMap((one) => (one.of === of && one.isWhole ? one.policy : []))
    const logins = loginsOf(session, policies, await readAdministrators(session)).filter(({ policy }) =>
      cut.includes(policy),
    )
    const risk = await riskOf(session, revocation, logins)
    if (risk !== undefined && options.atOnce !== true)
      throw new CommandError('revocation-too-early', risk.text, {
        hint: `${risk.mend}; --at-once lifts it all the same`,
      })
    await warnIfNotReplaced(session, of)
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
      return { ...(await takeSteps(session, [withdraw], options)), next, commands }
    }
    const steps = [
      {
        says: platforms.map(
          ({ name, mount }) => `trust auth/${mount} again for ${name}: a stolen identity must have ended there`,
        ),
        // These roles could go on signing in.
        take: async () =>
          void (await endTokens(
            session,
            platforms.map(({ policy }) => policy),
            false,
          )),
      },
      { says: risk === undefined ? [] : [`DANGER: ${risk.text}`], take: async () => undefined },
      ...revocation.policies.map((policy) => ({
        says: [`take the denial of ${of} out of policy ${policy}`],
        take: () => editPolicy(session, policy, (text) => withoutDenials(text, of)),
      })),
      withdraw,
    ]
    return { ...(await takeSteps(session, steps, options)), next }
  })
}

/** Lifting is still allowed, because an alarm can be false. */
async function warnIfNotReplaced(session: Session, of: string): Promise<void> {
  if (of.startsWith('role:') || of.startsWith('person:')) return
  const left = await fieldsWithRevokedValues(session)
  if (left.length > 0)
    warn(
      session.observer,
      `not replaced since it was revoked: ${abridged(left, 8)}`,
      'replace what has leaked with `plenum set` or `plenum rotate`',
    )
}

async function riskOf(session: Session, { of, safeAt }: Revocation, logins: readonly Login[]) {
  const again = `run \`plenum revoke ${shellQuote(of)}\` again`
  if (safeAt === undefined)
    return { text: `not all credentials of ${of} were ended, and they would work again`, mend: again }
  for (const login of logins)
    if ((await endLogin(session, login, true)).secretIds > 0)
      return { text: `somebody has issued a secret_id of ${login.name} since it was revoked`, mend: again }
  if ((await serverTime(session.client, session.signal)) >= safeAt) return undefined
  const text = `a stolen batch token of ${of} would work again until ${new Date(safeAt).toISOString()}, and read the new values`
  return { text, mend: 'wait until then' }
}

async function issuersOf(session: Session, logins: readonly Login[]): Promise<string[]> {
  return [...new Set((await Promise.all(logins.map((one) => issuerOf(session, one)))).flat())]
}

async function issuerOf(hub: Session, login: Login): Promise<string[]> {
  const { kind, name } = login
  if (kind === 'platform') return []
  if (kind === 'administrator') return [`plenum cluster harden --admin ${name}`]
  if (kind === 'person')
    return (await readUserPolicies(hub.client, login, hub.signal)) === undefined ? [] : [`plenum people link ${name}`]
  if (name === monitorRole(hub).name) return ['plenum monitor setup']
  if (name === rotateRole(hub.hub).name) return ['plenum rotate --due --schedule systemd']
  if (!timerRoles(hub).some((timer) => timer.name === name)) return ['plenum up']
  return isConfined(hub.target) ? [] : ['plenum cluster harden']
}
