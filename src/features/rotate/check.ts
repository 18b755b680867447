/**
 * Tests whether each database or service accepts the current value in Vault, and records the results. Changes nothing
 * in the databases or services.
 */
import { describeFailure } from '../../base/findings/failure.ts'
import { type Entry, titleOf } from '../../core/entries/entry.ts'
import { type EntryOptions, findEntry, inChangeSession, nameOf, type Session } from '../../core/entries/find.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { PreviewOptions } from '../../core/runtime/preview.ts'
import { type DeclaredEntry, problemsOfFields, readLoginMark, type RotationRule } from '../../hub/index.ts'
import { Journal } from '../../core/rotation/journal.ts'
import { rotationOf } from '../../core/rotation/list.ts'
import { loginStateOf, mayLockAccount, recordLogin } from '../../core/rotation/login.ts'
import { BlockedError, type Expiry, ProviderError, RejectedError } from './model/rotator.ts'
import type { LoginCheck } from './outcome.ts'
import { publishRotations } from './publish.ts'
import { isTestedByHand, readSubject, ruleOf, type Subject, testAtProvider } from './subject.ts'
import { requirePassingTest } from './connection-test.ts'
import { markRestored } from './restored.ts'
import { expiringFix, staleFix, untestedFix } from '../../core/rotation/hints.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface CheckOptions extends EntryOptions, PreviewOptions {
  /** The entries to check, each as an id or as `kind:id`. Defaults to every entry with a rotation rule. */
  readonly names?: readonly string[] | undefined
  /** For entries with `by: hand`: the user confirms that they tested the value and that it works. */
  readonly tested?: boolean | undefined
}

/** @throws {CommandError | VaultError} */
export function checkRotations(hub: OpenHub, options: CheckOptions): Promise<LoginCheck[]> {
  return inChangeSession(hub, options, (session) => checkRotatedEntries(session, options))
}

interface CheckRunOptions extends Pick<CheckOptions, 'names' | 'tested'> {
  /** Set for the hourly scheduled run, which avoids login attempts that are known to fail. */
  readonly isRoutine?: boolean
}

/**
 * Tests the selected entries. An entry that cannot be tested does not stop the others.
 * @throws {CommandError} if a named entry has no rotation rule
 */
export async function checkRotatedEntries(
  session: Session & PreviewOptions,
  how: CheckRunOptions = {},
): Promise<LoginCheck[]> {
  const checks: LoginCheck[] = []
  const entries = await selectRotatedEntries(session, how.names)
  for (const { declared, rule } of entries) {
    const { kind, id, project } = declared
    const result = await checkOne(session, declared, rule, how).catch((error: unknown) => {
      session.signal.throwIfAborted()
      return notTested(error)
    })
    checks.push({ kind, id, project, by: rule.by, ...result })
  }
  // Skip updating the web UI's index during a scheduled run. A scheduled run updates the index once, at the end.
  if (how.isRoutine !== true)
    await publishRotations(
      session,
      entries.map(({ declared }) => declared),
    )
  return checks
}

/**
 * Marks entries as untested, without contacting their database or service. `plenum monitor` reports these entries until
 * they pass a test.
 */
export async function markUntested(session: Session, names?: readonly string[]): Promise<void> {
  const entries = (await selectRotatedEntries(session, names)).map(({ declared }) => declared)
  await markRestored(session, entries)
  await publishRotations(session, entries)
}

/** Whether the result requires action from the user. */
export function needsAction({ status, cause }: LoginCheck): boolean {
  return status !== 'works' && cause !== 'no-provider' && cause !== 'by-hand'
}

type Result = Pick<LoginCheck, 'status' | 'cause' | 'reason' | 'hint'>

const WORKS: Result = { status: 'works', cause: null, reason: null, hint: null }

