/**
 * Takes one rotation as far as it can go now: make > set > test > write > wait > retire.
 *
 * Invariant: Vault has the new value before the provider sees it, and the old one is retired only while the entry holds
 * the new one.
 */
import { randomBytes } from 'node:crypto'
import { generateValue } from '../../core/apply/index.ts'
import { DEFAULT_RECIPE } from '../../hub/index.ts'
import { type Sensitive, visible } from '../../base/sensitive/index.ts'
import { badValue } from '../../core/entries/change-fields.ts'
import { isSame } from '../../core/entries/content.ts'
import { titleOf, versionOf } from '../../core/entries/entry.ts'
import { nameOf, type Session } from '../../core/entries/find.ts'
import { checkValues } from '../../core/entries/value-checks.ts'
import { warn, withStep } from '../../core/runtime/observer.ts'
import { isAtWork, type Journal } from './journal.ts'
import { recordLogin } from './login.ts'
import type { Rotated, RotateOptions } from './outcome.ts'
import { reasonsToWait } from './still-used.ts'
import { changedMeanwhile, holds, readSubject, rotatorOf, type Subject, writeNew } from './subject.ts'
import { type OpenRotation, ruleText, type Stage, STAGES } from './model/record.ts'
import { fittingValue, widened } from './model/password-policy.ts'
import {
  type Change,
  type PasswordPolicy,
  type Preflight,
  ProviderError,
  RejectedError,
  type Rotator,
  UnchangedError,
} from './model/rotator.ts'
import { requireOwnUser } from './shared-user.ts'

export type Halt = Pick<Rotated, 'status' | 'notes'>

/** The database user stays the same, so its old password ended when the new one was set. */
const isInPlace = ({ old, next }: Change): boolean => old.login !== '' && old.login === next.login

export class Stages {
  readonly #session: Session
  readonly #subject: Subject
  readonly #journal: Journal
  readonly #options: RotateOptions
  /** What this run's checks found, short of a refusal. */
  readonly #caveats = new Set<string>()

  constructor(session: Session, subject: Subject, journal: Journal, options: RotateOptions) {
    this.#session = session
    this.#subject = subject
    this.#journal = journal
    this.#options = options
  }

