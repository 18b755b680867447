/** Rotates one entry or all entries that are due, and resumes or abandons unfinished rotations. */
import { setTimeout as sleep } from 'node:timers/promises'
import { titleOf } from '../../core/entries/entry.ts'
import { findEntry, inChangeSession, nameOf, parseName, type Session } from '../../core/entries/find.ts'
import { requireChangeable } from '../../core/entries/review.ts'
import { CommandError, describeFailure, type Problem } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { usesOwnRole } from '../../core/runtime/connect.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { DEPLOYMENT_VARIABLE } from '../../hub/access/job-account.ts'
import type { PreviewOptions } from '../../core/runtime/preview.ts'
import type { RotationRule } from '../../hub/index.ts'
import { CRON_JOB_VARIABLE } from '../../hub/access/job-account.ts'
import { VaultError } from '../../vault/index.ts'
import { outdatedRules } from './applied-rules.ts'
import { Journal } from '../../core/rotation/journal.ts'
import { checkRotatedEntries, needsAction } from './check.ts'
import { orphansIn, rotationOf, type Rotation } from '../../core/rotation/list.ts'
import { mayLockAccount, recordLogin } from '../../core/rotation/login.ts'
import { checkContainerCopies } from './container-copies.ts'
import type { LoginCheck, Rotated, RotateOptions } from './outcome.ts'
import { publishRotations } from './publish.ts'
import { type RotationHalt, Stages } from './stages.ts'
import { isTestedByHand, movesToKey, readSubject, type Subject, testAtProvider } from './subject.ts'
import { BlockedError, ProviderError, RejectedError, UnchangedError } from './model/rotator.ts'
import { rotatedFields } from './new-value.ts'
import { warnOfPasswordReaders } from './password-readers.ts'
import { entriesWithId, envVarsNamed } from '../../hub/pages.ts'
import { plenum } from '../../base/findings/command-line.ts'

const UNCHANGED: RotationHalt = { status: 'unchanged', notes: [] }
const ABANDONED: RotationHalt = {
  status: 'abandoned',
  notes: ['neither the old nor the new value was revoked, so both may still work'],
}
const DECLINED: RotationHalt = { status: 'declined', notes: [] }

/** Resumes the entry's unfinished rotation, or starts a new one. @throws {CommandError | VaultError} */
export function rotateEntry(hub: OpenHub, name: string, options: RotateOptions): Promise<Rotated> {
  return inChangeSession(
    hub,
    options,
    (session) => withPublishedState(session, name, () => rotateIn(session, name, options)),
    loginOf(hub),
  )
}

/** Runs `work` and then publishes the rotation's state to the index, even if the rotation failed. */
async function withPublishedState(
  session: Session & PreviewOptions,
  name: string,
  work: () => Promise<Rotated>,
): Promise<Rotated> {
  const { kind, id } = parseName(name)
  const named = [
    ...entriesWithId(session.hub, id).filter((one) => one.kind === (kind ?? one.kind)),
    ...envVarsNamed(session.hub, name).map(({ entry }) => entry),
  ]
  let isReachable = true
  try {
    return await work()
  } catch (error) {
    isReachable = !(error instanceof VaultError) || error.code === 'vault-denied'
    throw error
  } finally {
    if (isReachable) await publishRotations(session, named)
  }
}

function rotateIn(session: Session, name: string, options: RotateOptions): Promise<Rotated> {
  return withRotation(session, name, async (subject, journal) => {
    const { begin, retired, approve, preview } = options
    const rotation = rotationOf(subject.entry, subject.rule, journal.record)
    const isOpen = rotation.stage !== null
    if (!isOpen && (retired === true || (begin === 'due' && !rotation.isDue))) return UNCHANGED
    if (!isOpen && begin === 'due' && subject.rule.admin === undefined && mayLockAccount(rotation)) return UNCHANGED
    // Only a person's run can check that Airflow's hook reads the key.
    if (begin === 'due' && movesToKey(subject))
      return {
        status: 'needs-person',
        notes: [`move it from its password to a key with ${plenum(`rotate ${nameOf(session, rotation)}`)}`],
      }
    await requireChangeable(session, subject.entry)
    if (movesToKey(subject)) await warnOfPasswordReaders(session, subject.entry)
    if (!isOpen) await checkContainerCopies(session, subject)
    const stages = new Stages(session, subject, journal, options)
    const isDeadEnd = begin !== 'due' && (await needsFreshStart(session, subject, rotation))
    if (isDeadEnd)
      preview?.(`drop the unfinished rotation of ${titleOf(rotation)}, whose value is rejected, and start a new one`)
    if (preview !== undefined) return (isDeadEnd ? undefined : await stages.preview(preview)) ?? DECLINED
    const intended = isDeadEnd ? { ...rotation, stage: null } : rotation
    if ((await approve?.(intended, subject.rule, rotatedFields(subject))) === false) return DECLINED
    if (isDeadEnd) {
      await journal.holding(() => journal.save({ open: null }))
      warn(
        session.observer,
        `dropped the unfinished rotation of ${titleOf(rotation)}, whose value is rejected. The value before that one was not retired`,
      )
    } else if (isOpen) {
      const halt = await waitIfRequested(await stages.resume(), stages, options)
      if (halt.status !== 'rotated' || begin !== 'anew') return halt
    }
    return waitIfRequested(await stages.begin(), stages, options)
  })
}

