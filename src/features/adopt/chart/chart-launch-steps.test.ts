import { expect, it } from 'vitest'
import { withTeamPolicy } from '../../../core/kubernetes/team-policy.ts'
import { launchSteps } from './chart-launch-steps.ts'

const teams = [{ project: 'cranes', queue: 'cranes', account: 'cranes', settings: [] }]
const launch = (given) => ({ kind: 'pods', file: 'dags/cranes.py', line: 3, dagFile: 'dags/cranes.py', given })

/** For each note, the namespace and account of each command. */
function grantsOf(values, launches) {
  const steps = launchSteps({
    hub: { hub: { entries: [] } },
    pods: { teams },
    release: { name: 'etl', values: { airflowLocalSettings: withTeamPolicy('', teams, true), ...values } },
    facts: { namespace: 'air' },
    code: { launches, config: '' },
  })
  return [...steps].map((step) => step.slice(3).map((command) => command.replace(/.*-n (\S+).*[: ]/, '$1 ')))
}

const OFF = { allowPodLaunching: false }
const PODS = { executor: 'KubernetesExecutor' }

it.each([
  ['both sides of the choice', OFF, [launch({})], [['air-cranes-tasks cranes', 'air cranes']]],
  ['one grant for another namespace', { ...OFF, ...PODS }, [launch({ namespace: 'jobs' })], [['jobs cranes']]],
  ['no grant for a computed namespace', OFF, [launch({ namespace: '*' })], [[]]],
  ["the scheduler's own role", PODS, [], [['air etl-airflow-scheduler']]],
  ['no role for an executor in many namespaces', { ...PODS, multiNamespaceMode: true }, [], [[]]],
  [
    'accounts that the chart may omit',
    { ...OFF, ...PODS, workers: { kubernetes: { serviceAccount: { create: true } } } },
    [],
    [['air cranes']],
  ],
  ['nothing if nothing launches pods', OFF, [], []],
])('prints %s', (_, values, launches, grants) => {
  expect(grantsOf(values, launches)).toEqual(grants)
})
