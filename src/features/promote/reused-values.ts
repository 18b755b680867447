/** Offers to replace the hosts and secrets that a promotion would copy, and warns about those that remain. */
import { CommandError } from '../../base/findings/failure.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { abridged } from '../../base/text/plural.ts'
import { inStoredForm } from '../../core/entries/change-fields.ts'
import type { Changes, Value } from '../../core/entries/content.ts'
import { type Kind } from '../../core/entries/entry.ts'
import { fieldTitle } from '../../core/entries/env-vars.ts'
import { checkValues } from '../../core/entries/value-checks.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { fieldsOf } from '../../hub/index.ts'
import type { PlannedEntry } from './plan-entry.ts'
import type { Side } from './side.ts'
import type { ReusedField } from './target-values.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface OfferedField extends Omit<ReusedField, 'isOffered'> {
  readonly kind: Kind
  readonly id: string
}

export interface TargetPrompts {
  /** Asks whether the user wants to enter values for these fields. */
  readonly offer: (fields: readonly OfferedField[]) => Promise<boolean>
  /** Asks for one value, and is called again if the value is invalid. An empty answer copies the source's value. */
  readonly ask: (field: OfferedField) => Promise<Sensitive<string>>
}

/** Returns the answers for each entry that the user was asked about, by its path in the target. */
export async function askTargetValues(
  planned: readonly PlannedEntry[],
  { offer, ask }: TargetPrompts,
  observer: Observer,
): Promise<Map<string, Changes>> {
  const offers = planned
    .toSorted((a, b) => (a.target.path < b.target.path ? -1 : 1))
    .flatMap(({ target, due, reused = [] }) =>
      reused.flatMap(({ isOffered, ...one }) =>
        isOffered ? { target, due, offered: { kind: target.kind, id: target.id, ...one } } : [],
      ),
    )
  const answers = new Map<string, Changes>()
  if (offers.length === 0 || !(await offer(offers.map(({ offered }) => offered)))) return answers
  for (const { target, due, offered } of offers) {
    let answer: Changes | undefined
    while (answer === undefined) answer = checkedAnswer({ target, due }, offered.field, await ask(offered), observer)
    answers.set(target.path, new Map([...(answers.get(target.path) ?? []), ...answer]))
  }
  return answers
}

/** Checks an answer as `plenum set` does. Reports an invalid value and returns undefined. */
function checkedAnswer(
  { target, due }: Pick<PlannedEntry, 'target' | 'due'>,
  field: string,
  value: Value,
  observer: Observer,
): Changes | undefined {
  if (value.reveal() === '') return new Map()
  const values = new Map([[field, value]])
  // Some checks depend on other fields, such as the connection's type.
  const planned = new Map(due.slice(-1).flatMap(({ data }) => [...fieldsOf(target, data)]))
  try {
    for (const note of checkValues(target, planned, new Map([...planned, ...values]))) warn(observer, note)
    return inStoredForm(target, values)
  } catch (error) {
    if (!(error instanceof CommandError)) throw error
    warn(observer, error.message, error.hint)
    return undefined
  }
}

export function warnOfReused(work: readonly PlannedEntry[], from: string, { environment, observer }: Side): void {
  const hint = `to give ${environment} its own value, promote in a terminal without --yes, or run ${plenum('set NAME [FIELD]', environment)} afterwards. If plenum.yaml sets the value, add an override`
  for (const [is, what] of [
    ['isLoopback', `a loopback host from ${from}`],
    ['isSecret', `the same secret as ${from}`],
  ] as const) {
    const names = work.flatMap(({ target, reused = [] }) =>
      reused.filter((one) => one[is]).map(({ field }) => fieldTitle(target, field)),
    )
    if (names.length > 0) warn(observer, `${environment} gets ${what}: ${abridged(names.sort(), 50)}`, hint)
  }
}
