/** What one check returns. Pure. */
import { describeFailure } from '../../base/findings/failure.ts'
import { abridged } from '../../base/text/plural.ts'
import { type CheckResult, THIS_MACHINE } from '../../hub/formats/check-result.ts'
import type { SectionName, StatusFinding } from '../../hub/formats/status-format.ts'
import type { Address } from '../plan/index.ts'
import type { Checked } from './metrics.ts'
import { storedEnvName } from '../../hub/env-var-entry.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** By default, `code` is the check's name, and the evidence is from this machine. */
export interface Finding extends StatusFinding, Partial<Omit<CheckResult, keyof StatusFinding>> {
  /** Routes the monitor's alert. */
  readonly project?: string | undefined
  /** Where `status` shows the finding, if not in the section of its check. */
  readonly section?: SectionName | undefined
  /** Marks a note that is normal in a healthy hub. Only `status --verbose` shows it. */
  readonly isRoutine?: boolean | undefined
  /** What the finding adds to the list of what `status` has not checked. Default: a `not-checked` finding's message. */
  readonly gap?: string | undefined
  /** What was not checked because the login lacks the `operator` role. */
  readonly deniedPart?: string | undefined
}

export interface Outcome extends Checked {
  /** Describes what passed. */
  readonly summary?: string | undefined
  readonly findings: readonly Finding[]
  /** Airflow's hosts that have reported, each with the time of its last report in ISO 8601. */
  readonly hosts?: readonly { readonly host: string; readonly reportedAt: string }[]
  /** Set if the check ended with an error, for which the monitor alerts. A check that may be denied handles that. */
  readonly failure?: { readonly error: unknown }
}

type FindingFactory = (message: string, hint?: string, more?: Partial<Finding>) => Finding

const withState =
  (state: Finding['state']): FindingFactory =>
  (message, hint, more) => ({ state, message, hint: hint ?? null, ...more })

export const problem: FindingFactory = withState('problem')
export const note: FindingFactory = withState('note')
export const routine: FindingFactory = (message, hint, more) => note(message, hint, { ...more, isRoutine: true })
export const notChecked: FindingFactory = withState('not-checked')

const DENIED = 'requires the `operator` role'

/** Without `part`, the finding is about the whole section. */
export function denied(part?: string): Finding {
  const message = part === undefined ? DENIED : `${part} (${DENIED})`
  return notChecked(message, undefined, { gap: `what ${DENIED}`, deniedPart: part })
}

export function problemsOf(error: unknown): Finding[] {
  return describeFailure(error).problems.map(({ code, message, hint }) => problem(message, hint, { code }))
}

/** Returns one problem for all of the addresses, or none if there are no addresses. */
export function listed(
  addresses: readonly (Address | `${'env' | 'host'}:${string}`)[],
  what: string,
  hint: string,
): Finding[] {
  const nameOf = (address: string): string => {
    const [, kind = '', id = address] = /^(connection|variable|secret|env):(.*)/s.exec(address) ?? []
    return storedEnvName({ kind, id }) ?? id
  }
  const names = [...new Set(addresses.map(nameOf))]
  return names.length === 0 ? [] : [problem(`${names.length} ${what}: ${abridged(names, 3)}`, hint)]
}

export function findingsOf(results: readonly CheckResult[]): Finding[] {
  return results.flatMap(({ state, ...rest }) =>
    state === 'ok' ? [] : { ...rest, state: state === 'warning' ? 'note' : state },
  )
}

/** A note with advice becomes a warning. */
export function resultOf(code: string, finding: Finding): CheckResult {
  const {
    state,
    project: _project,
    section: _section,
    isRoutine: _isRoutine,
    gap: _gap,
    deniedPart: _part,
    ...rest
  } = finding
  return {
    code,
    state: state !== 'note' ? state : rest.hint === null ? 'ok' : 'warning',
    subject: null,
    evidence: state === 'not-checked' ? null : THIS_MACHINE,
    ...rest,
  }
}

export function checkoutNeeded(part: string): Finding {
  return notChecked(part, `run ${plenum('status')} in the hub's repository`)
}