/**
 * Whether a rotation can never finish, because the value that it wrote is rejected, as after a restore of Vault. Setting
 * that value again could revive a revoked password, so only a new rotation helps.
 */
async function needsFreshStart(session: Session, subject: Subject, { stage, login }: Rotation): Promise<boolean> {
  const { by, admin } = subject.rule
  if ((stage !== 'wait' && stage !== 'retire') || login !== 'stale' || (by !== 'command' && admin === undefined))
    return false
  try {
    await testAtProvider(session, subject)
    return false
  } catch (error) {
    if (error instanceof RejectedError) return true
    throw error
  }
}

export interface RotatedDue {
  readonly rotations: readonly Rotated[]
  readonly errors: readonly Problem[]
  /**
   * The results of testing entries against their database or service. Also includes manually rotated entries that were
   * changed outside a rotation.
   */
  readonly checks: readonly LoginCheck[]
  /** Whether any rotation failed, needs manual action, or has waited so long that the next rotation is already due. */
  readonly needsAttention: boolean
}

/**
 * Rotates all due entries. Logs in with the rotation timer's role if this machine has its credentials. A failed
 * rotation does not stop the others.
 */
export function rotateDue(hub: OpenHub, options: RotateOptions): Promise<RotatedDue> {
  return inChangeSession(hub, options, (session) => rotateDueIn(session, options), 'rotate')
}

const outdatedPolicy = (): string =>
  `run ${plenum('apply')} as the operator to give the rotation timer access to entries with new rules`
const revokedHint = (): string =>
  `the timer's role has lost its access, possibly through ${plenum('revoke rotate')}: run ${plenum('revoke')} to list the revocations, and undo one with --lift`

/**
 * Returns the hint for a scheduled rotation that Vault denied. The cause is either an outdated policy or a revoked
 * role. To tell them apart, tries to read the entry's rotation record, which even an outdated policy allows.
 */
async function deniedTimerHint(session: Session, entry: Pick<Rotation, 'kind' | 'id'>): Promise<string> {
  return (await Journal.peek(session, entry)) === undefined ? revokedHint() : outdatedPolicy()
}

async function rotateDueIn(session: Session & PreviewOptions, options: RotateOptions): Promise<RotatedDue> {
  const isTimer = usesOwnRole(session, 'rotate', session.endpoint)
  const rotations: Rotated[] = []
  const toTest: string[] = []
  const errors: Problem[] = []
  for (const { kind, id } of session.hub.entries.filter(({ rotate }) => rotate !== undefined)) {
    try {
      const rotated = await rotateIn(session, `${kind}:${id}`, { ...options, begin: 'due' })
      if (rotated.status !== 'unchanged') rotations.push(rotated)
      const needsNoTest = rotated.by === 'generate' || (rotated.by === 'hand' && (rotated.login ?? 'works') === 'works')
      if (!needsNoTest) toTest.push(`${kind}:${id}`)
    } catch (error) {
      const { problems, status } = describeFailure(error)
      if (options.signal.aborted || status === 2) throw error
      // If the database or service refused the rotation, the current value may have stopped working too. Test the
      // current value, so that `plenum monitor` can report the result.
      const isRefused = problems.some(({ code }) => code === 'rotation-provider')
      if (isRefused && (await Journal.peek(session, { kind, id }))?.open === null) toTest.push(`${kind}:${id}`)
      for (const one of problems)
        errors.push(
          isTimer && one.code === 'entry-denied' ? { ...one, hint: await deniedTimerHint(session, { kind, id }) } : one,
        )
    }
  }
  const outdated = session.env.get(CRON_JOB_VARIABLE) ? await outdatedRules(session) : undefined
  if (outdated !== undefined) errors.push(outdated)
  const isStuck = rotations.some(({ status, isDue }) => status === 'needs-person' || (status !== 'rotated' && isDue))
  const checks = await checkRotatedEntries(session, { names: toTest, isRoutine: true })
  await publishRotations(session, session.hub.entries)
  return { rotations, errors, checks, needsAttention: isStuck || errors.length > 0 || checks.some(needsAction) }
}

/**
 * Abandons an unfinished rotation, but only if the database or service accepts the entry's current value.
 * @throws {CommandError | VaultError}
 */
