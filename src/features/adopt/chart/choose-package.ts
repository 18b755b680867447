/** Decides whether a release's pods get Plenum's Python package, and with it the backend and `env_vars`. */
import { getsEnvVars } from '../../../airflow/env-vars.ts'
import { CHART_VERSIONS, isOlderChart } from '../../../core/kubernetes/chart.ts'
import { sitePackages } from '../../../core/kubernetes/pod-package.ts'
import { envVarsOf } from '../../../hub/env-vars.ts'
import { generatedFileOf } from '../model/chart/chart-layers.ts'
import type { Reason } from '../model/env-moves.ts'
import { backendRefusal, type Item, type NotWirable } from '../model/step.ts'
import type { Project } from '../project/project.ts'
import type { Survey } from '../survey/survey.ts'

export interface PackageChoice {
  /** The file that gets the generated values. Undefined if the pods get no package. */
  readonly file: string | undefined
  /** Whether plenum.yaml gets `backend: plenum`. */
  readonly setsBackend: boolean
  /** Why the pods get no package. */
  readonly reason: Reason | undefined
  readonly steps: readonly Item[]
  /** Set if the pods need Plenum's backend from the package, but cannot get that. */
  readonly refusal?: NotWirable
}

export const NO_PACKAGE: PackageChoice = {
  file: undefined,
  setsBackend: false,
  reason: { why: "the pods do not get Plenum's package" },
  steps: [],
}

export function choosePackage(project: Project, survey: Survey): PackageChoice {
  const { hub, target, lacksBackendKey } = survey.early
  const { backend } = hub.airflow
  const hasVariables = envVarsOf(hub, { kind: 'airflow' }).length > 0
  const setsBackend = lacksBackendKey === true
  const file = generatedFileOf(project.deployment) ?? project.deployment.files.at(-1)
  const chosen = { file, setsBackend, reason: undefined, steps: [] }
  if (target.chartValues !== undefined) return chosen
  const without = (reason: Reason, ...steps: Item[]): PackageChoice => ({ ...NO_PACKAGE, reason, steps })
  if (backend !== undefined && backend !== 'plenum' && !hasVariables)
    return without({ why: `with \`backend: ${backend}\`, adopt moves no environment variables` })
  const why = obstacle(project, survey)
  if (why === undefined) return chosen
  if (setsBackend || backend === 'plenum')
    return { ...without({ why }), refusal: backendRefusal(why, hub.airflow.version) }
  const text = `Pods do not get Plenum's package, because ${why}. See docs/reference/kubernetes.md#plenums-package-in-the-pods`
  return without({ why }, ['notes', 'wiring', text])
}

function obstacle({ deployment: { chart } }: Project, { early, live }: Survey): string | undefined {
  const { version } = early.hub.airflow
  if (!getsEnvVars(version)) return 'Airflow is older than 2.6.2'
  if (isOlderChart(chart?.version, CHART_VERSIONS.package)) return `the chart is older than ${CHART_VERSIONS.package}`
  if (live !== undefined && !sitePackages(version).some((folder) => live.python.path.includes(folder)))
    return 'their Python does not have its packages where the official image has them'
  return undefined
}
