import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import type { CheckResult } from '../../hub/formats/check-result.ts'
import { isProblem, PROBE_RUNS, type ProbeRun, probeRunOf, settle } from './probe-runs.ts'

const result = (state: CheckResult['state'], evidence: string | null, subject: string | null = null): CheckResult => ({
  code: 'airflow-lookup',
  state,
  subject,
  evidence,
  workloads: evidence?.split(', '),
  message: state,
  hint: null,
})
const [OK, BAD, UNASKED] = [result('ok', 'a, b'), result('problem', 'a'), result('not-checked', null)]
const BAD_X = result('problem', 'a', 'variable:x')

type Step = readonly [scope: string | null, ...CheckResult[]]
const whole = (...checks: CheckResult[]): Step => [null, ...checks]
const runOf = ([scope, ...checks]: Step, at: number) => probeRunOf(checks, { at, scope, basis: { declarations: '' } })
const settled = (runs: ProbeRun[]) => settle(runs, (entry) => (entry === 'variable:x' ? 'project:p' : undefined), 1000)
const after = (steps: Step[]) =>
  steps.reduce<ProbeRun[]>((runs, step, at) => settled([runOf(step, at + 1), ...runs]), [])

function stateOf(runs: ProbeRun[]): string {
  if (runs.some(({ results }) => results.some(isProblem))) return 'problem'
  return runs.findLast(({ scope }) => scope === null)?.passed ? 'ok' : 'not-checked'
}

it.each<[string, string, ...Step[]]>([
  ['a fix', 'ok', whole(BAD), whole(OK)],
  ['a fix in new pods', 'ok', whole(BAD), whole(result('ok', 'c'))],
  ['a pass, then a partial pass', 'ok', whole(OK), ['project:p', OK]],
  ['no verdict', 'not-checked', whole()],
  ['a partial pass', 'not-checked', ['project:p', OK]],
  ['a pass, then no answer', 'not-checked', whole(OK), whole(UNASKED)],
  ['a partial failure and its fix', 'not-checked', whole(OK), ['variable:x', BAD], ['variable:x', OK]],
  ["a fix of the project's entry", 'not-checked', whole(BAD_X), ['project:p', OK]],
  ['new pods beside a lasting obstacle', 'not-checked', whole(BAD, UNASKED), whole(result('ok', 'c'), UNASKED)],
  ['a failure, then no answer', 'problem', whole(BAD), whole(UNASKED)],
  ['an answer from another workload only', 'problem', whole(BAD), whole(result('ok', 'b'), UNASKED)],
  ['a pass of another project', 'problem', whole(BAD_X), ['project:q', OK]],
  ['a general failure, then a pass of one entry', 'problem', whole(BAD), ['variable:x', OK]],
])('%s is %s', (_, expected, ...steps) => {
  expect(stateOf(after(steps))).toBe(expected)
  // Another machine still has the first run.
  expect(stateOf(settled([...after(steps.slice(0, 1)), ...after(steps)]))).toBe(expected)
})

it('does not let a run from the future hide a failure', () => {
  expect(stateOf(settled([runOf(whole(OK), 1e9), runOf(whole(BAD), 5)]))).toBe('problem')
})

it('does not grow with repeated runs', () => {
  expect(after(Array.from({ length: 30 }, () => whole(BAD, UNASKED)))).toHaveLength(1)
})

it.each([
  ['probes-1.json', [{ evidence: 'container worker' }]],
  [
    'probes-1-workloads.json',
    [{ workloads: ['interpreter /opt/a, b/python'], cause: 'no-entry' }, { workloads: ['process 4711'] }],
  ],
])('reads the workloads and causes in %s', (name, results) => {
  const stored = JSON.parse(readFileSync(new URL(`../../../test/vectors/${name}`, import.meta.url), 'utf8'))
  expect(PROBE_RUNS.parse(stored.runs)).toMatchObject([{ results }])
})
