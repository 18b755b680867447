/**
 * Tracks which environment variables were substituted into a value. They may be set differently in the shell that
 * starts Airflow and the shell that runs Plenum. No side effects.
 *
 * Invariant: an entry is not imported if one of those variables was empty, because the entry's value may be incomplete.
 * Airflow checks Vault first, so an incomplete value in Vault would override the complete value in Airflow's
 * environment.
 */
import { classifyName, isSecretName } from '../../airflow/detect/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import type { Finding, FoundEntry } from './found.ts'

export interface Trace {
  /**
   * The substituted variables that came from the shell or from a default, rather than from a file. See `fromShell` in
   * `found.ts`.
   */
  readonly fromShell: readonly string[]
  /** Whether a variable was replaced with an empty string, as in `${X:-}` when X is unset. */
  readonly hasEmpty: boolean
}

/** Looks up which variables were substituted into the value of the variable `name`. */
export type TraceOf = (name: string) => Trace

export const NO_TRACE: Trace = { fromShell: [], hasEmpty: false }

/** The most variables that a value may depend on. Without a limit, a chain of references needs quadratic memory. */
const MAX_VARIABLES = 100

/** Keeps one name more than the limit, so that `emptyVariableFinding` can reject the value. */
export function mergeTraces(traces: readonly Trace[]): Trace {
  return {
    fromShell: [...new Set([...new Set(traces)].flatMap(({ fromShell }) => fromShell))].slice(0, MAX_VARIABLES + 1),
    hasEmpty: traces.some(({ hasEmpty }) => hasEmpty),
  }
}

/** Returns the trace for a bare `NAME` (without `=value`), which takes its value from the surrounding environment. */
export function passedThrough(trace: Trace, value: string): Trace {
  return { ...trace, hasEmpty: trace.hasEmpty || value === '' }
}

export function withTrace(found: FoundEntry, { fromShell }: Trace): FoundEntry {
  return fromShell.length === 0 ? found : { ...found, fromShell }
}

/**
 * Returns a finding if a value is incomplete because it refers to an empty variable. Non-secret configuration is
 * exempt: a value such as `${EXTRA_OPTIONS:-}` is meant to be empty, and is never read from Vault.
 */
export function emptyVariableFinding(
  name: string,
  value: Sensitive<string>,
  { fromShell, hasEmpty }: Trace,
  where: string,
  isSecret: boolean = isSecretName(name),
): Finding | undefined {
  if (fromShell.length > MAX_VARIABLES) {
    const text = `the value is not imported, because it depends on more than ${MAX_VARIABLES} variables that no file sets`
    return {
      severity: 'error',
      code: 'import-too-large',
      where,
      id: name,
      text,
      hint: 'write the value without references',
    }
  }
  const isEmpty = value.reveal() === ''
  if (!hasEmpty && !(isEmpty && fromShell.length > 0)) return undefined
  if (name.startsWith('AIRFLOW__')) return undefined
  const isObject = /^AIRFLOW_(?:CONN|VAR)_/.test(name)
  if (!isObject && !isSecret && classifyName(name, value).kind !== 'secret') return undefined
  return {
    severity: isEmpty ? 'warning' : 'error',
    code: 'import-compose-variable',
    where,
    id: name,
    text: 'the value is not imported, because it refers to a variable that is unset or empty',
    hint: 'set the variable in the environment or in .env and import again, or write the value without the reference',
  }
}
