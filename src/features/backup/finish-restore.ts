/**
 * Finishes a restore. Reapplies the revocations, removals and retirements that happened after the backup, and tests
 * rotated entries.
 *
 * A local marker file shows that a restore is unfinished, and a flag in Vault shows the same to other machines.
 * Invariant: both are cleared only after every event has been reapplied. All steps are idempotent, so an interrupted
 * restore can be run again.
 */
import { describeFailure } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { reasonOf } from '../../core/backups/errors.ts'
import {
  describeRevocation,
  eventsAfter,
  mergeEvents,
  type Revocation,
  type RevocationEvent,
  targetsOf,
} from '../../core/backups/revocation-events.ts'
import { logFileOf, readStoredLog, type StoredLog } from '../../core/backups/revocation-log.ts'
import { addToVaultLog, readVaultLog } from '../../core/backups/vault-log.ts'
import { changeBackupState, readBackupState } from '../../core/backups/state.ts'
import type { Backup } from '../../core/backups/stored.ts'
import { removeUnfinishedRestore, type UnfinishedRestore } from '../../core/backups/unfinished-restore.ts'
import type { Session } from '../../core/entries/find.ts'
import { writeLocalRecord } from '../../core/health/local-record.ts'
import { sharePendingRestore } from '../../core/health/restored.ts'
import { mergeRevokedRecords, type RevokedRecords } from '../../core/replaced/index.ts'
import { warn } from '../../core/runtime/observer.ts'
import { type OpenHub } from '../../core/runtime/open-hub.ts'
import type { AccessStep } from '../../core/runtime/steps.ts'
import { withVaultAsIs } from './running-vault.ts'
import { revokedNames } from '../revoke/index.ts'
import { checkRotatedEntries, markUntested } from '../rotate/index.ts'
import type { StartedRestore } from './begin-restore.ts'
import { placeOf } from './find.ts'
import { coverageOf } from './model/coverage.ts'
import type { AfterRestore, RestoreBackupOptions, ShutOut } from './restore-options.ts'
import { revocationReplaySteps } from './replay-revocation.ts'
import { recordEnvironment } from '../../core/runtime/check-environment.ts'
import { plenum } from '../../base/findings/command-line.ts'

type Outcome = Pick<AfterRestore, 'shutOut' | 'rotated' | 'unfinished'>

const OF_VALUES = /^(?:connection|variable|secret|project):.* was revoked$/
const HEADING = 'the backup is restored; these steps repeat the revocations and removals that the restore undid'

/**
 * Runs the steps that follow a restore. Throws only interrupts and usage errors. Other errors are returned in
 * `unfinished`, because the restore has already changed Vault.
 */
export async function finishRestore(
  hub: OpenHub,
  backup: Backup,
  { restore, digests }: StartedRestore,
  options: RestoreBackupOptions,
): Promise<AfterRestore> {
  const { observer, signal } = options
  const place = placeOf(hub, options)
  const stored = await readStoredLog(place, backup)
  const file = `${logFileOf(backup)} in ${place.address}`
  const revocationLog = coverageOf({ file, stored, backup, replacedAt: restore.replacedAt }, Date.now())
  for (const gap of revocationLog.gaps) warn(observer, gap, undefined, 'revocation-log-gap')

  const all = withStoredEvents(restore, stored)
  const outcome: { -readonly [Key in keyof Outcome]: Outcome[Key] } = { shutOut: [], rotated: [], unfinished: null }
  let isCompared = false
  // Another environment's backup is restored only when the user names it, which is consent to claim the copy.
  const claims = backup.environment !== hub.environment && restore.entries === undefined
  const work = async (session: Session): Promise<void> => {
    if (claims) await recordEnvironment(session, 'claim')
    // Merge the old store's digests of revoked values first, because reapplying the revocations adds more digests.
    if (digests !== undefined && options.leaveOpen !== true) await mergeReplacedDigests(session, digests)
    outcome.shutOut = await replayRevocations(session, all, options)
    isCompared = true
    if (
      digests === undefined &&
      restore.entries === undefined &&
      outcome.shutOut.some(({ what }) => OF_VALUES.test(what))
    )
      warn(
        observer,
        `the restored Vault does not recognise values that were written after the backup and then revoked, so ${plenum('apply')} will accept them again`,
        'make sure that no .env file or pipeline still contains a revoked value',
      )
    const names = rotatedNames(session, restore)
    await markUntested(session, names)
    outcome.rotated = await checkRotatedEntries(session, { names })
  }
  try {
    // Log in only if there is work to do, because the restored Vault may reject all current credentials.
    if (all.events.length + all.revoked.length + rotatedNames(hub, restore).length > 0)
      await withVaultAsIs({
        signal,
        hub,
        observer,
        intent: claims ? 'claim' : 'write',
        // This step may start a temporary embedded server. Use a random port, so that Airflow cannot reach that server.
        port: 0,
        work: (endpoint, client) => work({ ...hub, observer, signal, endpoint, client, mount: hub.hub.vault.mount }),
      })
    else if (claims && hub.target.kind === 'remote')
      warn(
        observer,
        `the restored data still belongs to environment ${visible(backup.environment)}`,
        `log in, then run ${plenum('apply --claim', hub.environment)}; you can decline the plan that follows`,
        'environment-mismatch',
      )
    if (outcome.shutOut.some(({ state }) => state === 'open'))
      outcome.unfinished = 'some revocations or removals were not reapplied (see the items marked OPEN)'
    else removeUnfinishedRestore(hub)
  } catch (error) {
    if (signal.aborted || describeFailure(error).status === 2) throw error
    outcome.unfinished = reasonOf(error)
    // The revocation log in Vault is unavailable, so timestamps are the only way to find the events after the backup.
    if (!isCompared)
      for (const target of targetsOf(eventsDatedAfter(all, backup)))
        warn(
          observer,
          `OPEN: ${describeRevocation(target)} after the backup, but may be usable again until the restore is finished`,
        )
  }
  if (restore.entries === undefined) {
    const isPending = hub.target.kind === 'remote' || undefined
    writeLocalRecord({ ...hub, observer }, 'restored', { at: Date.now(), isPending })
    if (outcome.unfinished === null) await sharePendingRestore(hub, options)
  }
  return { revocationLog, ...outcome }
}

