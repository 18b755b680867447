/**
 * Formats the result of verifying an import. Each imported entry is verified by reading it from Vault with the role
 * that will use it. Pure.
 */
import type { Paint } from '../../../core/plan/index.ts'
import type { ArrivalFinding, ArrivalOutcome } from '../../../core/verify/index.ts'
import { type AddressProblem, problemLines } from '../../../terminal/apply-output.ts'
import { untriedReaders } from '../outcome.ts'
import { plural } from '../../../base/text/plural.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/** Returns a summary such as `1012 of 1012 entries read back from Vault, identical to the source`. */
export function readBackSummary(proof: readonly ArrivalFinding[]): string {
  const equal = proof.filter(({ outcome }) => outcome.kind === 'equal').length
  const untried = untriedReaders(proof)
  if (untried.length > 0)
    return `${equal} of ${plural(proof.length, 'entry', 'entries')} in Vault ${equal === 1 ? 'matches' : 'match'} the source, field by field (read with your credentials, because Plenum could not log in as ${untried.join(', ')})`
  return `${equal} of ${plural(proof.length, 'entry', 'entries')} read back from Vault, identical to the source`
}

const MAX_NAMED = 5

/**
 * Warns if tasks will see a different connection type after the import. Airflow's Vault backend normalizes the type on
 * every read, for example from `postgresql` to `postgres`. Plenum cannot prevent this.
 */
export function translationWarning(proof: readonly ArrivalFinding[]): string | undefined {
  const ids = proof.flatMap(({ id, outcome }) =>
    outcome.kind === 'equal' && outcome.translatesType === true ? [id] : [],
  )
  if (ids.length === 0) return undefined
  const more = ids.length > MAX_NAMED ? [`${ids.length - MAX_NAMED} more`] : []
  const named = [...ids.slice(0, MAX_NAMED), ...more].join(', ')
  return `when reading from Vault, Airflow changes the connection type of ${named}: "-" becomes "_", and postgresql becomes postgres. A hook registered under the original type will not be found`
}

export function readBackLines(proof: readonly ArrivalFinding[], paint: Paint): string[] {
  const problems = proof.flatMap(({ kind, id, outcome }): AddressProblem[] => {
    const words = OUTCOME_TEXTS[outcome.kind] as (outcome: ArrivalOutcome) => OutcomeText | undefined
    const description = words(outcome)
    return description === undefined ? [] : [{ address: `${kind}:${id}`, ...description }]
  })
  return problemLines(problems, paint.bad('x'), paint)
}

type OutcomeText = Omit<AddressProblem, 'address'>

const OUTCOME_TEXTS: {
  readonly [Kind in ArrivalOutcome['kind']]: (
    outcome: Extract<ArrivalOutcome, { kind: Kind }>,
  ) => OutcomeText | undefined
} = {
  equal: () => undefined,
  different: ({ fields }) => ({
    message: `differs from the source: ${fields.join(', ')}`,
    hint: "the value changed in the source or in Vault after the import; to use the source's value, import again (add --overwrite if the value in Vault is newer)",
  }),
  unreadable: ({ reason }) => ({
    message: `Airflow could not read it: ${reason}`,
    hint: 'fix the entry in the source first',
  }),
  missing: ({ deleted }) => ({
    message: deleted ? 'its newest version in Vault is deleted' : 'not found in Vault',
    hint: 'import it again',
  }),
  denied: () => ({
    message: 'the role that needs this entry is not allowed to read it',
    hint: `run ${plenum('plan')} to see the expected policy and role`,
  }),
  lost: ({ reason }) => ({ message: `Airflow's lookup would fail: ${reason}`, hint: undefined }),
  failed: ({ text }) => ({ message: text, hint: undefined }),
}
