/**
 * Records what a value owes to the variables that were substituted in it. The shell that starts Airflow may set them
 * differently from the one that runs Plenum. Pure.
 *
 * Invariant: a connection, variable or secret with an empty variable in it is not imported. Airflow asks Vault first,
 * so the incomplete copy would hide the value that is supplied at startup.
 */
import { classifyName, isSecretName } from '../../airflow/detect/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import type { Finding, FoundEntry } from './found.ts'

export interface Trace {
  /** See `Found.fromShell`. */
  readonly fromShell: readonly string[]
  /** Whether a variable was replaced by the empty string, such as `${X:-}` with X unset. */
  readonly hasEmpty: boolean
}

/** The trace of a variable's own value. */
export type TraceOf = (name: string) => Trace

export const NO_TRACE: Trace = { fromShell: [], hasEmpty: false }

export function mergeTraces(traces: readonly Trace[]): Trace {
  return {
    fromShell: [...new Set(traces.flatMap(({ fromShell }) => fromShell))],
    hasEmpty: traces.some(({ hasEmpty }) => hasEmpty),
  }
}

/** The trace of a name without a value, which passes on the variable of that name. */
export function passedThrough(trace: Trace, value: string): Trace {
  return { ...trace, hasEmpty: trace.hasEmpty || value === '' }
}

export function withTrace(found: FoundEntry, { fromShell }: Trace): FoundEntry {
  return fromShell.length === 0 ? found : { ...found, fromShell }
}

/**
 * The finding for a value that is incomplete. Ordinary configuration gets none: `${EXTRA_OPTIONS:-}` is meant to be
 * empty, and its program never asks Vault.
 */
export function emptyVariableFinding(
  name: string,
  value: Sensitive<string>,
  { fromShell, hasEmpty }: Trace,
  where: string,
  isSecret: boolean = isSecretName(name),
): Finding | undefined {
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
    text: 'it uses a variable that is unset or empty here; the value is not imported',
    hint: 'set the variable in the environment or in .env and import again, or write the value without the reference',
  }
}
