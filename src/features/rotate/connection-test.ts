/** Runs `plenum test` for the credentials that a rotation's own method cannot vouch for. */
import { type Values, withChanges } from '../../core/entries/content.ts'
import type { Session } from '../../core/entries/find.ts'
import type { Change } from '../../core/rotation/record.ts'
import { testCandidate } from '../test/index.ts'
import { ProviderError, RejectedError } from './model/rotator.ts'
import type { RotateOptions } from './outcome.ts'
import { changesOf, movesToKey, type Subject } from './subject.ts'

/**
 * Tests a value that is not in the entry yet, and returns notes on the result. A first Snowflake key is always tested,
 * because Airflow's hook may fail to read a key that Snowflake accepts.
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
  if (entry.declared?.test === undefined && !movesToKey(subject))
    return ['the new value was not tested, because the connection declares no `test`']
  await requirePassingTest(session, subject, withChanges(content.fields, changesOf(rule, next)))
  return ['the new value passed the connection test']
}

/** @throws {ProviderError} */
export async function requirePassingTest(session: Session, { entry }: Subject, fields: Values): Promise<void> {
  const { status, step, message, hint } = await testCandidate(session, entry, fields)
  if (status === 'ok') return
  const reason = hint === null ? message : `${message} (${hint})`
  if (step === 'login') throw new RejectedError(`the connection test failed: ${reason}`)
  throw new ProviderError(
    `the connection test ${status === 'failed' ? 'failed' : 'could not confirm the value'}: ${reason}. If you have tested the value yourself, pass --tested`,
  )
}
