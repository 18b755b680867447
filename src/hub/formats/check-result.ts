/** The result of a health check. `status`, `verify`, `why`, `monitor` and the web UI are views of these results. */

/** A `warning` is a check that passed, with advice. */
export type CheckState = 'ok' | 'warning' | 'problem' | 'not-checked'

export interface CheckResult {
  /** Names the check, such as `airflow-lookup` or `role-files`. */
  readonly code: string
  readonly state: CheckState
  /** The entry (`connection:orders`), role, file or address. Null for the whole hub. */
  readonly subject: string | null
  /** Where the result was observed, such as `this machine` or `container scheduler`. Null if nothing was observed. */
  readonly evidence: string | null
  /** The workloads that a result of the probe is about, including one that could not be asked. */
  readonly workloads?: readonly string[] | undefined
  /**
   * `no-entry`: the probe failed because Vault has no usable entry, which is no fault of the workloads.
   * `no-policy`: an external login reads an entry that Airflow's policy denies.
   */
  readonly cause?: 'no-entry' | 'no-policy' | undefined
  readonly message: string
  readonly hint: string | null
  /** Set if the command never runs this check. The hint names a command that does. */
  readonly omitted?: true
  /** When a stored result was observed, in ISO 8601. */
  readonly checkedAt?: string
}

export const THIS_MACHINE = 'this machine'

type VerdictCode = 'airflow-lookup'

/** The code of the result that says whether Airflow gets its entries from Vault. */
export const VERDICT: VerdictCode = 'airflow-lookup'
export const NOT_ASKED = 'not checked in Airflow'

/** With `strict`, a check that could not run is a failure too. */
export function passes(results: readonly Pick<CheckResult, 'state' | 'omitted'>[], strict = false): boolean {
  return results.every(({ state, omitted }) => state !== 'problem' && !(strict && state === 'not-checked' && !omitted))
}

/** Checks that a pipeline's login cannot always run, and that Airflow's own answer does not depend on. */
const BESIDE_LOOKUPS = new Set(['unfinished', 'revocations', 'revoked-values', 'role-secret-id', 'verify-role'])

/** Like `passes`, for the commands that gate a pipeline: `strict` requires only that the lookups were checked. */
export function lookupsPass(results: readonly CheckResult[], strict = false): boolean {
  return results.every((one) => passes([one], strict && !BESIDE_LOOKUPS.has(one.code)))
}
