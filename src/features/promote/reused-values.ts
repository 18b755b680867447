/** Offers to replace the hosts and secrets that a promotion would copy. */
import { CommandError } from '../../base/findings/failure.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { inStoredForm } from '../../core/entries/change-fields.ts'
import type { Changes, Value } from '../../core/entries/content.ts'
import { type Kind } from '../../core/entries/entry.ts'
import { checkValues } from '../../core/entries/value-checks.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { fieldsOf } from '../../hub/index.ts'
import type { PlannedEntry } from './plan-entry.ts'
import type { ReusedField } from './target-values.ts'

export interface OfferedField extends Omit<ReusedField, 'isOffered'> {
  readonly kind: Kind
  readonly id: string
  /** Whether the entry is held back without a value for this field. Otherwise the source's value is copied. */
  readonly isRequired: boolean
}

export interface TargetPrompts {
  /** Asks whether the user wants to enter values for these fields. */
  readonly offer: (fields: readonly OfferedField[]) => Promise<boolean>
  /** Asks for one value, and is called again if the value is invalid. An empty answer enters nothing. */
  readonly ask: (field: OfferedField) => Promise<Sensitive<string>>
}

/** Returns the answers for each entry that the user was asked about, by its path in the target. */
export async function askTargetValues(
  planned: readonly PlannedEntry[],
  { offer, ask, shares }: TargetPrompts & { readonly shares: boolean },
  observer: Observer,
): Promise<Map<string, Changes>> {
  const isRequired = ({ isSecret, isLoopback }: ReusedField): boolean => !shares && (isSecret || isLoopback)
  const offers = planned
    // No answer helps an entry that is held back for a value from a file.
    .filter(({ reused = [] }) => reused.every((one) => one.isOffered || !isRequired(one)))
    .toSorted((a, b) => (a.target.path < b.target.path ? -1 : 1))
    .flatMap(({ target, due, reused = [] }) =>
      reused.flatMap((one) => {
        const { isOffered, ...field } = one
        const offered = { kind: target.kind, id: target.id, isRequired: isRequired(one), ...field }
        return isOffered ? { target, due, offered } : []
      }),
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
