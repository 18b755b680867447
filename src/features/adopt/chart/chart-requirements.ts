/**
 * Preconditions for connecting a Helm release to Vault. When one fails, the function throws a `NotWirable` error that
 * tells the user what to do.
 */
import { existsSync } from 'node:fs'
import { posix } from 'node:path'
import { shellQuote } from '../../../airflow/index.ts'
import type { Json } from '../../../base/sensitive/index.ts'
import {
  accountOf,
  centralAccounts,
  CHART_VERSIONS,
  executorOf,
  hasOwnPodTemplate,
  isOlderChart,
  type Release,
  textAt,
  workerSets,
} from '../../../core/kubernetes/chart.ts'
import { LOCAL_SETTINGS } from '../../../core/kubernetes/chart-values.ts'
import type { HubPods } from '../../../core/kubernetes/hub-pods.ts'
import { unadmittedAccounts } from '../../../core/kubernetes/release.ts'
import { queueSettings } from '../../../core/kubernetes/worker-queue.ts'
import { HUB_FILE, type OpenHub } from '../../../core/runtime/open-hub.ts'
import { accessOf, admitsAccount, shortRoleName, type VaultTarget } from '../../../hub/index.ts'
import { isMapping, withValue } from '../../../hub/value.ts'
import type { ReleaseFacts } from '../survey/chart-names.ts'
import { backendSettings } from '../model/chart/chart-backend.ts'
import { chartValues } from '../model/chart/chart-files.ts'
import { hasComputedAccount } from '../model/chart/chart-logins.ts'
import type { Chart } from '../model/deployment.ts'
import { provideImage } from '../provider/model/image-provider.ts'
import { PROVIDER } from '../model/provider.ts'
import { NotWirable, rerunAdopt, someOf } from '../model/step.ts'
import { leadsToHub } from '../model/wiring.ts'
import { inScheduler } from '../survey/database.ts'
import type { Project } from '../project/project.ts'
import type { Survey } from '../survey/survey.ts'
import { commandLine } from '../../../base/findings/command-line.ts'

/**
 * Fails if the last values file points to another environment's Vault, because editing that file would reconfigure the
 * other environment. Earlier values files need no check, because the last file overrides their settings.
 */
export function requireOwnFile({ draft, deployment }: Project, { hub, environment }: OpenHub): void {
  const files = deployment.files.slice(-1)
  const settings = backendSettings(chartValues(draft, { ...deployment, files }))
  const isNamed = (target: VaultTarget | undefined): boolean =>
    target?.kind === 'remote' &&
    settings.some(({ value }) => value.includes(`"${target.airflowAddress ?? target.address}"`))
  const [other] = [...hub.environments].find(([, target]) => isNamed(target)) ?? []
  if (other !== undefined && !isNamed(hub.environments.get(environment)))
    throw new NotWirable(
      `${someOf(files)} points to the Vault of environment ${other}. Create a separate values file for this release`,
      [rerunAdopt(...[...deployment.files.map(shellQuote), 'FILE'].map((file) => `--file ${file}`))],
    )
}

/** Airflow does not start if it cannot import its secrets backend. */
export function requireWheel({ early, live }: Survey, pods: HubPods): void {
  if (early.hub.airflow.backend === 'wheel' && pods.package === undefined && live?.python.hasWheel === false)
    throw new NotWirable(
      `${HUB_FILE} has \`backend: wheel\`, but the pods cannot import plenum_airflow. Deploy an image with that wheel first, or set \`backend: plenum\``,
      [rerunAdopt()],
    )
}

/** Requires that no other component has the service account that may write connections. */
export function requireOwnWriter({ hub, target }: OpenHub, release: Release, { namespace }: ReleaseFacts): void {
  const login = accessOf(hub, target).roles.find(({ purpose }) => purpose.kind === 'writer')?.login
  if (login === undefined) return
  const key = release.airflowVersion.startsWith('2') ? 'webserver' : 'apiServer'
  const name = accountOf(key, release)
  const without = { ...release, values: withValue(release.values, [key, 'enabled'], false) }
  if (!admitsAccount(login, { namespace, name }) || centralAccounts(without, []).includes(name))
    throw new NotWirable(
      `airflow_writes needs a service account that only ${key} uses, and whose name ends in api-server or webserver. Correct ${key}.serviceAccount and airflow_auth, or remove airflow_writes`,
      [rerunAdopt()],
    )
}

