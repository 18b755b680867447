/**
 * Drafts the changes that connect a release of the official Airflow chart to Vault. This runs after the entries are
 * declared, because the entries determine which teams get workers.
 */
import type { Json } from '../../../base/sensitive/index.ts'
import { executorOf, type Release, textAt } from '../../../core/kubernetes/chart.ts'
import { chartChanges } from '../../../core/kubernetes/chart-values.ts'
import { type HubPods, podsOf, secretNameOf, teamsWithWorkers } from '../../../core/kubernetes/hub-pods.ts'
import { secretCommands, writeSecretFolders } from '../../../core/kubernetes/pod-secrets.ts'
import { resolveReleaseName } from '../../../core/kubernetes/release.ts'
import { renderChartValues } from '../../../core/kubernetes/render.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { accessOf, type DeclaredAddition, type NotEditable, roleOf, vaultNameOf } from '../../../hub/index.ts'
import { valueAt } from '../../../hub/value.ts'
import { readingCode } from '../../../sources/clean-up/index.ts'
import type { ImportedEntry } from '../../../sources/read/index.ts'
import { listingSteps, recordChosenFiles, upgradeCommand } from './chart-command.ts'
import type { ReleaseFacts } from '../survey/chart-names.ts'
import { type ChartOptions, NO_EMBEDDED, adoptWithVault } from '../project/chart-release.ts'
import { chartSteps } from './chart-steps.ts'
import type { Connection } from '../wiring/connect.ts'
import { backendSettings, withoutBackendVariables } from '../model/chart/chart-backend.ts'
import { changeValues, chartValues } from '../model/chart/chart-files.ts'
import { withLogins } from '../model/chart/chart-logins.ts'
import { type Code, refusedReader, sharingFor } from '../../../core/kubernetes/chart-sharing.ts'
import { rerunAdopt, type Item, NotWirable, someOf } from '../model/step.ts'
import { importCommands, leadsToHub } from '../model/wiring.ts'
import { type OptionsPlan, switchOptions } from './move-options.ts'
import type { Project } from '../project/project.ts'
import { provideForTasks } from '../provider/provide.ts'
import { planVaultRecord } from '../wiring/record-vault.ts'
import type { Survey, SurveyOptions } from '../survey/survey.ts'
import {
  requireOwnFile,
  requireOwnWriter,
  requireProvider,
  requireQueues,
  requireWheel,
  requireWirable,
} from './chart-requirements.ts'
import { generatedChanges } from '../../../core/kubernetes/generated-values.ts'
import { projectFiles } from '../../doctor/index.ts'
import { generatedFileOf } from '../model/chart/chart-layers.ts'
import { listGenerated, writeGenerated } from '../model/chart/generated-file.ts'
import type { PackageChoice } from './choose-package.ts'
import { commandLine, plenum } from '../../../base/findings/command-line.ts'

/** Shares each new entry with the teams that need it. Entries already in plenum.yaml keep their sharing settings. */
export function withSharing(project: Project, survey: Survey, entries: readonly ImportedEntry[]): ImportedEntry[] {
  if (survey.early.hub.teams === undefined) return [...entries]
  const { projects, holding } = survey.teams.rules
  let values: Json = {}
  project.draft.attempt('wiring', () => void (values = chartValues(project.draft, project.deployment)))
  const code = codeOf(
    survey,
    values,
    projects.filter((name) => name !== holding || projects.length === 1),
  )
  const declared = new Set(survey.early.hub.entries.map(({ kind, id }) => `${kind}:${id}`))
  return entries.map((entry): ImportedEntry & DeclaredAddition => {
    const sharedWith = sharingFor(entry, code)
    if (sharedWith !== undefined && !declared.has(`${entry.kind}:${entry.id}`)) {
      const reader = refusedReader({ ...entry, sharedWith: sharedWith === 'all' ? code.teams : [] }, code)
      const why =
        reader === undefined ? 'because it does not belong to a single team' : `because it is needed by ${reader.why}`
      const whom = sharedWith === 'all' ? 'all teams' : someOf(sharedWith)
      project.draft.remarks.push({ where: entry.id, text: `shared with ${whom} ${why}` })
    }
    return { ...entry, sharedWith }
  })
}

export function codeOf({ facts, code }: Survey, values: Json, teams: readonly string[]): Code {
  return {
    teams,
    uses: facts.dags.uses,
    alerts: facts.dags.alerts,
    launches: facts.dags.launches,
    files: readingCode(code).filter(({ path }) => path.endsWith('.py')),
    dagFolder: textAt(values, ['dags', 'gitSync', 'subPath'])?.replace(/\/$/, ''),
    config: JSON.stringify([valueAt(values, ['config']), valueAt(values, ['env'])]),
  }
}

/**
 * Adds the release's service accounts to `text`, the contents of plenum.yaml. `hub` is the parsed form of that text.
 * @throws {NotEditable}
 */
export function withAccounts(
  project: Project,
  facts: ReleaseFacts,
  text: string,
  hub: OpenHub,
  options: ChartOptions,
): string {
  const { target, environment } = hub
  if (target.kind !== 'remote' || project.deployment.chart?.isOfficial !== true) return text
  const { login = options.vaultAddress === undefined ? 'approle' : 'kubernetes' } = options
  if (target.airflowAuth?.kind === 'external' || (target.airflowAuth === undefined && login === 'approle')) return text
  const access = accessOf(hub.hub, target)
  const release = releaseOf(project, facts, hub)
  const written = JSON.stringify(release.values)
  const teams = teamsWithWorkers(hub).map((name) => {
    const role = roleOf(access, { kind: 'team', project: name })
    const keepsAppRole =
      options.login === undefined &&
      target.airflowAuth !== undefined &&
      written.includes(`"${secretNameOf(target, role)}"`)
    return { project: name, queue: vaultNameOf(hub.hub, name), isOpen: role.login === undefined && !keepsAppRole }
  })
  return withLogins(text, { environment, release, namespace: facts.namespace, central: target.airflowAuth, teams })
}

