/** Renders a verification report as human-readable text or as a JSON document. Pure. */
import type { Json } from '../../base/sensitive/index.ts'
import type { IsolationFinding, LookupFinding, LookupOutcome, ValueFinding, VerifyReport } from './findings.ts'
import { deniedHint, missingHint } from './hints.ts'
import { groupBy } from '../../base/collections/groups.ts'
import { table } from '../../base/text/table.ts'
import type { Paint } from '../../base/text/paint.ts'
import { plenum } from '../../base/findings/command-line.ts'

type VerifyPaint = Pick<Paint, 'bad' | 'warn' | 'dim'>

export interface Line {
  readonly mark: 'x' | '!'
  readonly kind: string
  readonly name: string
  readonly text: string
  readonly hint: string | undefined
  readonly code?: 'value-malformed'
  readonly isUntried?: boolean
}

/** Renders one line per finding, each followed by its hint, and then the totals. */
export function renderVerify(report: VerifyReport, paint: VerifyPaint): string {
  return [...findingLines(report, paint), ...verifySummaryLines(report)].join('\n')
}

/** Returns the summary lines, such as `3 of 3 projects can read their own secrets and nothing else`. */
export function verifySummaryLines(report: VerifyReport): string[] {
  const { isolation, values = [] } = report
  const roles = [...groupBy(isolation, ({ role }) => role).values()]
  const statesOf = (kind: string) => roles.filter(([{ subject }]) => subject.kind === kind).map(stateOfRole)
  const sum = (kind: string, what: string): string[] => {
    const states = statesOf(kind)
    const count = (...wanted: RoleState[]): number => states.filter((one) => wanted.includes(one)).length
    const limits = (['by policy only', 'not tested'] as const).flatMap((one) =>
      count(one) > 0 ? ` (${count(one)} ${one})` : [],
    )
    return states.length === 0
      ? []
      : [`${count('passed', 'by policy only')} of ${states.length} ${what}${limits.join('')}`]
  }
  const ifPassed = (kind: string, text: string): string[] => (statesOf(kind).includes('passed') ? [text] : [])
  return [
    lookupTotal(report),
    ...sum(
      'project',
      `${statesOf('project').length === 1 ? 'project can read its' : 'projects can read their'} own secrets and nothing else`,
    ),
    ...(values.length > 0
      ? [`${values.length} ${values.length === 1 ? 'value is' : 'values are'} malformed or missing`]
      : []),
    ...sum('team', 'team roles can read only their own and shared entries'),
    ...sum('team-ci', "team pipelines are blocked from other teams' folders"),
    ...ifPassed('shared', "the API server's role can read only entries that are shared with all teams"),
    ...ifPassed('writer', 'the role with which Airflow saves entries reaches only those that airflow_writes allows'),
    ...ifPassed('page', "the role of Airflow's pages can list entries but cannot read values"),
    ...(statesOf('team').length > 0 && statesOf('airflow').length > 0
      ? ['the migration to team isolation is in progress: the `airflow` role can still read everything']
      : []),
  ]
}

export function lookupTotal({ lookups, provider }: VerifyReport): string {
  if (lookups.length === 0) return 'no connections or variables are declared'
  const count = (kind: LookupOutcome['kind']): number => lookups.filter(({ outcome }) => outcome.kind === kind).length
  if (count('untried') === lookups.length)
    return `${lookups.length} of ${lookups.length} lookups were not tested: Airflow's role cannot log in from this machine`
  const roles = lookups[0]?.role === undefined ? 'role airflow' : "Airflow's roles"
  const reader = lookups.some(({ isSimulated }) => isSimulated) ? `your token in place of ${roles}` : roles
  const untried = count('untried') === 0 ? '' : `, ${count('untried')} not tested`
  return `${count('resolved')} of ${lookups.length} lookups succeeded from this machine (provider ${provider}, ${reader})${untried}`
}

type RoleState = 'passed' | 'failed' | 'by policy only' | 'not tested'

function stateOfRole(findings: readonly IsolationFinding[]): RoleState {
  if (findings.some(({ problem, isUntried, isExcused }) => problem && !isUntried && !isExcused)) return 'failed'
  if (findings.every(({ expected }) => expected !== 'login')) return 'passed'
  return findings.some(({ expected }) => expected === 'refused') ? 'by policy only' : 'not tested'
}

/** Returns the report's problems as unformatted lines. */
export function problemsOf(report: VerifyReport): Line[] {
  return [
    ...report.lookups.flatMap((lookup) => lookupLine(lookup, lookup.role ?? report.role)),
    ...(report.values ?? []).map(valueLine),
    ...isolationLines(report),
  ]
}

