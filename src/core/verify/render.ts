/** Renders a verification report as human-readable text or as a JSON document. Pure. */
import type { Json } from '../../base/sensitive/index.ts'
import type { LookupFinding, LookupOutcome, ValueFinding, VerifyReport } from './findings.ts'
import { deniedHint, missingHint } from './hints.ts'
import { table } from '../../base/text/table.ts'

/** The colour functions used for terminal output. */
export interface VerifyPaint {
  readonly bad: (text: string) => string
  readonly warn: (text: string) => string
  readonly dim: (text: string) => string
}

export interface Line {
  readonly mark: 'x' | '!'
  readonly kind: string
  readonly name: string
  readonly text: string
  readonly hint: string | undefined
  readonly code?: 'value-malformed'
}

/** Renders one line per finding, each followed by its hint, and then the totals. */
export function renderVerify(report: VerifyReport, paint: VerifyPaint): string {
  return [...findingLines(report, paint), ...verifySummaryLines(report)].join('\n')
}

/** Returns the summary lines, such as `3 of 3 projects can read their own secrets and nothing else`. */
export function verifySummaryLines({ lookups, isolation, provider, values = [] }: VerifyReport): string[] {
  const resolved = lookups.filter(({ outcome }) => outcome.kind === 'resolved').length
  const elsewhere = lookups.filter(
    ({ outcome }) => outcome.kind === 'untried' && outcome.elsewhere !== undefined,
  ).length
  const sums = [
    lookups.length === 0
      ? 'no connections or variables are declared'
      : elsewhere > 0
        ? `${elsewhere} of ${lookups.length} lookups were not tested: Airflow's role cannot log in from this machine`
        : `${resolved} of ${lookups.length} Airflow lookups succeeded (provider ${provider}, ${lookups[0]?.role === undefined ? 'role airflow' : 'using the roles that Airflow uses'})`,
  ]
  const projects = new Map<string, boolean>()
  for (const { subject, problem } of isolation) {
    if (subject.kind === 'project')
      projects.set(subject.project, (projects.get(subject.project) ?? true) && problem === undefined)
  }
  const passed = [...projects.values()].filter((good) => good).length
  if (projects.size > 0)
    sums.push(
      `${passed} of ${projects.size} ${projects.size === 1 ? 'project can read its' : 'projects can read their'} own secrets and nothing else`,
    )
  if (values.length > 0)
    sums.push(`${values.length} ${values.length === 1 ? 'value is' : 'values are'} malformed or missing`)
  return [...sums, ...isolationTotals(isolation)]
}

function isolationTotals(isolation: VerifyReport['isolation']): string[] {
  const broken = new Set(isolation.flatMap(({ role, problem }) => (problem === undefined ? [] : role)))
  const rolesOf = (kind: string): string[] => [
    ...new Set(isolation.flatMap(({ role, subject }) => (subject.kind === kind ? role : []))),
  ]
  const sum = (kind: string, what: string): string[] => {
    const roles = rolesOf(kind)
    const untried = isolation.filter(({ role, lacksToken }) => lacksToken === true && roles.includes(role)).length
    const total = `${roles.filter((role) => !broken.has(role)).length} of ${roles.length} ${what}`
    return roles.length === 0 ? [] : [untried === 0 ? total : `${total} (${untried} not tested)`]
  }
  const isMoving = rolesOf('team').length > 0 && rolesOf('airflow').length > 0
  return [
    ...sum('team', 'team roles can read only their own and shared entries'),
    ...sum('team-ci', "team pipelines are blocked from other teams' folders"),
    ...rolesOf('shared').flatMap((role) =>
      broken.has(role) ? [] : "the API server's role can read only entries that are shared with all teams",
    ),
    ...rolesOf('page').flatMap((role) =>
      broken.has(role) ? [] : 'the role for the Airflow plugin can list entries but cannot read values',
    ),
    ...(isMoving
      ? ['the migration to team isolation is in progress: the `airflow` role can still read everything']
      : []),
  ]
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
  return problemTable(problemsOf(report), paint)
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
    lookups: lookups.map(({ kind, id, project, request, role, outcome }) => ({
      kind,
      id,
      project,
      request,
      ...(role === undefined ? {} : { role }),
      outcome: outcomeDocument(outcome),
    })),
    isolation: {
      checks: isolation.length,
      problems: isolation.flatMap(({ role, expected, request, problem }) =>
        problem === undefined
          ? []
          : [{ role, expected, request, text: problem.text, message: problem.text, hint: problem.hint ?? null }],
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
      return { kind: 'failed', text: outcome.text, message: outcome.text }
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
              : 'run `plenum apply --overwrite` to rewrite the entry in a format that all provider versions can read',
          )
    case 'missing': {
      const text = `404 on ${request}${outcome.deleted ? ': its newest version is deleted' : ''}`
      return line('x', text, restoreHint ?? addHint ?? missingHint(external))
    }
    case 'denied':
      return line('x', `403 on ${request} as role ${role}`, deniedHint(role))
    case 'lost':
      return line(
        'x',
        `exists in Vault, but Airflow cannot read it: ${outcome.reason}`,
        external
          ? EXTERNAL_FORM
          : 'Airflow reports this entry as not defined; run `plenum plan` to see the differences, or `plenum apply --overwrite` to rewrite it',
      )
    case 'failed':
      return line('x', outcome.text)
    case 'untried':
      return outcome.elsewhere === undefined ? [] : line('!', 'not tested from this machine', outcome.elsewhere)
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

function isolationLines({ isolation }: VerifyReport): Line[] {
  return isolation.flatMap(({ role, problem, isUntried }): Line[] =>
    problem === undefined
      ? []
      : [{ mark: isUntried === true ? '!' : 'x', kind: 'role', name: role, text: problem.text, hint: problem.hint }],
  )
}
