/**
 * Runs a rotation until it finishes or has to wait. The stages are: make > set > test > write > wait > retire.
 *
 * Invariant: the new value is saved at a separate Vault path before `set` sends it to the database or service. The
 * entry itself is updated later, by `write`. The old value is retired only if the entry still contains the new value.
 */
import { visible } from '../../base/sensitive/index.ts'
import { titleOf, versionOf } from '../../core/entries/entry.ts'
import { nameOf, type Session } from '../../core/entries/find.ts'
import { warn, withStep } from '../../core/runtime/observer.ts'
import type { Preview } from '../../core/runtime/preview.ts'
import { isHolderActive, type Journal } from '../../core/rotation/journal.ts'
import { wasExposed } from '../../core/rotation/exposed.ts'
import { recordLogin } from '../../core/rotation/login.ts'
import { readWaits, saveWaits } from '../../core/rotation/waits.ts'
import { durationMs } from '../../base/text/duration.ts'
import type { Rotated, RotateOptions } from './outcome.ts'
import { reasonsToWait } from './still-used.ts'
import { changedMeanwhile, holds, movesToKey, readSubject, rotatorOf, type Subject, writeNew } from './subject.ts'
import { type OpenRotation, ruleText, type Stage, STAGES, type Change } from '../../core/rotation/record.ts'
import {
  ManualStepError,
  type Preflight,
  ProviderError,
  RejectedError,
  type Rotator,
  UnchangedError,
} from './model/rotator.ts'
import { requireOwnUser } from './shared-user.ts'
import { withLease } from '../../core/lease/lease.ts'
import { envVarsOf, restartNotes } from '../../core/entries/restart-notes.ts'
import { requireRevoked, testNewValue } from './connection-test.ts'
import { newChange, requireRotatable, rotatedFields } from './new-value.ts'
import { plenum } from '../../base/findings/command-line.ts'

export type RotationHalt = Pick<Rotated, 'status' | 'notes'>

/** Whether the database user stays the same, in which case setting the new password invalidates the old one. */
const isInPlace = ({ old, next }: Change): boolean => old.login !== '' && old.login === next.login

export class Stages {
  readonly #session: Session
  readonly #subject: Subject
  readonly #journal: Journal
  readonly #options: RotateOptions
  /** Non-blocking warnings collected during this run. */
  readonly #caveats = new Set<string>()

