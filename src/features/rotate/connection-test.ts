/** Runs `plenum test` for the credentials that a rotation's own method cannot vouch for. */
import { formOf } from '../../airflow/index.ts'
import { type Values, withChanges } from '../../core/entries/content.ts'
import type { Session } from '../../core/entries/find.ts'
import { typeOf } from '../../core/entries/secrecy.ts'
import type { Change } from '../../core/rotation/record.ts'
import { testCandidate } from '../test/index.ts'
import { ProviderError, RejectedError } from './model/rotator.ts'
import type { RotateOptions } from './outcome.ts'
import { changesOf, movesToKey, type Subject } from './subject.ts'

/**
 * Tests a value that is not in the entry yet, and returns notes on the result. A declared test must pass, and so must
 * a first Snowflake key, which Airflow's hook may fail to read. Other types that take a key must only not be rejected.
 * @throws {ProviderError}
 */
export async function testNewValue(
  session: Session,
  subject: Subject,
  { next }: Change,
  { tested = false }: RotateOptions,
): Promise<string[]> {
  const { entry, rule, content } = subject
  if (tested || entry.kind !== 'connection') return []
  const mustPass = entry.declared?.test !== undefined || movesToKey(subject)
  if (!mustPass && formOf(typeOf(entry, content.fields)).key === undefined)
    return ['the new value was not tested, because the connection declares no `test`']
  try {
    await requirePassingTest(session, subject, withChanges(content.fields, changesOf(rule, next)))
    return ['the new value passed the connection test']
  } catch (error) {
    if (mustPass || error instanceof RejectedError || !(error instanceof ProviderError)) throw error
    return [error.message]
  }
}

/** Checks the user's word that the old value is revoked, if the connection declares a test. @throws {ProviderError} */
export async function requireRevoked(
  session: Session,
  { entry, rule, content }: Subject,
  { old }: Change,
): Promise<string[]> {
  if (entry.declared?.test === undefined) return []
  const { status, step } = await testCandidate(session, entry, withChanges(content.fields, changesOf(rule, old)))
  if (status === 'ok') throw new ProviderError('THE OLD VALUE STILL WORKS: revoke it in the service that issued it')
  return step === 'login' ? [] : ['the connection test could not confirm that the old value is rejected']
}

/** @throws {ProviderError} */
export async function requirePassingTest(session: Session, { entry }: Subject, fields: Values): Promise<void> {
  const { status, step, message, hint } = await testCandidate(session, entry, fields)
  if (status === 'ok') return
  // `plenum test --show-error` would test the stored value instead.
  const reason = hint === null || hint.includes('--show-error') ? message : `${message} (${hint})`
  if (step === 'login') throw new RejectedError(`the connection test failed: ${reason}`)
  throw new ProviderError(
    `the connection test ${status === 'failed' ? 'failed' : 'could not confirm the value'}: ${reason}. If you have tested the value yourself, pass --tested`,
  )
}
