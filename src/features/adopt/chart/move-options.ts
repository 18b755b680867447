/**
 * Moves the options that the chart passes as environment variables, such as the Fernet key, to Vault.
 *
 * Invariant: a variable is switched off only by `--remove-old`, and only if Vault has the value that the pods use.
 */
import { variableOfOption } from '../../../airflow/option-variables.ts'
import type { Json, Sensitive } from '../../../base/sensitive/index.ts'
import { BUILT_IN_VARIABLES_KEY, executorOf, hiddenOptions, textAt } from '../../../core/kubernetes/chart.ts'
import { podFilesIn } from '../../../sources/clean-up/index.ts'
import type { ImportedEntry } from '../../../sources/read/index.ts'
import { matchesText } from '../../../sources/read/patterns.ts'
import { changeValues, chartValues } from '../model/chart/chart-files.ts'
import { CHART_SECRETS, DATABASE_URL, otherUser, variablesOfOption } from '../model/chart/chart-options.ts'
import { type PlacedMove, placeMoves } from '../env/model/env-entries.ts'
import type { EnvMove } from '../model/env-moves.ts'
import { type Item, rerunAdopt } from '../model/step.ts'
import type { Project } from '../project/project.ts'
import type { Survey, SurveyOptions } from '../survey/survey.ts'
import { commandLine } from '../../../base/findings/command-line.ts'

export interface OptionsPlan {
  readonly moves: readonly PlacedMove[]
  readonly entries: readonly ImportedEntry[]
  /** The options that pods will read from Vault after this run, each with the value that they must get. */
  readonly switched: ReadonlyMap<string, Sensitive<string>>
  /** The chart's variables for those options. */
  readonly variables: readonly string[]
  /** The options whose secret leaves the values. */
  readonly removed: readonly string[]
  readonly steps: readonly Item[]
}

export const NO_OPTIONS: OptionsPlan = {
  moves: [],
  entries: [],
  switched: new Map(),
  variables: [],
  removed: [],
  steps: [],
}