  constructor(session: Session, subject: Subject, journal: Journal, options: RotateOptions) {
    this.#session = session
    this.#subject = subject
    this.#journal = journal
    this.#options = {
      ...options,
      afterMs: options.afterMs ?? durationMs(session.target.maintenance?.retire_after ?? ''),
    }
  }

  /**
   * Runs the checks of `begin` or `resume`, and reports what the rotation would do next. If an unfinished rotation
   * cannot continue yet, returns the reason.
   */
  async preview(report: Preview): Promise<RotationHalt | undefined> {
    const { open } = this.#journal.record
    const { entry, rule } = this.#subject
    if (open === null) {
      const { subject, login, notes } = await this.#prepare()
      const old = subject.current
      this.#journal.requireUnlocked()
      for (const note of notes) warn(this.#session.observer, note)
      const field = `${visible(rotatedFields(subject).join(' and '))} of ${titleOf(entry)}`
      if (rule.by === 'hand') report(`ask for the new ${field} and write it to Vault`)
      else if (rule.by === 'generate') report(`generate a new ${field} and write it to Vault`)
      else if (movesToKey(subject))
        report(`generate a key pair for ${titleOf(entry)}, and switch from the password once Snowflake accepts the key`)
      else {
        const user = login === '' ? '' : ` for user ${visible(login)}`
        report(`generate a new ${field}, set it${user} (by: ${rule.by}), test it and write it to Vault`)
        report(
          isInPlace({ old, next: { ...old, login } })
            ? `invalidate the old ${field} immediately, so a task that has just read the old value would fail to log in`
            : `retire the old ${field} ${this.#options.afterMs === undefined ? 'once no client uses it' : 'no later than --after or retire_after allows, even if it is still in use'}`,
        )
      }
      return undefined
    }
    if (open.stage === 'wait') {
      const halt = await this.#wait(open)
      if (halt !== undefined && !(halt.status === 'waiting' && this.#options.wait === true)) return halt
      if (halt !== undefined) report(`wait to retire the old value of ${titleOf(entry)}: ${halt.notes.join('; ')}`)
    } else await this.#readState(open, this.#session)
    this.#journal.requireUnlocked()
    report(
      open.stage === 'wait' || open.stage === 'retire'
        ? `retire the old value of ${titleOf(entry)} and finish its rotation`
        : `resume the rotation of ${titleOf(entry)} at stage ${open.stage}`,
    )
    return undefined
  }

  /** Checks that a new rotation can succeed, and chooses the user that gets the new value. */
  async #prepare() {
    const subject = await this.#readAgain()
    requireRotatable(this.#session, subject)
    const rotator = await rotatorOf(this.#session, subject)
    const shared = await requireOwnUser(this.#session, subject, this.#options.revokedProject)
    const { login, notes = [], policy } = await this.#check(subject, rotator)
    const restart = restartNotes(
      this.#session,
      subject.entry.declared,
      subject.entry.kind === 'secret' ? rotatedFields(subject) : [...rotatedFields(subject), 'login'],
    )
    return { subject, login, notes: [...notes, ...shared, ...restart], policy }
  }

  async begin(): Promise<RotationHalt> {
    const { subject, login, notes, policy } = await this.#prepare()
    const change = await newChange(this.#session, subject, { ...this.#options, login, policy })
    if (change === undefined)
      return this.#needsManualStep('create a new value in the service that issues it, then enter it with', '')
    if (subject.rule.by === 'hand') notes.push(...(await testNewValue(this.#session, subject, change, this.#options)))
    for (const note of notes) this.#caveats.add(note)
    const halt = await this.#exclusively(async () => {
      const values = await this.#journal.keepValues(change)
      await this.#journal.save({
        open: { stage: 'set', since: Date.now(), rule: this.#ruleText(), values, written: [] },
      })
      await this.#work()
    })
    return halt ?? this.resume()
  }

  /**
   * Chooses the database user that gets the new password. If the rule lists two `users`, the rotation switches to the
   * idle user. If switching is impossible during an emergency rotation (`plenum revoke`), the current user's password
   * is changed instead.
   */
  async #check(subject: Subject, rotator: Rotator): Promise<Partial<Preflight> & { login: string }> {
    const { current: old, rule } = subject
    const isEmergency = this.#options.begin === 'anew'
    const neededUntil = Date.now() + (isEmergency ? 0 : (rule.everyMs ?? 0))
    const check = async (login: string) => ({ login, ...(await rotator.check?.({ old, login, neededUntil })) })
    const idle = rule.by === 'snowflake' ? undefined : rule.users.find((user) => user !== old.login)
    try {
      return await check(idle ?? old.login)
    } catch (error) {
      // If the rule has no `admin`, the check logged in with the entry's password, so a rejected login means that the
      // entry is stale. A rejected admin login says nothing about the entry.
      if (rule.admin === undefined) return this.#failStale(this.#session, subject, error)
      const isRefusal = error instanceof ProviderError && !(error instanceof RejectedError)
      if (!isEmergency || idle === undefined || !isRefusal) throw error
      const checked = await check(old.login)
      const note = `changed the password of the current user ${visible(old.login)}, because switching to user ${visible(idle)} is not possible: ${error.message}`
      return { ...checked, notes: [...(checked.notes ?? []), note] }
    }
  }

  /** Resumes the rotation. The `wait` stage changes nothing, so it does not hold the lock. */
  async resume(): Promise<RotationHalt> {
    const journal = this.#journal
    for (let { open } = journal.record; open !== null; { open } = journal.record) {
      const halt = open.stage === 'wait' ? await this.#wait(open) : undefined
      if (halt !== undefined) {
        // Release the lock of a process that died just as the `wait` stage began.
        const { holder } = journal.record
        if (holder !== null && !isHolderActive(holder)) await journal.holding(async () => undefined)
        return { ...halt, notes: [...halt.notes, ...this.#caveats] }
      }
      const manual = await this.#exclusively(async () => {
        if (open?.stage === 'wait') await this.#advanceTo(open, 'retire')
        await this.#work()
      })
      if (manual !== undefined) return manual
    }
    return { status: 'rotated', notes: [...this.#caveats] }
  }

  /** Runs a step under the project's lease and the rotation's lock. Like Ctrl-C, a lost lease must not stop it. */
  async #exclusively(work: () => Promise<void>): Promise<RotationHalt | undefined> {
    const how = { project: this.#subject.entry.project, neverWaits: this.#options.begin === 'anew', neverStops: true }
    try {
      await this.#journal.holding(() => withLease(this.#session, how, work))
      return undefined
    } catch (error) {
      if (!(error instanceof ManualStepError)) throw error
      const { status, notes } = this.#needsManualStep('then continue with', '')
      const statements = error.statements.map((line) => `  ${visible(line)}`)
      return { status, notes: [error.message, ...statements, ...notes, ...this.#caveats] }
    }
  }

  /**
   * Runs the stages until the rotation finishes or reaches `wait`. Ignores Ctrl-C, because stopping midway could lock
   * out tasks: the database might already require the new password while the entry still has the old one.
   */
  async #work(): Promise<void> {
    const run = async (onProgress?: (done: number, total: number) => void): Promise<void> => {
      for (
        let { open } = this.#journal.record;
        open !== null && open.stage !== 'wait';
        { open } = this.#journal.record
      ) {
        onProgress?.(STAGES.indexOf(open.stage), STAGES.length)
        await this.#runStage(open, { ...this.#session, signal: new AbortController().signal })
      }
    }
    // The test of a first key may ask for consent, and a progress line would overwrite the question.
    await (movesToKey(this.#subject) ? run() : withStep(this.#session.observer, 'rotate', run))
  }

  async #runStage(open: OpenRotation, session: Session): Promise<void> {
    const { subject, change } = await this.#readState(open, session)
    const rotator = await rotatorOf(session, subject)
    if (open.stage === 'set') {
      // Mark the entry as untested in its metadata before changing the credential. If the entry is renamed
      // mid-rotation, the metadata moves with it, while the rotation's progress stays under the old id.
      // Adding a Snowflake key leaves the current credential as it is.
      if (rotator.set !== undefined && subject.rule.by !== 'snowflake')
        await recordLogin(session, subject.entry, 'untested')
      await this.#set(session, subject, rotator, change)
      return this.#advanceTo(open, 'test')
    }
    if (open.stage === 'write') {
      const written = await writeNew(session, subject, change)
      await recordLogin(session, subject.entry, 'works', written[0]?.version)
      const hasOld = (rotator.retire !== undefined && !isInPlace(change)) || subject.rule.by === 'hand'
      return this.#advanceTo({ ...open, written }, hasOld ? 'wait' : 'retire')
    }
    // The new value is tested again before `retire`, because days may have passed since the first test.
    await rotator
      .test?.(change.next)
      .catch((error: unknown) =>
        open.stage === 'retire' ? this.#failStale(session, subject, error) : Promise.reject(error),
      )
    if (open.stage === 'test') {
      if (movesToKey(subject))
        for (const note of await testNewValue(session, subject, change, this.#options)) this.#caveats.add(note)
      return this.#advanceTo(open, 'write')
    }
    await recordLogin(session, subject.entry, 'works')
    await rotator.retire?.(change)
    for (const note of (await rotator.confirmRetired?.(change)) ?? []) this.#caveats.add(note)
    const sessions = isInPlace(change) ? undefined : await rotator.sessions?.(change.old)
    // An open session can set its own user's password, so this stage must run again after the session has ended.
    if (sessions !== undefined && (await wasExposed(session, subject.entry, this.#journal.record.rotatedAt ?? 0)))
      throw new ManualStepError(`the old password is retired, but ${sessions}`, [])
    if (sessions !== undefined) this.#caveats.add(`ACCESS HAS NOT ENDED: ${sessions}`)
    return this.#journal.save({ open: null, rotatedAt: open.written[0]?.at ?? Date.now() })
  }

  /**
   * Sets the new value in the database or service. If the change is rejected and the old value still works, cancels the
   * rotation. A retry then starts with a different value.
   */
  async #set(session: Session, { entry }: Subject, rotator: Rotator, change: Change): Promise<void> {
    try {
      await rotator.set?.(change)
    } catch (error) {
      if (error instanceof UnchangedError) {
        await recordLogin(session, entry, 'works')
        await this.#journal.save({ open: null })
      }
      throw error
    }
  }

  /**
   * Rethrows a login error. If the database or service rejected the entry's current value, first records the test
   * result `stale` in the entry's metadata.
   */
  async #failStale(session: Session, { entry }: Subject, error: unknown): Promise<never> {
    if (error instanceof RejectedError && this.#options.preview === undefined)
      await recordLogin(session, entry, 'stale')
    throw error
  }

  async #wait(open: OpenRotation): Promise<RotationHalt | undefined> {
    const { subject, change } = await this.#readState(open, this.#session)
    const { by, graceMs } = subject.rule
    const confirmed = versionOf(subject.entry)
    if (confirmed !== (open.confirmed ?? open.written[0]?.version) && this.#options.preview === undefined)
      await this.#journal.holding(() => this.#journal.save({ open: { ...open, confirmed } }))
    if (by === 'hand' && this.#options.retired === true) {
      if (this.#options.preview === undefined && this.#options.tested !== true)
        for (const note of await requireRevoked(this.#session, subject, change)) this.#caveats.add(note)
      return undefined
    }
    const sessions = async () => (await rotatorOf(this.#session, subject)).sessions?.(change.old)
    const oldSince = this.#journal.record.rotatedAt ?? 0
    const envVars = envVarsOf(subject.entry.declared, [
      ...rotatedFields(subject),
      ...(change.next.others?.keys() ?? []),
    ])
    const isExposed = () => wasExposed(this.#session, subject.entry, oldSince)
    const rotatedAt = open.written[0]?.at ?? 0
    const recorded = await readWaits(this.#session, subject.entry, rotatedAt)
    const waiting = { open, graceMs, oldSince, sessions, isExposed, envVars, recorded }
    const notes = await reasonsToWait(this.#session, waiting, this.#options)
    if (notes.join() !== recorded.join() && this.#options.preview === undefined)
      await saveWaits(this.#session, subject.entry, rotatedAt, notes)
    if (notes.length > 0) return { status: 'waiting', notes }
    return by === 'hand'
      ? this.#needsManualStep('revoke the old value in the service that issued it, then run', ' --retired')
      : undefined
  }

  /**
   * Rereads the entry, and the old and new credentials saved for this rotation. Fails if someone has changed the
   * entry's value or rotation rule since the last stage.
   */
  async #readState(open: OpenRotation, session: Session): Promise<{ subject: Subject; change: Change }> {
    const subject = await this.#readAgain(session)
    if (open.rule !== this.#ruleText()) throw changedMeanwhile(session, subject.entry, 'rule')
    const change = await this.#journal.values(open.values)
    if (holds(subject, change.next) || (open.written.length === 0 && holds(subject, change.old)))
      return { subject, change }
    throw changedMeanwhile(session, subject.entry, 'value')
  }

  #advanceTo(open: OpenRotation, stage: Stage): Promise<void> {
    return this.#journal.save({ open: { ...open, stage, since: Date.now() } })
  }

  #readAgain(session = this.#session): Promise<Subject> {
    return readSubject(session, `${this.#subject.entry.kind}:${this.#subject.entry.id}`)
  }

  #ruleText(): string {
    return ruleText(this.#subject.entry.project, this.#subject.rule)
  }

  #needsManualStep(what: string, flag: string): RotationHalt {
    return {
      status: 'needs-person',
      notes: [`${what} ${plenum(`rotate ${nameOf(this.#session, this.#subject.entry)}${flag}`)}`],
    }
  }
}
