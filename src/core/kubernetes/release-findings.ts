/** What `plenum verify --kubectl` finds in the cluster, as plain data. No finding holds a value. */
import { groupBy } from '../../base/collections/groups.ts'

export interface ReleaseProblem {
  /** `unchecked` fails like an error: it could have been one. */
  readonly severity: 'error' | 'unchecked' | 'warning'
  readonly text: string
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
  /** `role` is the one that it should use. */
  readonly workloads: readonly { readonly name: string; readonly account: string; readonly role: string }[]
  readonly findings: readonly ReleaseFinding[]
  readonly ok: boolean
}

export const UPGRADE =
  'run `plenum adopt`, or merge the output of `plenum airflow config helm` into your values; then upgrade the release'

/** Without repetitions, the worst first, and those with the same hint together. */
export function inOrder(findings: readonly ReleaseFinding[]): ReleaseFinding[] {
  const distinct = new Map(findings.map((one) => [`${one.kind} ${one.name} ${one.text}`, one]))
  const grouped = [...groupBy(distinct.values(), ({ hint }) => hint).values()].flat()
  return ['error', 'unchecked', 'warning'].flatMap((wanted) => grouped.filter(({ severity }) => severity === wanted))
}
