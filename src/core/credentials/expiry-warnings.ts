/**
 * Warns about credentials and certificates that expire within two weeks. Used by `plan`, `up` and `verify`. It
 * needs no token and sends no requests, and it never fails the command.
 */
import { type HubAccess, shortRoleName, TIMER } from '../../hub/index.ts'
import { isExpiring, renewalHint, type Validity } from '../cluster/certificate-lifetime.ts'
import { SOON_MS } from './credentials.ts'
import { warnOfManagedChanges } from './managed-files.ts'
import { describeFailure } from '../../base/findings/failure.ts'
import { type Observer, warn } from '../runtime/observer.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import { readRecord } from '../runtime/issue-record.ts'
import { plenum } from '../../base/findings/command-line.ts'

export async function warnOfExpiringCredentials(
  hub: OpenHub,
  access: HubAccess,
  storeId: string | undefined,
  observer: Observer,
  now: number = Date.now(),
): Promise<void> {
  const check = (what: string, end: number | undefined, hint: string): void => {
    if (end === undefined || end > now + SOON_MS) return
    const day = new Date(end).toISOString().slice(0, 10)
    warn(observer, `${what} ${end > now ? 'expires' : 'expired'} on ${day}`, hint, 'credentials-ending')
  }
  const renew = `run ${plenum('credentials renew')}`
  warnOfManagedChanges(hub, observer)
  try {
    if (storeId !== undefined)
      check('the secret ID of the `operator` role', readRecord(hub.config.operator(storeId)).expiresAt, renew)
    // Check only the pipeline roles and the role of the scheduled `renew` job. Other roles' secret IDs never expire.
    const pipelines = access.roles
      .filter(({ purpose, login }) => login === undefined && ['ci', 'team-ci'].includes(purpose.kind))
      .map(shortRoleName)
    // The maintenance service knows which of them are in use, and alerts for those.
    for (const role of hub.target.maintenance === undefined ? [...pipelines, TIMER.renew] : []) {
      const { expiresAt, replaced } = readRecord(hub.run.credentials(hub.environment, role))
      check(`the secret ID of role ${role}`, expiresAt, renew)
      // The scheduled `renew` job picks up its new secret ID automatically.
      if (role === TIMER.renew) continue
      const hint = `update the pipeline with the new secret ID, then run ${plenum(`credentials retire ${role}`)}`
      for (const { expiresAt: end = 0 } of replaced)
        if (end > now) check(`the old secret ID of role ${role}`, end, hint)
    }
    if (hub.target.kind !== 'remote' || !hub.target.address.startsWith('https:')) return
    const { certificateFiles } = await import('./certificates.ts')
    const isFine = (one: Validity): boolean => !isExpiring(one, now, SOON_MS)
    for (const { file, isOfNode, ...validity } of await certificateFiles(hub, isFine))
      if (!isFine(validity))
        check(
          `the certificate ${file.startsWith('https://') ? `of ${file}` : shown(file)}`,
          validity.expiresAt,
          isOfNode ? renewalHint() : 'replace the certificate',
        )
  } catch (error) {
    for (const { message, hint, code } of describeFailure(error).problems)
      warn(observer, `could not check for expiring credentials: ${message}`, hint, code)
  }
}
