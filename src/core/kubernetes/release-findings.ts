/** The findings of `plenum verify --kubectl`, as plain data. Findings never contain secret values. */
import { groupBy } from '../../base/collections/groups.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface ReleaseProblem {
  /** `unchecked` fails verification just like `error`, because the skipped check might have found an error. */
  readonly severity: 'error' | 'unchecked' | 'warning'
  readonly message: string
  readonly hint: string | undefined
}

export interface ReleaseFinding extends ReleaseProblem {
  readonly kind: 'release' | 'workload' | 'account' | 'role'
  readonly name: string
}

export interface ReleaseReport {
  readonly context: string
  readonly namespace: string
  readonly name: string
  /** The checked workloads. `role` is the role that each should use. */
  readonly workloads: readonly { readonly name: string; readonly account: string; readonly role: string }[]
  readonly findings: readonly ReleaseFinding[]
  readonly ok: boolean
}

export const upgradeHint = (): string =>
  `run ${plenum('adopt')} or merge the output of ${plenum('airflow config helm')} into your values, then upgrade the release`

/** Replaces an error while the environment has `old_values: kept`. */
export const keptForRollback = (): Omit<ReleaseProblem, 'message'> => ({
  severity: 'warning',
  hint: `the old values were kept for a rollback: run ${plenum('adopt --remove-old')}, then upgrade the release`,
})

/** Removes duplicates, sorts the most severe findings first, and groups findings with the same hint. */
export function inOrder(findings: readonly ReleaseFinding[]): ReleaseFinding[] {
  const distinct = new Map(findings.map((one) => [`${one.kind} ${one.name} ${one.message}`, one]))
  const grouped = [...groupBy(distinct.values(), ({ hint }) => hint).values()].flat()
  return ['error', 'unchecked', 'warning'].flatMap((wanted) => grouped.filter(({ severity }) => severity === wanted))
}