export function requireQueues({ teams }: HubPods, values: Json): void {
  if (!executorOf(values).includes('Celery')) return
  for (const { queue } of teams) {
    const set = workerSets(values).find((one) => textAt(one, ['queue']) === queue)
    if (isMapping(set) && queueSettings(set, values, queue) === undefined)
      throw new NotWirable(
        `with their current command or args, the workers would not consume the queue ${queue}. Change the command to \`airflow celery worker -q {{ .Values.workers.queue }}\``,
        [rerunAdopt()],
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
  const { chart } = project.deployment
  const { values } = release
  if (chart?.isOfficial !== true)
    throw new NotWirable(
      "these values are not for the official Airflow chart. Generate a patch with the command below, then add its environment variables and volumes to the chart's pods",
      [commandLine('airflow config patch'), rerunAdopt('--wired')],
    )
  requireKnownValues(project, chart, release)
  const [inFiles] = sources.versions.flatMap(({ of, versions }) => (of === 'airflow' ? versions : []))
  const deployed = chart.parameters.find(({ path }) => path.endsWith('airflowVersion'))?.value ?? inFiles
  if (deployed !== undefined && Number.parseInt(deployed) !== Number.parseInt(release.airflowVersion))
    throw new NotWirable(
      `the chart values specify Airflow ${deployed}, but ${HUB_FILE} specifies ${release.airflowVersion}. Correct the Airflow and provider versions in ${HUB_FILE}, because the service accounts and settings depend on them`,
      [rerunAdopt()],
    )
  // plenum.yaml may have its version from a compose file. The chart's default became Airflow 3 in version 1.17.
  const usual = isOlderChart(chart.version, '1.17') ? 2 : 3
  const isByTool = (chart.declaredIn?.tool ?? 'helm') !== 'helm'
  if (deployed === undefined && isByTool && usual !== Number.parseInt(release.airflowVersion))
    throw new NotWirable(
      `the chart defaults to Airflow ${usual}, but ${HUB_FILE} specifies ${release.airflowVersion}. Set airflowVersion in the values, or correct the Airflow and provider versions in ${HUB_FILE}`,
      [rerunAdopt()],
    )
  const needed = pods.teams.length === 0 ? CHART_VERSIONS.volumes : CHART_VERSIONS.workerSets
  if (isOlderChart(chart.version, needed))
    throw new NotWirable(
      `the repository uses chart version ${chart.version}, but these settings require ${needed}. Upgrade the chart first`,
      [rerunAdopt()],
    )
  if (hasOwnPodTemplate(values))
    throw new NotWirable(
      "task pods use a custom pod template, so they would get neither the token for Vault nor Plenum's package. Make `podTemplate` include `.Values.volumes` and `.Values.volumeMounts`, as docs/reference/kubernetes.md#your-own-pod-template shows",
      [rerunAdopt()],
    )
  const [refused] = unadmittedAccounts(pods, release, facts.namespace)
  if (refused !== undefined)
    throw new NotWirable(
      `${HUB_FILE} does not allow ${someOf(refused.accounts)} in namespace ${facts.namespace} to log in as ${shortRoleName(refused.role)}. Correct the service accounts and namespaces in that file, or correct --release and --namespace`,
      [rerunAdopt()],
    )
  if (pods.teams.length === 0) return
  if (!/Celery|Kubernetes/.test(executorOf(values)))
    throw new NotWirable(
      `the ${executorOf(values)} runs all tasks in one pod, so teams cannot be isolated. Use the CeleryExecutor or the KubernetesExecutor`,
      [rerunAdopt()],
    )
  const own = code.find(({ path }) => posix.basename(path) === 'airflow_local_settings.py')
  if (own !== undefined && textAt(values, [LOCAL_SETTINGS]) === undefined)
    throw new NotWirable(
      `Plenum routes each team's tasks with a cluster policy in the chart value ${LOCAL_SETTINGS}. Airflow loads only one local settings file, so move the contents of ${own.path} into that chart value`,
      [rerunAdopt()],
    )
}

/** Requires that the values that adopt read are the ones that this release, and no other, gets. */
function requireKnownValues({ draft, deployment: { files } }: Project, chart: Chart, release: Release): void {
  const { doubt, parameters, isChosen, shared } = chart
  const { tool = 'helm', file: declaration } = chart.declaredIn ?? {}
  const last = files.at(-1) ?? ''
  const isWired = leadsToHub(draft.read(last), undefined)
  const withFiles = rerunAdopt(...files.map((file) => `--file ${shellQuote(file)}`))
  // Editing a shared values file would connect other releases to this Vault too. The edit is allowed if the file
  // already has Vault settings, because any release that needs different settings must be overriding them.
  if (shared.includes(last) && !isWired) {
    const problem = `other releases also use ${last} and would be connected to this Vault too`
    if (tool === 'helm' || doubt?.includes('*') === true)
      throw new NotWirable(`${problem}. Specify the values files for this release`, [
        rerunAdopt(...withFiles.flags, '--file FILE'),
      ])
    throw new NotWirable(
      `${problem}. Give this release values of its own, which come last${tool === 'flux' ? ', such as a patch file with `spec.values: {}` in its overlay' : ''}`,
      [rerunAdopt()],
    )
  }
  const unknown = parameters.flatMap(({ path, value }) => (value === undefined ? path : []))
  const overridden = `${declaration} sets ${someOf(unknown)} outside the values`
  if (unknown.length > 0 && tool !== 'helm')
    throw new NotWirable(`${overridden}, where Plenum cannot read or extend it. Move that into ${last}`, [rerunAdopt()])
  if (hasComputedAccount(release))
    throw new NotWirable("the names of the release's service accounts are computed. Write them out in the values", [
      rerunAdopt(),
    ])
  if (/^#.*\bDO NOT EDIT\b/i.test(draft.read(last)))
    draft.remarks.push({ where: last, text: 'this file is generated, so copy the changes to its source' })
  const why = doubt ?? (unknown.length > 0 ? overridden : undefined)
  if (why === undefined) return
  const text = `${why}. Check that the release uses ${last}, and gets its executor, service accounts, volumes and secrets backend from nowhere else`
  if (!isChosen && !isWired) throw new NotWirable(`${text}. Then confirm the files`, [withFiles])
  draft.remarks.push({ where: last, text })
}

/**
 * Ensures that the release's image has the HashiCorp provider. An image other than apache/airflow is assumed to be
 * built from the repository's Dockerfile.
 */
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
      exists: (path) => existsSync(project.at(path)),
      check: `${inScheduler(facts)} pip show ${PROVIDER}`,
    },
  )
}
