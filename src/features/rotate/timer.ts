/** Creates a dedicated Vault role for scheduled rotations, and verifies that it can log in. */
import { CommandError } from '../../base/findings/failure.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import {
  type AccountOptions,
  refreshTimerPolicy,
  setUpTimerAccount,
  setUpTimerLogin,
} from '../../core/credentials/timer-login.ts'
import { rotateRole, timerRoles } from '../../core/credentials/timer-roles.ts'
import { titleOf } from '../../core/entries/entry.ts'
import { type EntryOptions, inChangeSession, type Session } from '../../core/entries/find.ts'
import { ifDenied } from '../../core/health/denied.ts'
import { connect } from '../../core/runtime/connect.ts'
import type { Endpoint } from '../../core/runtime/endpoint.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { PreviewOptions } from '../../core/runtime/preview.ts'
import { type DeclaredEntry, isConfined, mayShareUser, type PlatformLogin } from '../../hub/index.ts'
import { type VaultClient, VaultError } from '../../vault/index.ts'
import { withClient } from '../../vault/with-client.ts'
import { rotationsIn } from '../../core/rotation/list.ts'
import { readCompared, recordCompared } from '../../core/rotation/compared-entries.ts'
import { ProviderError } from './model/rotator.ts'
import { requireOwnUser } from './shared-user.ts'
import { readSubject } from './subject.ts'

/**
 * Creates the Vault role and credentials for scheduled rotations. Returns undefined if this token is not allowed to
 * create the role.
 * @throws {CommandError | VaultError}
 */
export function setUpRotationTimer(
  open: OpenHub,
  options: EntryOptions & PreviewOptions,
): Promise<{ readonly role: string; readonly folder: string } | undefined> {
  const role = rotateRole(open.hub)
  return inChangeSession(open, options, async (session) => {
    const folder = await unlessDenied(() => setUpTimerLogin(open, role, session))
    if (folder === 'hidden') return undefined
    await refreshOtherTimers(session)
    if (session.preview === undefined) {
      const asTimer = connect(open, { as: 'rotate', endpoint: session.endpoint, env: {} })
      await withClient(asTimer, (client) => rotationsIn({ ...session, client }))
    }
    await warnOfSharedUsers(session)
    return { role: role.name, folder }
  })
}

/** Sets up the role for a CronJob, which logs in with its service account. @throws {CommandError | VaultError} */
export function setUpRotationAccount(
  open: OpenHub,
  account: PlatformLogin,
  options: EntryOptions & AccountOptions & PreviewOptions,
): Promise<void> {
  return inChangeSession(open, options, async (session) => {
    await setUpTimerAccount(open, rotateRole(open.hub), account, session, options)
    await refreshOtherTimers(session)
    await warnOfSharedUsers(session)
  })
}

/**
 * Updates the policies of the monitor and of the credential renewal job. Both need permission to list the rotation
 * role's secret IDs.
 */
async function refreshOtherTimers(session: Session & PreviewOptions): Promise<void> {
  if (!isConfined(session.target))
    for (const other of timerRoles(session)) await refreshTimerPolicy(session.hub, other, session)
}

/**
 * Warns if several entries share a database user. Scheduled rotations cannot fully check this, because their role
 * cannot read every entry. The check therefore runs when the schedule is set up, and after `plenum apply` changes
 * entries.
 */
export async function warnOfSharedUsers(session: Session & PreviewOptions): Promise<void> {
  const { hub, target, preview } = session
  const rotated = hub.entries.filter(({ rotate }) => ['postgres', 'mysql', 'snowflake'].includes(rotate?.by ?? ''))
  let unrelated = hub.entries.filter((other) => rotated.some((one) => mayShareUser(hub, one, other)))
  const shared: DeclaredEntry[] = []
  for (const entry of rotated) {
    try {
      await requireOwnUser(session, await readSubject(session, `${entry.kind}:${entry.id}`))
    } catch (error) {
      unrelated = []
      if (error instanceof ProviderError) shared.push(entry)
      if (error instanceof ProviderError)
        warn(
          session.observer,
          `${titleOf(entry)} must not be rotated: ${error.message}`,
          target.maintenance !== undefined
            ? 'the maintenance service refuses this rotation until you fix that and apply again'
            : 'fix this before the rotation is due. Scheduled rotations cannot read variables, service secrets or undeclared entries, so they may miss this conflict and change the password anyway',
        )
      else if (error instanceof CommandError || error instanceof VaultError)
        warn(
          session.observer,
          `could not check whether other entries share the database user of ${titleOf(entry)}: ${error.message}`,
        )
      else throw error
    }
  }
  if (target.maintenance !== undefined && preview === undefined)
    await recordCompared(session, unrelated, shared).catch(ifDenied)
}

/** A conflict may have been fixed with `plenum set`, which leaves an apply nothing to change. */
async function recheckSharedUsers(session: Session): Promise<void> {
  const compared = session.target.maintenance && (await readCompared(session).catch(ifDenied))
  if (compared !== undefined && compared.conflicts.size > 0) await warnOfSharedUsers(session)
}

type AfterApply = (endpoint: Endpoint, client: VaultClient) => Promise<void>

/** Returns the options with which an apply of the whole hub looks for shared database users. */
export function sharedUserChecks(
  hub: OpenHub,
  options: OperationOptions,
): Record<'afterChanges' | 'afterNoChanges', AfterApply> {
  const at = { ...hub, ...options, mount: hub.hub.vault.mount }
  return {
    afterChanges: (endpoint, client) => warnOfSharedUsers({ ...at, endpoint, client }),
    afterNoChanges: (endpoint, client) => recheckSharedUsers({ ...at, endpoint, client }),
  }
}