export function abandonRotation(hub: OpenHub, name: string, options: RotateOptions): Promise<Rotated> {
  return inChangeSession(
    hub,
    options,
    (session) => withPublishedState(session, name, () => abandonIn(session, name, options)),
    loginOf(hub),
  )
}

/** Asks for approval to abandon a rotation. In a preview, reports the change and returns false. */
async function mayAbandon(
  journal: Journal,
  rotation: Rotation,
  rule: RotationRule | undefined,
  { approve, preview }: RotateOptions,
): Promise<boolean> {
  if (preview === undefined) return (await approve?.(rotation, rule)) !== false
  journal.requireUnlocked()
  const isTested = rule !== undefined && rule.by !== 'hand' && rule.by !== 'generate'
  preview(
    `abandon the rotation of ${titleOf(rotation)} at stage ${rotation.stage}${isTested ? ', if the current value still works' : ''}`,
  )
  return false
}

/** Abandons a rotation whose rule was removed. The value is not tested, because that requires a rule. */
async function abandonOrphan(session: Session, orphan: Rotation, options: RotateOptions): Promise<Rotated> {
  const journal = await Journal.read(session, orphan)
  if (!(await mayAbandon(journal, orphan, undefined, options))) return { ...orphan, ...DECLINED }
  await journal.holding(() => journal.save({ open: null }))
  return { ...orphan, stage: null, isStopped: false, ...ABANDONED }
}

async function abandonIn(session: Session, name: string, options: RotateOptions): Promise<Rotated> {
  const { kind, id } = parseName(name)
  const isNamed = (one: Pick<Rotation, 'kind' | 'id'>): boolean => one.id === id && one.kind === (kind ?? one.kind)
  const hasRule = session.hub.entries.some((one) => isNamed(one) && one.rotate !== undefined)
  const orphan = hasRule ? undefined : (await orphansIn(session)).find(isNamed)
  if (orphan !== undefined) return abandonOrphan(session, orphan, options)
  return withRotation(session, name, async (subject, journal) => {
    const { entry, rule } = subject
    if (journal.record.open === null) return UNCHANGED
    if (!(await mayAbandon(journal, rotationOf(entry, rule, journal.record), rule, options))) return DECLINED
    await journal.holding(async () => {
      await testAtProvider(session, subject)
      if (!isTestedByHand(subject)) await recordLogin(session, entry, 'works')
      await journal.save({ open: null })
    })
    return ABANDONED
  })
}

async function waitIfRequested(
  first: RotationHalt,
  stages: Stages,
  { wait, signal, observer }: RotateOptions,
): Promise<RotationHalt> {
  if (wait !== true || first.status !== 'waiting') return first
  warn(observer, `waiting to retire the old value: ${first.notes.join('; ')}`)
  let halt = first
  for (let pause = 500; halt.status === 'waiting'; pause = Math.min(pause * 1.3, 60_000)) {
    await sleep(pause, undefined, { signal }).finally(() => signal.throwIfAborted())
    halt = await stages.resume()
  }
  return halt
}

async function withRotation(
  session: Session,
  name: string,
  work: (subject: Subject, journal: Journal) => Promise<RotationHalt>,
): Promise<Rotated> {
  const subject = await readSubject(session, name)
  const { entry, rule } = subject
  const journal = await Journal.read(session, entry)
  const stageBefore = journal.record.open?.stage
  try {
    const halt = await work(subject, journal)
    const after = halt === UNCHANGED ? entry : await findEntry(session, `${entry.kind}:${entry.id}`)
    return { ...rotationOf(after, rule, journal.record), ...halt }
  } catch (error) {
    const stage = journal.record.open?.stage
    if (!(error instanceof ProviderError)) {
      if (stage !== undefined && stage !== stageBefore)
        warn(
          session.observer,
          `the rotation of ${titleOf(entry)} stopped at stage ${stage}, so the ${visible(rule.field)} field may already have changed`,
          `fix the error, then continue with ${plenum(`rotate ${nameOf(session, entry)}`)}`,
        )
      throw error
    }
    throw new CommandError('rotation-provider', `${titleOf(entry)}: ${error.message}`, {
      hint:
        stage === undefined
          ? `${error instanceof UnchangedError ? 'the old password still works' : 'nothing was changed'}; ${error instanceof BlockedError ? error.fix : 'fix the error'}, and try again`
          : `both the old and the new value are saved in Vault: run ${plenum(`rotate ${nameOf(session, entry)}`)} to resume at stage ${stage}, or add --abandon to cancel the rotation`,
    })
  }
}

/** The maintenance pod has no person's login, and may be the only place that reaches the database. */
function loginOf({ env }: OpenHub): 'rotate' | undefined {
  return env.get(DEPLOYMENT_VARIABLE) ? 'rotate' : undefined
}