/**
 * Returns the changes that `finishRestore` would make. There is no restored Vault to compare with yet, so timestamps
 * decide which events happened after the backup.
 */
export async function previewFinish(
  hub: OpenHub,
  backup: Backup,
  restore: UnfinishedRestore,
  options: RestoreBackupOptions,
): Promise<string[]> {
  const all = withStoredEvents(restore, await readStoredLog(placeOf(hub, options), backup))
  const revoked = all.revoked.map((name): Revocation => ({ kind: 'revoked', name }))
  const action = options.leaveOpen === true ? 'not reapply' : 'reapply'
  return [
    ...targetsOf([...eventsDatedAfter(all, backup), ...revoked])
      .filter(({ kind }) => kind !== 'renamed-entry')
      .map((target) => `${action} this change if the restore undoes it: ${describeRevocation(target)}`),
    ...rotatedNames(hub, restore).map((name) => `test whether the restored value of ${visible(name)} still works`),
  ]
}

function withStoredEvents(restore: UnfinishedRestore, stored: StoredLog): UnfinishedRestore {
  return { ...restore, events: restore.entries === undefined ? mergeEvents(stored.events, restore.events) : [] }
}

function eventsDatedAfter({ events }: UnfinishedRestore, { takenAt }: Backup): RevocationEvent[] {
  return events.filter(({ at }) => at >= takenAt)
}

/**
 * Copies the digests of revoked values from the old store into the restored Vault. A value may have been both written
 * and revoked after the backup. Without its digest, Plenum would accept that value again from a stale `.env`.
 */
async function mergeReplacedDigests(session: Session, digests: RevokedRecords): Promise<void> {
  for (const path of await mergeRevokedRecords(session, digests))
    warn(
      session.observer,
      `the digests of revoked values in ${visible(path)} were discarded, because they use a different key than the backup's digests`,
      'make sure that no .env file or pipeline still contains a revoked value',
    )
}

function rotatedNames({ hub }: OpenHub, { entries }: UnfinishedRestore): string[] {
  const names = hub.entries.flatMap(({ kind, id, rotate }) => (rotate === undefined ? [] : `${kind}:${id}`))
  return names.filter((name) => entries?.includes(name) ?? true)
}

async function replayRevocations(
  session: Session,
  { events, revoked, entries }: UnfinishedRestore,
  { approve, leaveOpen = false }: RestoreBackupOptions,
): Promise<ShutOut[]> {
  const since = eventsAfter(events, await readVaultLog(session))
  const inForce = revoked.length === 0 ? [] : await revokedNames(session, 'finished')
  const lost = revoked.flatMap((name): Revocation[] => (inForce.includes(name) ? [] : [{ kind: 'revoked', name }]))
  const planned: { what: string; steps: AccessStep[]; why?: string }[] = []
  for (const target of targetsOf([...since, ...lost])) {
    const what = describeRevocation(target)
    try {
      const steps = await revocationReplaySteps(session, target)
      if (steps.length > 0) planned.push({ what, steps })
    } catch (error) {
      session.signal.throwIfAborted()
      planned.push({ what, steps: [], why: reasonOf(error) })
    }
  }
  if (planned.length > 0) await setFlag(session, true)
  const lines = planned.flatMap(({ what, steps, why }) =>
    why === undefined
      ? [`${what} after the backup:`, ...steps.flatMap(({ says }) => says.map((one) => `  ${one}`))]
      : [],
  )
  const isApproved = !leaveOpen && lines.length > 0 && (await approve([HEADING, ...lines], session.endpoint.address))
  const results: ShutOut[] = []
  for (const { what, steps, why } of planned) {
    const reason = leaveOpen ? null : (why ?? (isApproved ? await failureOf(session, steps) : 'declined'))
    results.push({ what, state: leaveOpen ? 'left open' : reason === null ? 'shut out' : 'open', reason })
  }
  if (results.some(({ state }) => state === 'open')) return results
  if (since.length > 0) await addToVaultLog(session, since)
  if (entries === undefined || revoked.length > 0) await setFlag(session, false)
  return results
}

/**
 * Runs the steps. Returns the reason if a step fails, and null otherwise. It does not throw, so that the caller can
 * still reapply the remaining revocations.
 */
async function failureOf({ signal }: Session, steps: readonly AccessStep[]): Promise<string | null> {
  try {
    for (const step of steps) await step.take()
    return null
  } catch (error) {
    signal.throwIfAborted()
    return reasonOf(error)
  }
}

async function setFlag({ client, hub, signal }: Session, isSet: boolean): Promise<void> {
  if (((await readBackupState(client, hub, signal)).restoreUnfinished === true) === isSet) return
  await changeBackupState(client, hub, (state) => ({ ...state, restoreUnfinished: isSet || undefined }))
}