export function planOptions(project: Project, survey: Survey, { removeOld, except = [] }: SurveyOptions): OptionsPlan {
  const { early, live, stores, teams } = survey
  const { hub } = early
  const values = chartValues(project.draft, project.deployment)
  const code = podFilesIn(survey.code.filter(({ path }) => !project.deployment.files.includes(path)))
  const [moves, removed, steps]: [EnvMove[], string[], Item[]] = [[], [], []]
  const inPodsAs = (name: string): Sensitive<string>[] =>
    [...(live?.variables.values() ?? [])].flatMap((one) => one.get(name) ?? [])
  const { files, chart } = project.deployment
  const shared = removeOld && chart?.shared.includes(files.at(-1) ?? '') ? 'other releases use these values' : undefined
  const switched = new Map<string, Sensitive<string>>()
  for (const option of new Set([...CHART_SECRETS.keys(), ...hiddenOptions(hub.airflow.options.keys(), values)])) {
    const [name, id] = [variableOfOption(option), hub.airflow.options.get(option)]
    const isHidden = hiddenOptions([option], values).length > 0
    if (except.some((pattern) => matchesText(pattern, option)) || (id === undefined && !(removeOld && isHidden)))
      continue
    const inPods = variablesOfOption(option).flatMap(inPodsAs)
    const stored = stores.vault.get(`secret:${id}`)?.map((data) => textAt(data, ['value']) ?? '')
    const value = stored ?? inPods[0]
    const user = otherUser(option, values, code)
    const isWritten = value !== undefined && holdsSecret(values, option, value)
    const probed = option === DATABASE_URL ? NEEDED_BY_PROBES : undefined
    const obstacle =
      (inPods.length > 0 ? shared : undefined) ??
      (id === undefined ? (probed ?? user ?? whyNotDeclared(survey)) : undefined)
    const hidden = `Airflow ignores Vault's value for the option ${option}, because the chart sets ${name}`
    if (obstacle !== undefined) {
      steps.push(['notes', 'value', `The option ${option} stays with the chart, because ${obstacle}`])
      continue
    }
    if (inPods.some((one) => one.reveal() !== value?.reveal())) {
      const text = `${hidden}. The cluster and Vault have different values. Store the cluster's value in ${id}, then run`
      if (id !== undefined) steps.push(['left', 'wiring', text, rerunAdopt('--kubectl')])
      continue
    }
    const isNew = id === undefined || survey.valueless.some((one) => one.id === id)
    if (value !== undefined && isNew) moves.push({ name, value, option, keyFile: undefined, readers: [] })
    if (!value?.reveal() && (isNew || stored !== undefined) && !isHidden)
      steps.push([
        'left',
        'wiring',
        `Airflow would run without the option ${option}, because ${id} has no field named value in this environment. Set it before you deploy the release`,
        commandLine(stored ? `set ${id} value` : `add secret ${id} --field value`, early.environment),
      ])
    if (!removeOld || value === undefined) {
      if (isHidden && id !== undefined)
        steps.push([
          'notes',
          'wiring',
          `${hidden}. Once the pods read from Vault, switch it off`,
          rerunAdopt('--remove-old'),
        ])
      continue
    }
    const isInValues = (user ?? shared) === undefined && isWritten
    // Until it is replaced, the old scheduler starts task pods that take the password from the chart's Secret.
    const isNeeded = option === DATABASE_URL && inPods.length > 0 && executorOf(values).includes('Kubernetes')
    if (isHidden || isInValues || inPods.length > 0) switched.set(option, value)
    if (isInValues && !isNeeded) removed.push(option)
    if (isInValues && isNeeded) steps.push(['notes', 'value', PASSWORD_LATER, rerunAdopt('--remove-old')])
    if (isHidden)
      steps.push([
        'notes',
        'value',
        `After the upgrade, pods read the option ${option} from Vault, and need Vault to start. Chart values no longer change it`,
      ])
  }
  const { holding } = teams.rules
  const placing = { hub, vault: stores.vault, entries: [], holding, projectOf: () => holding, areLinked: () => false }
  const { placed, entries } = placeMoves(moves, placing)
  // A newer chart's schema rejects the former names.
  const variables = [...switched.keys()].flatMap((option) =>
    variablesOfOption(option).filter((name, index) => index === 0 || inPodsAs(name).length > 0),
  )
  return { moves: placed, entries, switched, variables, removed, steps }
}

export const NEEDED_BY_PROBES = "the pods' liveness probes need it while Vault is unavailable"

const PASSWORD_LATER =
  'Task pods that start during the upgrade still need the database password in the values. To remove it afterwards, run'

function whyNotDeclared({ early: { hub, target } }: Survey): string | undefined {
  const how = 'To move it, declare it under airflow.options in plenum.yaml'
  if (hub.environments.size > 1) return `every environment would have to read it from Vault. ${how}`
  return target.kind === 'remote' && target.airflowAuth !== undefined
    ? undefined
    : `the pods' AppRole Secrets would have to change first. ${how}`
}

/** The values may have another secret than the pods, such as a placeholder that `--set` overrides. */
function holdsSecret(values: Json, option: string, value: Sensitive<string>): boolean {
  const keys = CHART_SECRETS.get(option)?.keys
  const text = keys && textAt(values, keys)
  if (text === undefined || option !== DATABASE_URL) return text === value.reveal()
  const password = /:\/\/[^:]*:(.*)@/.exec(value.reveal())?.[1] ?? ''
  return new URLSearchParams(`password=${password.replaceAll('&', '%26')}`).get('password') === text
}

/** @throws {NotEditable} */
export function switchOptions({ draft, deployment }: Project, { variables, removed }: OptionsPlan): void {
  const secrets = removed.flatMap((option) => CHART_SECRETS.get(option) ?? [])
  for (const file of deployment.files.filter((one) => !deployment.chart?.shared.includes(one)))
    changeValues(
      draft,
      { ...deployment, files: [file] },
      secrets.map(({ keys }) => ({ keys, value: undefined })),
    )
  changeValues(draft, deployment, [
    ...variables.map((name) => ({ keys: [BUILT_IN_VARIABLES_KEY, name], value: false })),
    ...secrets.map(({ instead }) => instead),
  ])
}
