/** What a release needs before adopt may wire it. Each function throws {NotWirable} with the step that is missing. */
import { existsSync } from 'node:fs'
import { posix } from 'node:path'
import { shellQuote } from '../../airflow/index.ts'
import type { Json } from '../../base/sensitive/index.ts'
import {
  CHART_VERSIONS,
  executorOf,
  hasOwnPodTemplate,
  type Release,
  textAt,
  workerSets,
} from '../../core/kubernetes/chart.ts'
import { LOCAL_SETTINGS } from '../../core/kubernetes/chart-values.ts'
import type { HubPods } from '../../core/kubernetes/hub-pods.ts'
import { unadmittedAccounts } from '../../core/kubernetes/release.ts'
import { queueSettings } from '../../core/kubernetes/worker-queue.ts'
import { HUB_FILE, type OpenHub } from '../../core/runtime/open-hub.ts'
import { shortRoleName, type VaultTarget } from '../../hub/index.ts'
import { isMapping } from '../../hub/value.ts'
import type { ReleaseFacts } from './chart-release.ts'
import { backendSettings } from './model/chart-backend.ts'
import { chartValues } from './model/chart-files.ts'
import { PROVIDER, provideImage } from './model/provider.ts'
import { AGAIN, NotWirable, someOf } from './model/step.ts'
import { leadsToHub } from './model/wiring.ts'
import { inScheduler } from './database.ts'
import type { Project } from './project.ts'
import type { Survey } from './survey.ts'

/** Settings in an earlier file are overridden. Those in the last one would be taken from the environment that has them. */
export function requireOwnFile({ draft, deployment }: Project, { hub, environment }: OpenHub): void {
  const files = deployment.files.slice(-1)
  const settings = backendSettings(chartValues(draft, { ...deployment, files }))
  const isNamed = (target: VaultTarget | undefined): boolean =>
    target?.kind === 'remote' &&
    settings.some(({ value }) => value.includes(`"${target.airflowAddress ?? target.address}"`))
  const [other] = [...hub.environments].find(([, target]) => isNamed(target)) ?? []
  if (other !== undefined && !isNamed(hub.environments.get(environment)))
    throw new NotWirable(`${someOf(files)} reads the Vault of ${other}. Give this release a values file of its own`, [
      `${AGAIN} ${[...deployment.files.map(shellQuote), 'FILE'].map((file) => `--file ${file}`).join(' ')}`,
    ])
}

export function requireQueues({ teams }: HubPods, values: Json): void {
  if (!executorOf(values).includes('Celery')) return
  for (const { queue } of teams) {
    const set = workerSets(values).find((one) => textAt(one, ['queue']) === queue)
    if (isMapping(set) && queueSettings(set, values, queue) === undefined)
      throw new NotWirable(
        `the workers' command or args would not listen to the queue ${queue}. Let them run \`airflow celery worker -q {{ .Values.workers.queue }}\``,
        [AGAIN],
      )
  }
}

export function requireWirable(
  project: Project,
  { code, sources }: Survey,
  pods: HubPods,
  release: Release,
  facts: ReleaseFacts,
): void {
  const { files, chart } = project.deployment
  const { values } = release
  if (chart?.isOfficial !== true)
    throw new NotWirable(
      "these are the values of another chart than Airflow's official one. Give its pods the variables and volumes of the patch",
      ['plenum airflow config patch', `${AGAIN} --wired`],
    )
  const last = files.at(-1) ?? ''
  // Once it is wired, those releases have to override its settings anyway.
  if (chart.shared.includes(last) && !leadsToHub(project.draft.read(last), undefined))
    throw new NotWirable(
      `other releases build on ${last}, and would read this Vault too. Name the files of this release`,
      [`${AGAIN} --file ${shellQuote(last)} --file FILE`],
    )
  const [deployed] = sources.versions.flatMap(({ of, versions }) => (of === 'airflow' ? versions : []))
  if (deployed !== undefined && Number.parseInt(deployed) !== Number.parseInt(release.airflowVersion))
    throw new NotWirable(
      `the values have Airflow ${deployed}, and ${HUB_FILE} has ${release.airflowVersion}. Correct its version and provider: the accounts and settings depend on them`,
      [AGAIN],
    )
  const needed = pods.teams.length === 0 ? CHART_VERSIONS.volumes : CHART_VERSIONS.workerSets
  if (chart.version !== undefined && chart.version.localeCompare(needed, 'en', { numeric: true }) < 0)
    throw new NotWirable(
      `the repository names version ${chart.version} of the chart, and these settings need ${needed}. Upgrade the chart first`,
      [AGAIN],
    )
  if (hasOwnPodTemplate(values))
    throw new NotWirable(
      "the pods of tasks have a template of your own, which would not get Vault's token. Give the release these values, and the template their volume and settings",
      ['plenum airflow config helm', `${AGAIN} --wired`],
    )
  const [refused] = unadmittedAccounts(pods, release, facts.namespace)
  if (refused !== undefined)
    throw new NotWirable(
      `${HUB_FILE} does not let ${someOf(refused.accounts)} of the namespace ${facts.namespace} log in as ${shortRoleName(refused.role)}. Correct its accounts and namespaces, or --release and --namespace`,
      [AGAIN],
    )
  if (pods.teams.length === 0) return
  if (!/Celery|Kubernetes/.test(executorOf(values)))
    throw new NotWirable(
      `with the ${executorOf(values)} all tasks run in one pod, so teams cannot be apart. Choose the CeleryExecutor or the KubernetesExecutor`,
      [AGAIN],
    )
  const own = code.find(({ path }) => posix.basename(path) === 'airflow_local_settings.py')
  if (own !== undefined && textAt(values, [LOCAL_SETTINGS]) === undefined)
    throw new NotWirable(
      `the policy that routes each team's tasks goes into ${LOCAL_SETTINGS}, and Airflow loads only one such file. Move the text of ${own.path} to that key`,
      [AGAIN],
    )
}

/** An image of another name is taken to be built from the repository's Dockerfile. */
export function requireProvider(project: Project, { code, early }: Survey, values: Json, facts: ReleaseFacts): void {
  const repository =
    textAt(values, ['images', 'airflow', 'repository']) ??
    textAt(values, ['defaultAirflowRepository']) ??
    'apache/airflow'
  const tag = textAt(values, ['images', 'airflow', 'tag']) ?? textAt(values, ['defaultAirflowTag']) ?? 'latest'
  const built = code.filter(({ path, text }) => /dockerfile/i.test(path) && /^FROM .*airflow/im.test(text))
  const dockerfile = /(?:^|\/)apache\/airflow$/.test(repository) || built.length !== 1 ? undefined : built[0]?.path
  provideImage(
    project.draft,
    {
      service: 'the release',
      name: `${repository}:${tag}`,
      dockerfile,
      context: posix.dirname(dockerfile ?? ''),
      argument: () => undefined,
    },
    {
      version: early.hub.airflow.provider,
      requirements: undefined,
      avoidsBuilds: true,
      exists: (path) => existsSync(project.at(path)),
      check: () => `${inScheduler(facts)} pip show ${PROVIDER}`,
    },
  )
}
