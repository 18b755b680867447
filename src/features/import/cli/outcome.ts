/** Describes in words whether the imported objects arrive at their readers. Pure. */
import type { Paint } from '../../../core/plan/index.ts'
import type { ArrivalFinding, ArrivalOutcome } from '../../../core/verify/index.ts'
import { type AddressProblem, problemLines } from '../../../terminal/apply-output.ts'
import { untriedReaders } from '../outcome.ts'
import { plural } from '../../../base/text/plural.ts'

/** `1012 of 1012 objects arrive as the source has them, field by field`. */
export function proofSummary(proof: readonly ArrivalFinding[]): string {
  const equal = proof.filter(({ outcome }) => outcome.kind === 'equal').length
  const untried = untriedReaders(proof)
  if (untried.length > 0)
    return `${equal} of ${plural(proof.length, 'entry', 'entries')} in Vault ${equal === 1 ? 'matches' : 'match'} the source, field by field; your own login read in place of ${untried.join(', ')}`
  return `${equal} of ${plural(proof.length, 'object arrives', 'objects arrive')} as the source has ${proof.length === 1 ? 'it' : 'them'}, field by field`
}

const MAX_NAMED = 5

/**
 * Warns about connection types that Airflow's own backend changes when it reads them from Vault. Storing them in
 * another way would not help, but tasks get another type than from the source.
 */
export function translationWarning(proof: readonly ArrivalFinding[]): string | undefined {
  const ids = proof.flatMap(({ id, outcome }) =>
    outcome.kind === 'equal' && outcome.translatesType === true ? [id] : [],
  )
  if (ids.length === 0) return undefined
  const more = ids.length > MAX_NAMED ? [`${ids.length - MAX_NAMED} more`] : []
  const named = [...ids.slice(0, MAX_NAMED), ...more].join(', ')
  return `Airflow reads another type from Vault than the source has ("_" for "-", postgres for postgresql) for ${named}: a hook that has the source's type for its name is not found`
}

export function proofLines(proof: readonly ArrivalFinding[], paint: Paint): string[] {
  const problems = proof.flatMap(({ kind, id, outcome }): AddressProblem[] => {
    const words = OUTCOME_TEXTS[outcome.kind] as (outcome: ArrivalOutcome) => OutcomeText | undefined
    const said = words(outcome)
    return said === undefined ? [] : [{ address: `${kind}:${id}`, ...said }]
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
    text: `differs from the source: ${fields.join(', ')}`,
    hint: 'one of the two was changed since; import again to use the value of the source (--overwrite where Vault is newer)',
  }),
  unreadable: ({ reason }) => ({
    text: `Airflow could not read it: ${reason}`,
    hint: 'correct it in the source first',
  }),
  missing: ({ deleted }) => ({
    text: deleted ? 'its newest version in Vault is deleted' : 'is not in Vault',
    hint: 'import it again',
  }),
  denied: () => ({ text: 'its reader may not read it', hint: '`plenum plan` shows how policy and role should be' }),
  lost: ({ reason }) => ({ text: `Airflow would lose it: ${reason}`, hint: undefined }),
  failed: ({ text }) => ({ text, hint: undefined }),
}
