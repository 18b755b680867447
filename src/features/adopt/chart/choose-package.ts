/**
 * Decides whether a release's pods get Plenum's Python package, and with it the backend and `env_vars`.
 *
 * Invariant: a release that an earlier version connected gets it only if the user asks for the update.
 */
import { getsEnvVars } from '../../../airflow/env-vars.ts'
import { CHART_VERSIONS, isOlderChart } from '../../../core/kubernetes/chart.ts'
import { sitePackages } from '../../../core/kubernetes/pod-package.ts'
import { envVarsOf } from '../../../hub/env-vars.ts'
import { generatedFileOf } from '../model/chart/chart-layers.ts'
import type { Reason } from '../model/env-moves.ts'
import { backendRefusal, type Item, type NotWirable, rerunAdopt } from '../model/step.ts'
import type { ChartOptions } from '../project/chart-release.ts'
import type { Project } from '../project/project.ts'
import type { Survey } from '../survey/survey.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export interface PackageChoice {
  /** The file that gets the generated values. Undefined if the pods get no package. */
  readonly file: string | undefined
  /** Whether plenum.yaml gets `backend: plenum`. */
  readonly setsBackend: boolean
  readonly offersUpdate: boolean
  /** Why the pods get no package. */
  readonly reason: Reason | undefined
  readonly steps: readonly Item[]
  /** Set if the pods need Plenum's backend from the package, but cannot get that. */
  readonly refusal?: NotWirable
}

export const NO_PACKAGE: PackageChoice = {
  file: undefined,
  setsBackend: false,
  offersUpdate: false,
  reason: { why: "the pods do not get Plenum's package" },
  steps: [],
}

const UNGUARDED = 'While Vault is unavailable, a lookup gets an old value or its default'

export function choosePackage(
  project: Project,
  survey: Survey,
  { updateRelease = false, wasWired }: Pick<ChartOptions, 'updateRelease'> & { readonly wasWired: boolean },
): PackageChoice {
  const { hub, target, lacksBackendKey } = survey.early
  const { backend } = hub.airflow
  const hasVariables = envVarsOf(hub, { kind: 'airflow' }).length > 0
  const isEarlier = wasWired && survey.inPlace === undefined && survey.hub.current !== undefined
  const setsBackend = lacksBackendKey === true && (updateRelease || !isEarlier)
  const file = generatedFileOf(project.deployment) ?? project.deployment.files.at(-1)
  const chosen = { file, setsBackend, offersUpdate: false, reason: undefined, steps: [] }
  if (target.chartValues !== undefined) return chosen
  const without = (reason: Reason, ...steps: Item[]): PackageChoice => ({ ...NO_PACKAGE, reason, steps })
  if (backend !== undefined && backend !== 'plenum' && !hasVariables)
    return without({ why: `with \`backend: ${backend}\`, adopt moves no environment variables` })
  const why = obstacle(project, survey)
  if (why !== undefined) {
    if (lacksBackendKey === true ? setsBackend : backend === 'plenum')
      return { ...without({ why }), refusal: backendRefusal(why, hub.airflow.version) }
    const text = `Pods do not get Plenum's package, because ${why}. See docs/reference/kubernetes.md#plenums-package-in-the-pods`
    return without({ why }, ['notes', 'wiring', text])
  }
  if (updateRelease || !isEarlier) return chosen
  const text = `The pods have the provider's secrets backend and no \`env_vars\`. ${UNGUARDED}. To give them Plenum's backend and the variables, run`
  const reason = { why: 'the pods get no variables from Vault yet', todo: `run ${plenum('adopt --update-release')}` }
  return { ...without(reason, ['notes', 'wiring', text, rerunAdopt('--update-release')]), offersUpdate: true }
}

function obstacle({ deployment: { chart } }: Project, { early, live }: Survey): string | undefined {
  const { version } = early.hub.airflow
  if (!getsEnvVars(version)) return 'Airflow is older than 2.6.2'
  if (isOlderChart(chart?.version, CHART_VERSIONS.package)) return `the chart is older than ${CHART_VERSIONS.package}`
  if (live !== undefined && !sitePackages(version).some((folder) => live.python.path.includes(folder)))
    return 'their Python does not have its packages where the official image has them'
  return undefined
}
