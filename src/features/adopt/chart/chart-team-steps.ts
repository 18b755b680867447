/** Notes and remaining steps about a chart's isolated teams. Pure. */
import { BACKEND_VARIABLE } from '../../../airflow/settings.ts'
import { isSameJson, type Json } from '../../../base/sensitive/index.ts'
import { executorOf, textAt, workerSets } from '../../../core/kubernetes/chart.ts'
import { SHARED_ONLY } from '../../../core/kubernetes/team-policy.ts'
import { HUB_FILE } from '../../../core/runtime/open-hub.ts'
import { valueAt } from '../../../hub/value.ts'
import { launchSteps, type WiredTeams } from './chart-launch-steps.ts'
import { refusedReader } from '../../../core/kubernetes/chart-sharing.ts'
import { type Item, rerunAdopt, someOf } from '../model/step.ts'

export type { WiredTeams }

export function teamSteps(wired: WiredTeams): Item[] {
  return [...launchSteps(wired), ...teams(wired), ...workerVariables(wired)]
}

/**
 * Reports worker environment variables that are missing on a team's workers. In the chart, a worker set's `env`
 * replaces the shared worker `env`. Each team therefore has a copy of the shared list, and that copy can become
 * outdated.
 */
function* workerVariables({ pods, release: { values } }: WiredTeams): Generator<Item> {
  if (!executorOf(values).includes('Celery')) return
  const listOf = (layer: Json | undefined): readonly Json[] => [valueAt(layer, ['env']) ?? []].flat()
  const [celery, common] = [listOf(valueAt(values, ['workers', 'celery'])), listOf(valueAt(values, ['workers']))]
  const sets = workerSets(values).filter((set) => pods.teams.some(({ queue }) => textAt(set, ['queue']) === queue))
  const names = (celery.length > 0 ? celery : common)
    .filter((item) => sets.some((set) => !listOf(set).some((one) => isSameJson(one, item))))
    .flatMap((item) => textAt(item, ['name']) ?? [])
    .filter((name) => !BACKEND_VARIABLE.test(name))
  if (names.length > 0)
    yield [
      'notes',
      'deployment',
      `These environment variables are missing or different on the teams' workers: ${someOf(names)}. A worker set's env replaces the shared worker env. Copy each variable to every worker set, or move it to the top-level env`,
    ]
}

function* teams({ hub: { hub }, pods, release, code }: WiredTeams): Generator<Item> {
  if (hub.teams === undefined) return
  const refused = hub.entries.flatMap((entry) => {
    const reader = refusedReader(entry, code)
    return reader === undefined ? [] : `${entry.id} (needed by ${reader.why})`
  })
  if (refused.length > 0)
    yield [
      'left',
      'value',
      `Lookups would fail after the Helm upgrade, because some entries are not shared with the pods that need them. In ${HUB_FILE}, add \`shared: true\` or \`share_with\` to ${someOf(refused)}`,
      rerunAdopt(),
    ]
  const shared = hub.entries.flatMap(({ id, sharedWith }) => (sharedWith === 'all' ? id : []))
  yield [
    'notes',
    'deployment',
    `Teams are isolated, but ${SHARED_ONLY}. Currently shared: ${someOf(shared) || 'nothing'}`,
  ]
  if (pods.teams.length === 0) return
  yield [
    'notes',
    'deployment',
    `These teams get their own workers, which requires chart version 1.19: ${someOf(pods.teams.map(({ project }) => project))}. A DAG runs on a team's workers if its folder or file is named after the team`,
  ]
  if (Object.keys(valueAt(release.values, ['workers', 'serviceAccount', 'annotations']) ?? {}).length > 0)
    yield [
      'notes',
      'deployment',
      "The teams' workers use new service accounts. If a cloud IAM role trusts the existing workers' service account by name, make the role trust the new accounts too",
    ]
}
