/**
 * Builds hints for fixing a workload. If the official chart created the workload, the hint suggests changing the
 * chart's values. Otherwise it suggests a patch.
 */
import { variableOfOption } from '../../airflow/option-variables.ts'
import type { Json, Sensitive } from '../../base/sensitive/index.ts'
import type { HubRole } from '../../hub/index.ts'
import { type AirflowWorkload, NOT_AIRFLOW } from './airflow-processes.ts'
import { BUILT_IN_OPTIONS, BUILT_IN_VARIABLES_KEY } from './chart.ts'
import type { ContainerView, GivenOption } from './container-view.ts'
import { keptForRollback, type ReleaseProblem, upgradeHint } from './release-findings.ts'
import { commandLine } from '../../base/findings/command-line.ts'

/**
 * Reads an option's value from Vault. Resolves to a plain `undefined` if Vault could not be queried. If Vault has no
 * value for the option, resolves to a `Sensitive` that wraps `undefined`.
 */
export type StoredOption = (option: string) => Promise<Sensitive<Json | undefined> | undefined>

export function updateHint(workload: AirflowWorkload, role: HubRole): string {
  const inits = workload.inits.flatMap(({ view, isKnown }) => (isKnown ? view : []))
  return workload.isOfChart ? upgradeHint() : patchHint(workload, inits, role)
}

export function initHint(workload: AirflowWorkload, init: ContainerView, role: HubRole): string {
  return workload.isOfChart
    ? "give the init container the same settings as the main container. For a worker set, repeat the set's env in waitForMigrations.env"
    : patchHint(workload, [init], role)
}

export function ifNotAirflow(hint: string, { container }: ContainerView): string {
  return `${hint}. If the container does not run Airflow, annotate its pod template with \`${NOT_AIRFLOW}: ${container.name}\``
}

function patchHint(
  { main, component }: AirflowWorkload,
  inits: readonly ContainerView[],
  { purpose }: HubRole,
): string {
  const process = ['worker', 'dag-processor', 'triggerer'].includes(component) ? ` --for ${component}` : ''
  const call = [
    commandLine('airflow config patch'),
    ...(purpose.kind === 'team' ? [`--project ${purpose.project}${process}`] : []),
    `--container ${main.container.name}`,
    ...inits.map(({ container }) => `--init-container ${container.name}`),
  ].join(' ')
  return component === 'task'
    ? `merge spec.template from the output of \`${call}\` into the pod template`
    : `patch the workload with the output of \`${call}\``
}

/**
 * Reports a container setting that overrides an Airflow option stored in Vault.
 *
 * The hint depends on whether the two values are equal. If they differ, removing the setting is unsafe. For example, a
 * different Fernet key would make Airflow's encrypted data unreadable.
 */
export async function hiddenOption(
  { isOfChart }: Pick<AirflowWorkload, 'isOfChart'>,
  option: string,
  given: GivenOption,
  stored: StoredOption,
  isKept = false,
): Promise<ReleaseProblem> {
  const hasSwitch = isOfChart && BUILT_IN_OPTIONS.includes(option) && given.from === variableOfOption(option)
  const remove = hasSwitch ? `set ${BUILT_IN_VARIABLES_KEY}.${given.from}: false` : 'remove that setting'
  const problem = (result: string, hint: string): ReleaseProblem => ({
    severity: 'error',
    message: `${given.from} takes precedence over Vault for Airflow option ${option} (${result})`,
    hint,
  })
  const inCluster = given.form === '' ? await given.read() : undefined
  const inVault = inCluster === undefined ? undefined : await stored(option)
  if (inVault === undefined)
    return problem(
      'the values could not be compared',
      `make sure that Vault has the value that the container uses now, then ${remove}`,
    )
  return inVault.reveal() === inCluster
    ? { ...problem('the values are equal', remove), ...(isKept && hasSwitch && keptForRollback()) }
    : problem(
        'the values differ',
        `unless Vault has the newer value, store the container's in Vault and verify again. After that, ${remove}`,
      )
}
