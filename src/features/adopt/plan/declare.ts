/** Drafts plenum.yaml and its project files for an adoption. */
import { hiddenOptions } from '../../../core/kubernetes/chart.ts'
import { HUB_FILE, type OpenHub } from '../../../core/runtime/open-hub.ts'
import { setValue } from '../../../hub/index.ts'
import type { ImportedEntry } from '../../../sources/read/index.ts'
import type { Declared } from '../../import/index.ts'
import type { ChartOptions } from '../project/chart-release.ts'
import type { PackageChoice } from '../chart/choose-package.ts'
import { withAccounts } from '../chart/connect-chart.ts'
import type { Connection } from '../wiring/connect.ts'
import { declareMoves } from '../env/env-edits.ts'
import { withoutGuess } from '../model/chart/chart-logins.ts'
import { chartValues } from '../model/chart/chart-files.ts'
import { withEnvironment } from '../model/environments.ts'
import type { PlacedMove } from '../env/model/env-entries.ts'
import { type MoveRecord, withMoveRecord, SERVICES_FLAG } from '../model/move-record.ts'
import type { Project } from '../project/project.ts'
import type { Survey, SurveyOptions } from '../survey/survey.ts'
import type { UndefinedEntry } from '../survey/undefined-ids.ts'
import { withChoices } from './record-choices.ts'
import { ENV_FILES } from '../project/compose-env.ts'

interface Declaring extends ChartOptions, Pick<SurveyOptions, 'provider' | 'except'> {
  readonly connection: Connection | undefined
  readonly entries: readonly ImportedEntry[]
  readonly missing: readonly UndefinedEntry[]
  readonly wires: boolean
  readonly packaging: PackageChoice
  readonly record: MoveRecord
  readonly moves: readonly PlacedMove[]
}

/**
 * If the code looks up an ID that has no value yet, the ID's project is declared too. `plenum add`
 * needs that project to exist when the user supplies the value.
 */
export function declare(project: Project, survey: Survey, options: Declaring): Declared {
  const { hub, teams, release } = survey
  const { connection, entries, missing } = options
  const [seen] = hub.current === undefined ? [...survey.observed.answers.values(), survey.live] : []
  const provider = options.provider ?? /^\d+\.\d+(?:\.\d+)?/.exec(seen?.provider ?? '')?.[0]
  const projects = [...new Set([...teams.named, ...missing.map((one) => one.project)])]
  const isEmpty = entries.length + projects.length === 0 && hub.current === undefined
  const declared = hub.declaring(entries, 'trial', isEmpty ? [teams.rules.holding] : projects)
  for (const { file, text } of declared.changed) project.draft.write(project.pathOf(file), text)
  let wired = connection?.declare(declared.text) ?? declared.text
  if (release !== undefined && options.wires)
    project.draft.attempt(HUB_FILE, () => {
      const { name, namespace, wrongGuess } = release
      const values = chartValues(project.draft, project.deployment)
      const own = { name, values, airflowVersion: declared.hub.hub.airflow.version }
      const { file, setsBackend } = options.packaging
      if (setsBackend) wired = setValue(wired, ['airflow', 'backend'], 'plenum')
      if (file !== undefined && file !== declared.hub.target.chartValues)
        wired = withEnvironment(wired, [options.environment, 'chart_values'], file)
      const corrected = withoutGuess(wired, { environment: options.environment, release: own, namespace }, wrongGuess)
      wired = withAccounts(project, release, corrected, declared.reopen(corrected), options)
      if (options.allowsWrites === true) wired = withEnvironment(wired, [options.environment, 'airflow_writes'], 'all')
    })
  wired = withChoices(wired, declared.hub.hub, survey, options)
  const text = provider === undefined ? wired : setValue(wired, ['airflow', 'provider'], provider)
  project.draft.write(HUB_FILE, text)
  if (release !== undefined) {
    declareMoves(project, declared.hub.hub, options.moves)
    const whole = project.draft.read(HUB_FILE)
    return { ...declared, text: whole, hub: declared.reopen(whole) }
  }
  const record = new Map(options.record)
  const envFiles = project.envFiles.map((file) => project.pathOf(file)).join()
  if (
    envFiles !== '' &&
    !envFiles.includes('../') &&
    (project.draft.isChanged(HUB_FILE) || options.moves.some(({ isListed }) => !isListed))
  )
    record.set(ENV_FILES, envFiles)
  if (project.airflowServices !== undefined) record.set(SERVICES_FLAG, project.airflowServices.join())
  project.draft.write(HUB_FILE, withMoveRecord(text, record))
  declareMoves(project, declared.hub.hub, options.moves)
  const changed = project.draft.changed().map((path) => [project.at(path), project.draft.read(path)] as const)
  return { ...declared, hub: declared.reopen(project.draft.read(HUB_FILE), new Map(changed)) }
}

/**
 * Records in plenum.yaml whether `verify` should expect old values that it would otherwise reject. `isMoving` is true if
 * this run connects the release, or copies something from the chart to Vault.
 */
export function draftOldValues(
  { draft, deployment }: Project,
  open: OpenHub,
  { removeOld, isMoving }: SurveyOptions & { readonly isMoving: boolean },
): void {
  const { hub, target, environment } = open
  const values = chartValues(draft, deployment)
  const hasOld =
    (hub.teams !== undefined && /AIRFLOW_(?:CONN|VAR)_|secretRef/.test(JSON.stringify(values))) ||
    hiddenOptions(hub.airflow.options.keys(), values).length > 0
  const wasKept = target.keepsOldValues === true
  const isKept = removeOld !== true && (wasKept || (hasOld && isMoving))
  if (isKept === wasKept) return
  draft.write(HUB_FILE, withEnvironment(draft.read(HUB_FILE), [environment, 'old_values'], isKept ? 'kept' : undefined))
}
