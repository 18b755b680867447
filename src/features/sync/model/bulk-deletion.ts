/**
 * Decides whether a mass of deletions is meant. Pure.
 *
 * A database that was reset, restored from an older backup, or is another one looks as if somebody had deleted
 * everything. It differs from people who delete rows by how much is gone at once, and how little stays as it was.
 *
 * Invariant: a pass deletes a mass of objects only when the user has confirmed exactly this set of deletions. Until
 * then it writes nothing at all, because what the same database says about other objects may be just as wrong.
 */
import { createHash } from 'node:crypto'
import type { Step } from './follow.ts'

/**
 * This many objects may be deleted at once without a question, if enough others stay: people delete as many by hand.
 */
export const FEW = 5

/**
 * Whether so many deletions need a confirmation: more than a few, or several that are more than three quarters of all.
 * `inStep`: how many rows are as Vault has them, which shows that this is still the same database.
 */
export function isMass(gone: number, inStep: number): boolean {
  return gone > FEW || (gone > 1 && gone > 3 * inStep)
}

/** The user's answer about one set of deletions. It applies to no other set. */
export interface GoneAnswer {
  readonly set: string
  readonly meant: 'delete' | 'keep'
}

export type Judgement =
  | { readonly kind: 'go'; readonly steps: readonly Step[] }
  /** `gone`: the deletions that were stopped. `followed`: the number of objects that sync follows, including these. */
  | { readonly kind: 'stop'; readonly gone: readonly Step[]; readonly followed: number; readonly set: string }

/** Decides whether the steps of a pass may be taken. `untouched`: how many rows in step this pass does not look at. */
export function judge(steps: readonly Step[], untouched: number, answer: GoneAnswer | undefined): Judgement {
  const gone = steps.filter(({ decision }) => decision.kind === 'delete')
  const inStep = untouched + steps.filter(isInSync).length
  if (!gone.some(isHeld) && !isMass(gone.length, inStep)) return { kind: 'go', steps }
  const set = setOf(gone)
  if (answer?.set === set) return { kind: 'go', steps: answer.meant === 'delete' ? steps : steps.map(kept) }
  const changed = steps.filter(({ decision }) => decision.kind === 'write').length
  return { kind: 'stop', gone, followed: gone.length + inStep + changed, set }
}

function isInSync({ subject, decision: { kind } }: Step): boolean {
  return subject.row.kind === 'present' && (kind === 'nothing' || kind === 'record' || kind === 'describe')
}

/** Whether an earlier stop already held the object. It stays held when other rows come back, as that is no answer. */
export function isHeld({ subject: { object } }: Step): boolean {
  return object.kind === 'present' && object.record.held === object.version
}

function kept({ subject, decision }: Step): Step {
  return { subject, decision: decision.kind === 'delete' ? { kind: 'keep', version: decision.version } : decision }
}

/**
 * The name of a set of deletions. It does not depend on their order, and changes when one of the objects has a new
 * version.
 */
function setOf(gone: readonly Step[]): string {
  const texts = gone.map(({ subject: { address, object } }) =>
    JSON.stringify([address, object.kind === 'present' ? object.version : 0]),
  )
  return createHash('sha256').update(texts.sort().join('\n')).digest('hex').slice(0, 8)
}

/** A mass of rows is gone, and the user has not said what is meant. */
export class RowsGoneError extends Error {
  override readonly name = 'RowsGoneError'
  readonly code = 'sync-rows-gone'
  readonly hint: string
  /** The name of the set of deletions, which an answer has to give. */
  readonly set: string

  constructor(
    database: string,
    { gone, followed, set }: Extract<Judgement, { kind: 'stop' }>,
    answer: GoneAnswer | undefined,
  ) {
    super(`${database}: the rows of ${gone.length} of ${followed} objects are gone; nothing was written to Vault`)
    this.set = set
    this.hint = [
      ...(answer === undefined ? [] : [`${answer.set} is not the set of rows that are gone now`]),
      'was the database reset or restored, or is it another one? once the rows are back, sync goes on by itself',
      `else the same call with \`--once --keep-gone ${set}\` keeps these ${gone.length} in Vault and follows the rest,`,
      `and with \`--once --delete-gone ${set}\` it deletes them there too`,
    ].join('\n')
  }
}
