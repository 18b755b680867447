/** Decides whether the probe's answers show that Vault denies Airflow some entries. Pure. */
import { abridged } from '../../base/text/plural.ts'
import { type ProbedId, subjectOf } from '../../core/probe/answer.ts'
import type { AirflowReport } from '../../core/probe/ask.ts'
import { explainFailure } from '../../core/probe/causes.ts'
import type { WorkloadAnswer } from '../../core/probe/combine.ts'
import { NONEXISTENT_ENTRY } from '../../core/verify/checks.ts'
import { VERDICT } from '../../hub/formats/check-result.ts'
import { attachPolicyHint, type HubRole } from '../../hub/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** Why a denial is not confirmed, and what to do about it. */
export interface Doubt {
  readonly message: string
  readonly hint: string
}

/** Lookups that must not fail. Vault also answers 403 to an expired token, whose successor may read the entries. */
export const CONTROLS: readonly ProbedId[] = [
  { kind: 'connection', id: NONEXISTENT_ENTRY },
  { kind: 'variable', id: NONEXISTENT_ENTRY },
]

type Role = Pick<HubRole, 'name'>

export function doubtsAboutDenial(role: Role, ids: readonly ProbedId[], { checks, answers }: AirflowReport): Doubt[] {
  const unasked = checks
    .filter(({ code, state }) => code === VERDICT && (state === 'not-checked' || state === 'problem'))
    .map(({ message, hint }) => ({ message, hint: hint ?? `run ${plenum('verify')} to see why` }))
  const readers = answers.filter(({ backend }) => backend.isVault)
  if (unasked.length === 0 && readers.length === 0)
    return [
      { message: 'found no part of Airflow that reads from Vault', hint: 'check airflow_location in plenum.yaml' },
    ]
  return [...unasked, ...answers.flatMap((answer) => doubtOf(role, ids.map(subjectOf), answer) ?? [])]
}

function doubtOf(role: Role, subjects: readonly string[], answer: WorkloadAnswer): Doubt | undefined {
  const { workload, backend, results } = answer
  const hint = `${attachPolicyHint(role)}, and restart Airflow so that it gets new tokens`
  const read = subjects.filter((one) => results.get(one)?.source === 'vault')
  if (read.length > 0) return { message: `${workload} can STILL READ ${abridged(read, 6)}`, hint }
  const copied = subjects.find((one) => ['environment', 'database'].includes(results.get(one)?.source ?? ''))
  if (copied !== undefined)
    return {
      message: `${workload} STILL GETS ${copied}, from an old copy in its ${results.get(copied)?.source}`,
      hint: "delete the row in Airflow's UI, or remove the variable and restart Airflow. Or install Plenum's secrets backend, which fails the lookup instead",
    }
  if (subjects.some((one) => results.get(one)?.asksApiServer))
    return {
      message: `${workload} also gets values from the API server, which could not be asked`,
      hint: 'start the API server and include it in airflow_location',
    }
  if (!backend.isVault) return undefined
  const [failure] = CONTROLS.flatMap((one) => results.get(subjectOf(one))?.failure ?? [])
  if (failure !== undefined)
    return {
      message: `${workload} cannot look up other entries either: ${explainFailure(failure).message}`,
      hint: `make sure that Airflow can log in, and ${hint}`,
    }
  const open = subjects.filter((one) => results.get(one)?.failure?.cause !== 'denied')
  return open.length === 0 ? undefined : { message: `Vault did not deny ${workload} ${abridged(open, 6)}`, hint }
}