  async begin(): Promise<Halt> {
    const subject = await this.#readAgain()
    const { current: old } = subject
    const rotator = await rotatorOf(this.#session, subject)
    const shared = await requireOwnUser(this.#session, subject, this.#options.revokedProject)
    const { login, notes = [], policy } = await this.#check(subject, rotator)
    const value = await this.#make(policy)
    if (value === undefined) return this.#askPerson('make a new value at its provider, and enter it with', '')
    if (value.reveal() === '' || isSame(value, old.value))
      throw badValue('this is no new value', 'make another one at its provider')
    const next = { login, value }
    await this.#journal.holding(async () => {
      const values = await this.#journal.keepValues({ old, next })
      await this.#journal.save({
        open: { stage: 'set', since: Date.now(), rule: this.#ruleText(), values, written: [] },
      })
      await this.#work()
    })
    for (const note of [...notes, ...shared]) this.#caveats.add(note)
    return this.goOn()
  }

  /** Chooses the user who gets the new value. A leaked password is replaced even if the idle user cannot take over. */
  async #check(subject: Subject, rotator: Rotator): Promise<Partial<Preflight> & { login: string }> {
    const { current: old, rule } = subject
    const isEmergency = this.#options.begin === 'anew'
    const neededUntil = Date.now() + (isEmergency ? 0 : (rule.everyMs ?? 0))
    const check = async (login: string) => ({ login, ...(await rotator.check?.({ old, login, neededUntil })) })
    const idle = rule.users.find((user) => user !== old.login)
    try {
      return await check(idle ?? old.login)
    } catch (error) {
      // With an admin, the login that was rejected is the admin's.
      if (rule.admin === undefined) return this.#failStale(this.#session, subject, error)
      const isRefusal = error instanceof ProviderError && !(error instanceof RejectedError)
      if (!isEmergency || idle === undefined || !isRefusal) throw error
      const checked = await check(old.login)
      const note = `${visible(old.login)} got the new password itself, because ${visible(idle)} cannot take over: ${error.message}`
      return { ...checked, notes: [...(checked.notes ?? []), note] }
    }
  }

  /** Waiting changes nothing, so it keeps nobody else out. */
  async goOn(): Promise<Halt> {
    const journal = this.#journal
    for (let { open } = journal.record; open !== null; { open } = journal.record) {
      const halt = open.stage === 'wait' ? await this.#wait(open) : undefined
      if (halt !== undefined) {
        // Clears the name of a process that died just as the waiting began.
        const { holder } = journal.record
        if (holder !== null && !isAtWork(holder)) await journal.holding(async () => undefined)
        return { ...halt, notes: [...halt.notes, ...this.#caveats] }
      }
      await journal.holding(async () => {
        if (open?.stage === 'wait') await this.#reach(open, 'retire')
        await this.#work()
      })
    }
    return { status: 'rotated', notes: [...this.#caveats] }
  }

  /** Goes on to the end, or to the stage `wait`. Ctrl-C does not stop it, because one user's tasks fail until `write`. */
  async #work(): Promise<void> {
    await withStep(this.#session.observer, 'rotate', async (onProgress) => {
      for (
        let { open } = this.#journal.record;
        open !== null && open.stage !== 'wait';
        { open } = this.#journal.record
      ) {
        onProgress(STAGES.indexOf(open.stage), STAGES.length)
        await this.#take(open, { ...this.#session, signal: new AbortController().signal })
      }
    })
  }

  async #take(open: OpenRotation, session: Session): Promise<void> {
    const { subject, change } = await this.#look(open, session)
    const rotator = await rotatorOf(session, subject)
    if (open.stage === 'set') {
      // The record stays behind if the entry is renamed before the rotation is finished, and this mark does not.
      if (rotator.set !== undefined) await recordLogin(session, subject.entry, 'untested')
      await this.#set(session, subject, rotator, change)
      return this.#reach(open, 'test')
    }
    if (open.stage === 'write') {
      const written = await writeNew(session, subject, change)
      await recordLogin(session, subject.entry, 'works', written[0]?.version)
      const hasOld = (rotator.retire !== undefined && !isInPlace(change)) || subject.rule.by === 'hand'
      return this.#reach({ ...open, written }, hasOld ? 'wait' : 'retire')
    }
    // Days may lie between the first test and the end of the old value.
    await rotator
      .test?.(change.next)
      .catch((error: unknown) =>
        open.stage === 'retire' ? this.#failStale(session, subject, error) : Promise.reject(error),
      )
    if (open.stage === 'test') return this.#reach(open, 'write')
    await recordLogin(session, subject.entry, 'works')
    await rotator.retire?.(change)
    for (const note of (await rotator.confirmRetired?.(change)) ?? []) this.#caveats.add(note)
    return this.#journal.save({ open: null, rotatedAt: open.written[0]?.at ?? Date.now() })
  }

  /** A refused value is dropped, because the provider may refuse it again on every later run. */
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

  /** Rethrows the error of a login with what the entry holds, and records a rejection. */
  async #failStale(session: Session, { entry }: Subject, error: unknown): Promise<never> {
    if (error instanceof RejectedError) await recordLogin(session, entry, 'stale')
    throw error
  }

  async #wait(open: OpenRotation): Promise<Halt | undefined> {
    const { subject, change } = await this.#look(open, this.#session)
    const { by, graceMs } = subject.rule
    const confirmed = versionOf(subject.entry)
    if (confirmed !== (open.confirmed ?? open.written[0]?.version))
      await this.#journal.holding(() => this.#journal.save({ open: { ...open, confirmed } }))
    if (by === 'hand' && this.#options.retired === true) return undefined
    const sessions = async () => (await rotatorOf(this.#session, subject)).sessions?.(change.old) ?? 0
    const oldSince = this.#journal.record.rotatedAt ?? 0
    const notes = await reasonsToWait(this.#session, { open, graceMs, oldSince, sessions }, this.#options)
    if (notes.length > 0) return { status: 'waiting', notes }
    return by === 'hand' ? this.#askPerson('end the old value at its provider, and then run', ' --retired') : undefined
  }

  /** Refuses to go on over what somebody has changed since the last stage. */
  async #look(open: OpenRotation, session: Session): Promise<{ subject: Subject; change: Change }> {
    const subject = await this.#readAgain(session)
    if (open.rule !== this.#ruleText()) throw changedMeanwhile(session, subject.entry, 'rule')
    const change = await this.#journal.values(open.values)
    if (holds(subject, change.next) || (open.written.length === 0 && holds(subject, change.old)))
      return { subject, change }
    throw changedMeanwhile(session, subject.entry, 'value')
  }

  async #make(policy: PasswordPolicy | undefined): Promise<Sensitive<string> | undefined> {
    const { entry, rule, content } = this.#subject
    if (rule.by === 'hand') {
      const value = await this.#options.value?.(`new ${visible(rule.field)} of ${titleOf(entry)}`)
      const after = value === undefined ? content.fields : new Map([...content.fields, [rule.field, value]])
      for (const text of checkValues(entry, content.fields, after)) warn(this.#session.observer, text)
      return value
    }
    const declared = entry.declared?.fields.get(rule.field)
    const recipe = declared?.kind === 'generate' ? declared : DEFAULT_RECIPE
    if (policy === undefined) return generateValue(recipe, randomBytes)
    const isDefault = recipe.alphabet === DEFAULT_RECIPE.alphabet && recipe.length >= DEFAULT_RECIPE.length
    return fittingValue(policy, () => generateValue(isDefault ? widened(recipe, policy) : recipe, randomBytes))
  }

  #reach(open: OpenRotation, stage: Stage): Promise<void> {
    return this.#journal.save({ open: { ...open, stage, since: Date.now() } })
  }

  #readAgain(session = this.#session): Promise<Subject> {
    return readSubject(session, `${this.#subject.entry.kind}:${this.#subject.entry.id}`)
  }

  #ruleText(): string {
    return ruleText(this.#subject.entry.project, this.#subject.rule)
  }

  #askPerson(what: string, flag: string): Halt {
    return {
      status: 'needs-person',
      notes: [`${what} \`plenum rotate ${nameOf(this.#session, this.#subject.entry)}${flag}\``],
    }
  }
}