async function checkOne(
  session: Session & PreviewOptions,
  declared: DeclaredEntry,
  { by }: RotationRule,
  { tested = false, isRoutine = false }: CheckRunOptions,
): Promise<Result> {
  if (by === 'generate')
    return {
      status: 'untested',
      cause: 'no-provider',
      reason: 'a `by: generate` rule has no database or service to test against',
      hint: null,
    }
  const subject = await readSubject(session, `${declared.kind}:${declared.id}`)
  const { entry } = subject
  const name = nameOf(session, entry)
  const isManual = isTestedByHand(subject)
  // A scheduled run has neither the consent nor the access to run a declared test.
  if (isManual && !tested && (isRoutine || declared.test === undefined)) return byHand(entry, name)
  const before = loginStateOf(entry, subject.rule, null)
  if (isRoutine && mayLockAccount({ by, login: before }))
    return { status: 'stale', cause: null, reason: NOT_REPEATED, hint: staleFix(name, subject.rule) }
  if (session.preview !== undefined) {
    session.preview(
      isManual && tested
        ? `record that ${titleOf(entry)} works`
        : `test ${titleOf(entry)} against its database or service and record the result`,
    )
    return { status: 'untested', cause: null, reason: null, hint: null }
  }
  let result: Result
  try {
    // Snowflake may accept a key that Airflow's hook cannot use.
    const isDoubtful =
      by === 'snowflake' &&
      problemsOfFields(declared, subject.content.fields, undefined, session.hub.airflow).length > 0
    if ((isManual || isDoubtful) && !tested && !isRoutine)
      await requirePassingTest(session, subject, subject.content.fields)
    const expiry = await testAtProvider(session, subject, !isRoutine || before === 'stale' || before === 'untested')
    result = expiry === undefined ? WORKS : await checkExpiry(session, subject, expiry)
  } catch (error) {
    if (!(error instanceof RejectedError)) throw error
    const hint =
      error instanceof BlockedError
        ? `${error.fix}, then run ${plenum(`rotate --check ${name}`)}`
        : staleFix(name, subject.rule)
    result = { status: 'stale', cause: null, reason: error.message, hint }
  }
  try {
    await recordLogin(session, entry, result.status)
  } catch (error) {
    const [problem] = describeFailure(error).problems
    // A `by: hand` entry is tested by the user, and this command only records the result. So for such an entry, failing
    // to record the result is an error rather than a warning.
    if ((isManual && tested) || !problem?.code.endsWith('-denied')) throw error
    warn(session.observer, `the result for ${name} was not recorded: ${problem.message}`)
  }
  return result
}

const NOT_REPEATED = 'it failed its last test, and --due does not retest it because failed logins can lock the account'
/** How far in advance to report an expiring password when no rotation is scheduled. */
const NOTICE_MS = 14 * 86_400_000

async function checkExpiry(session: Session, { entry, rule }: Subject, { at, setting }: Expiry): Promise<Result> {
  const record = await Journal.peek(session, entry)
  const { dueAt = null, isDue = false } = record === undefined ? {} : rotationOf(entry, rule, record)
  const isPlanned = dueAt !== null && !isDue
  if (at > (isPlanned ? Date.parse(dueAt) : Date.now() + Math.min(NOTICE_MS, rule.everyMs ?? Infinity))) return WORKS
  return {
    status: 'expiring',
    cause: null,
    reason: `its password expires on ${new Date(at).toISOString().slice(0, 10)} (${setting})${isPlanned ? ', before the next rotation' : ''}`,
    hint: expiringFix(nameOf(session, entry)),
  }
}

function byHand({ stored, declared }: Entry, name: string): Result {
  const why = declared?.rotate?.by === 'snowflake' ? 'it still logs in with a password' : 'it is rotated manually'
  const mark = readLoginMark(stored?.customMetadata ?? {})
  return mark === undefined || (mark.state === 'works' && mark.version === stored?.currentVersion)
    ? { status: 'untested', cause: 'by-hand', reason: why, hint: null }
    : {
        status: 'untested',
        cause: 'unconfirmed',
        reason: `${why}, and was changed or restored after its last rotation or test`,
        hint: untestedFix(name, { by: 'hand' }),
      }
}

function notTested(error: unknown): Result {
  if (error instanceof ProviderError)
    return { status: 'untested', cause: 'unreachable', reason: error.message, hint: null }
  const [problem] = describeFailure(error).problems
  if (problem === undefined || problem.code === 'internal') throw error
  const cause = problem.code.endsWith('-denied') ? 'denied' : 'unreadable'
  return { status: 'untested', cause, reason: problem.message, hint: problem.hint ?? null }
}

async function selectRotatedEntries(
  session: Session,
  names: readonly string[] | undefined,
): Promise<{ declared: DeclaredEntry; rule: RotationRule }[]> {
  const named = names && (await Promise.all(names.map((name) => findEntry(session, name))))
  for (const entry of named ?? []) await ruleOf(session, entry)
  return session.hub.entries.flatMap((declared) =>
    declared.rotate !== undefined && (named?.some((one) => one.declared === declared) ?? true)
      ? { declared, rule: declared.rotate }
      : [],
  )
}