/** Returns the formatted lines for the report's problems, without the totals. */
export function findingLines(report: VerifyReport, paint: VerifyPaint): string[] {
  // A clone lacks the credentials of every role, which takes one line to say.
  const lines = [...groupBy(problemsOf(report), (line) => (line.isUntried ? line.text : line)).values()]
  return problemTable(
    lines.map(([first, ...same]) =>
      same.length === 0 ? first : { ...first, name: `${first.name} and ${same.length} more` },
    ),
    paint,
  )
}

export function problemTable(problems: readonly Line[], paint: VerifyPaint): string[] {
  const rows = problems.flatMap(({ mark, kind, name, text, hint }, index, lines) => {
    // If consecutive lines have the same hint, show it once, after the last one.
    const hints = hint === undefined || hint === lines[index + 1]?.hint ? [] : hint.split('\n')
    const sign = mark === 'x' ? paint.bad(mark) : paint.warn(mark)
    return [[`${sign} ${kind}`, name, text], ...hints.map((line) => ['', '', paint.dim(line)])]
  })
  return table(rows, { minWidths: ['x connection'.length], colored: true })
}

export function verifyDocument({ provider, role, lookups, isolation, values = [], ok }: VerifyReport): Json {
  return {
    ok,
    provider,
    role,
    lookups: lookups.map(({ kind, id, project, request, role, outcome, isSimulated }) => ({
      kind,
      id,
      project,
      request,
      ...(role === undefined ? {} : { role }),
      ...(isSimulated && { simulated: true }),
      outcome: outcomeDocument(outcome),
    })),
    isolation: {
      checks: isolation.length,
      problems: isolation.flatMap(({ role, expected, request, problem }) =>
        problem === undefined ? [] : [{ role, expected, request, message: problem.text, hint: problem.hint ?? null }],
      ),
    },
    ...(values.length === 0 ? {} : { values: values.map((one) => ({ ...one })) }),
  }
}

function outcomeDocument(outcome: LookupOutcome): Json {
  switch (outcome.kind) {
    case 'resolved':
      return { kind: 'resolved', warning: outcome.warning ?? null }
    case 'missing':
      return { kind: 'missing', deleted: outcome.deleted }
    case 'lost':
      return { kind: 'lost', reason: outcome.reason }
    case 'failed':
      return { kind: 'failed', message: outcome.text }
    case 'denied':
      return { kind: 'denied' }
    case 'untried':
      return outcome.elsewhere === undefined ? { kind: 'untried' } : { kind: 'untried', elsewhere: outcome.elsewhere }
  }
}

function lookupLine(
  { kind, id, request, external = false, outcome, restoreHint, addHint }: LookupFinding,
  role: string,
): Line[] {
  const line = (mark: Line['mark'], text: string, hint?: string): Line[] => [{ mark, kind, name: id, text, hint }]
  switch (outcome.kind) {
    case 'resolved':
      return outcome.warning === undefined
        ? []
        : line(
            '!',
            outcome.warning,
            external
              ? EXTERNAL_FORM
              : `run ${plenum('apply --overwrite')} to rewrite the entry in a format that all provider versions can read`,
          )
    case 'missing': {
      const text = `404 on ${request}${outcome.deleted ? ': its newest version is deleted' : ''}`
      return line('x', text, restoreHint ?? addHint ?? missingHint(external))
    }
    case 'denied':
      return line('x', `403 on ${request} as role ${role}`, deniedHint(role))
    case 'lost':
      if (kind === 'env') return line('x', 'has no value', addHint)
      return line(
        'x',
        `exists in Vault, but Airflow cannot read it: ${outcome.reason}`,
        external
          ? EXTERNAL_FORM
          : `Airflow reports this entry as not defined; run ${plenum('plan')} to see the differences, or ${plenum('apply --overwrite')} to rewrite it`,
      )
    case 'failed':
      return line('x', outcome.text)
    case 'untried':
      return []
  }
}

/**
 * The hint for an `external` entry in the wrong format. `plenum apply` cannot rewrite such an entry, because
 * plenum.yaml has no value for it.
 */
const EXTERNAL_FORM =
  'the entry is declared as external: fix the format in the system that writes the entry, or import the entry with --overwrite'

function valueLine({ kind, id, severity, text, hint }: ValueFinding): Line {
  return { mark: severity === 'error' ? 'x' : '!', kind, name: id, text, hint, code: 'value-malformed' }
}

function isolationLines({ isolation, lookups }: VerifyReport): Line[] {
  const said = new Set(
    lookups.flatMap(({ outcome, request }) => (outcome.kind === 'missing' ? `404 on ${request}` : [])),
  )
  return isolation.flatMap(({ role, problem, isUntried = false, isExcused = false }): Line[] =>
    problem === undefined || (isUntried && isExcused) || said.has(problem.text)
      ? []
      : [{ mark: isUntried || isExcused ? '!' : 'x', kind: 'role', name: role, ...problem, isUntried }],
  )
}