function releaseOf({ draft, deployment }: Project, { name }: ReleaseFacts, { hub }: OpenHub): Release {
  return { name, values: chartValues(draft, deployment), airflowVersion: hub.airflow.version }
}

/**
 * Drafts the chart changes. If the release cannot be connected, returns an error with the reason and leaves the draft
 * unchanged.
 */
export async function connectChart(
  project: Project,
  survey: Survey,
  facts: ReleaseFacts,
  hub: OpenHub,
  options: SurveyOptions & { readonly moved: OptionsPlan; readonly packaging: PackageChoice },
): Promise<Connection | NotEditable> {
  if (hub.target.kind !== 'remote') return new NotWirable(`${NO_EMBEDDED}. Specify your Vault`, [adoptWithVault()])
  const { draft, deployment } = project
  const record = await planVaultRecord(project, hub)
  const { endpoint } = record
  const pods = podsOf(hub, endpoint)
  const others = new Set(draft.changed())
  const generated = pods.package && generatedFileOf(deployment)
  let unlisted: string[] = []
  const refusal = draft.refusalOf('wiring', () => {
    const release = releaseOf(project, facts, hub)
    requireWirable(project, survey, pods, release, facts)
    requireOwnFile(project, hub)
    requireWheel(survey, pods)
    requireOwnWriter(hub, release, facts)
    const settings = backendSettings(release.values)
    const place = { address: survey.inPlace?.url ?? endpoint.airflowAddress ?? endpoint.address, vault: hub.hub.vault }
    const foreign = settings.find(({ value }) => !leadsToHub(value, place))
    if (foreign !== undefined)
      throw new NotWirable(
        `${foreign.where} configures another secrets backend. Import its secrets, then remove that setting`,
        [...importCommands(survey.facts, deployment, survey.oldKwargs), rerunAdopt()],
      )
    if (options.packaging.refusal !== undefined) throw options.packaging.refusal
    record.draft()
    if (settings.length === 0) provideForTasks(project, survey, options)
    // A task's requirements are deployed with the DAGs, so they need no new image.
    for (const path of draft.changed()) others.add(path)
    if (settings.length === 0 && (options.provider ?? survey.live?.provider) === undefined)
      requireProvider(project, survey, release.values, facts)
    switchOptions(project, options.moved)
    changeValues(draft, deployment, withoutBackendVariables(release.values))
    if (generated !== undefined) {
      const drafted = draft.changed()
      writeGenerated(draft, deployment, generated, generatedChanges(pods, release.values))
      unlisted = listGenerated(draft, projectFiles(project.folder, project.env.all()), deployment.files.at(-1) ?? '')
      for (const path of draft.changed().filter((one) => !drafted.includes(one))) others.add(path)
    }
    const changes = chartChanges(pods, releaseOf(project, facts, hub))
    changeValues(
      draft,
      deployment,
      generated === undefined ? changes : changes.filter(({ keys }) => keys[0] !== 'extraSecrets'),
    )
    requireQueues(pods, chartValues(draft, deployment))
  })
  if (refusal !== undefined) return refusal
  const release = releaseOf(project, facts, hub)
  const reminder = options.file?.length ? recordChosenFiles(project) : ''
  project.ownText = reminder + renderChartValues(pods, { ...release, values: { executor: executorOf(release.values) } })
  const guess = facts.isGuess ? ' (guessed; override with --release and --namespace)' : ''
  draft.remarks.push({
    where: someOf(deployment.files),
    text: `release ${facts.name} in namespace ${facts.namespace}${guess}${survey.live ? `, read with the context ${survey.live.kubectl.context}` : ''}`,
  })
  const rebuilt = draft.changed().filter((path) => !others.has(path) && !deployment.files.includes(path))
  const usual = resolveReleaseName(hub, {})
  const isUsual = usual.name === facts.name && usual.namespace === facts.namespace
  const verify = commandLine(
    `verify --kubectl${isUsual ? '' : ` --release ${facts.name} --namespace ${facts.namespace}`}`,
    hub.environment,
  )
  const isChanged = (): boolean => draft.changed().length > 0
  const check: Item[] = isChanged()
    ? []
    : [['notes', 'proof', `${plenum('adopt')} does not check the deployed release. To check it, run`, verify]]
  return {
    declare: (text) => text,
    write() {
      writeSecretFolders(hub, pods, endpoint)
      record.keepConsent(options.observer)
    },
    steps: [
      ...chartSteps({
        hub,
        pods,
        release,
        facts,
        inPods: survey.live && [...survey.live.variables.values()].flatMap((one) => [...one.keys()]),
        except: options.except ?? [],
        holding: survey.teams.rules.holding,
        code: codeOf(survey, release.values, teamsOf(pods)),
      }),
      ...options.packaging.steps,
      ...(generated === undefined ? [] : listingSteps(project, generated, unlisted)),
      ...options.moved.steps,
      ...check,
    ],
    next: () =>
      isChanged()
        ? [
            ...(rebuilt.length === 0
              ? []
              : [`# rebuild and push the Airflow image to include the changes to ${someOf(rebuilt)}`]),
            ...secretCommands(hub, pods, facts.namespace),
            upgradeCommand(project, facts, generated),
            verify,
          ]
        : [],
  }
}

function teamsOf({ teams }: HubPods): string[] {
  return teams.map(({ project }) => project)
}
