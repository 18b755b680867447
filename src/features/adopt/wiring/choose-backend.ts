/**
 * Decides whether adopt can give Airflow Plenum's secrets backend. Airflow does not start if it cannot import that, so
 * any doubt about PYTHONPATH stops the adoption.
 */
import { PLENUM_BACKEND, readsKwargsCommand } from '../../../airflow/settings.ts'
import { withBackend } from '../../../core/runtime/backend-choice.ts'
import { setValue } from '../../../hub/index.ts'
import { readingCode, withoutComments } from '../../../sources/clean-up/index.ts'
import { type Container, decodeLossy } from '../../../sources/read/index.ts'
import { hasModule } from '../env/env-edits.ts'
import { replacerOfPythonPath } from '../env/env-reasons.ts'
import { backendRefusal, type NotWirable } from '../model/step.ts'
import type { Project } from '../project/project.ts'
import type { VaultRoute } from './reach-vault.ts'
import type { Survey } from '../survey/survey.ts'

/** Returns the route with the hub whose settings Airflow gets. */
export function withChosenBackend(
  project: Project,
  survey: Survey,
  route: VaultRoute,
): VaultRoute & { readonly refusal?: NotWirable } {
  const { hub, lacksBackendKey } = route.hub
  const { backend, version } = hub.airflow
  if (backend === 'wheel' || backend === 'provider') return route
  const hasClass = project
    .airflow()
    .some((one) => one.environment.get('AIRFLOW__SECRETS__BACKEND')?.reveal() === PLENUM_BACKEND)
  const why = hasClass ? undefined : obstacle(project, survey, version)
  if (why !== undefined) return { ...route, refusal: backendRefusal(why, version) }
  if (lacksBackendKey !== true) return route
  const declare = (text: string): string => setValue(route.declare(text), ['airflow', 'backend'], 'plenum')
  return { ...route, hub: withBackend(route.hub, 'plenum'), declare }
}

/** sudo drops PYTHONPATH, and a task may set its own for a virtualenv. */
const LOSES_PYTHON_PATH = /\brun_as_user\b|\benv_vars\b[^)]{0,500}["']PYTHONPATH["']/

function obstacle(project: Project, survey: Survey, version: string): string | undefined {
  if (!readsKwargsCommand(version)) return 'Airflow is older than 2.6.2'
  if (project.deployment.kind === 'cfg') return 'airflow.cfg cannot set PYTHONPATH'
  const script = replacerOfPythonPath(project, survey)
  if (script !== undefined) return `${script} replaces PYTHONPATH`
  // The rest are only doubts, which the user overrules once, with --backend.
  if (survey.importOptions.backend !== undefined || (!project.hasContainers && survey.hub.current)) return undefined
  const task = readingCode(survey.code).find(
    ({ path, text }) => path.endsWith('.py') && LOSES_PYTHON_PATH.test(withoutComments(path, text)),
  )
  if (task) return `a task in ${task.path} may run without Airflow's PYTHONPATH (if it has it, pass --backend plenum)`
  const unknown = withUnknownPythonPath(project, survey)
  return (
    unknown &&
    `the image of ${unknown.name} could not be asked for its PYTHONPATH: ${survey.observed.unasked?.why} (if it sets none, pass --backend plenum)`
  )
}

/** Returns a service whose image may set a PYTHONPATH that the compose file would replace. */
export function withUnknownPythonPath(project: Project, { observed }: Survey): Container | undefined {
  return observed.unasked && project.airflow().find((one) => !hasModule(one) && !showsPythonPath(one))
}

/** These base images set none. */
function showsPythonPath({ environment, dockerfile, image = '' }: Container): boolean {
  if (environment.has('PYTHONPATH')) return true
  const built = dockerfile === undefined ? `FROM ${image}` : decodeLossy(dockerfile)
  const base = [...built.matchAll(/^\s*FROM\s+(?:--\S+\s+)*(\S+)/gim)].at(-1)?.[1] ?? ''
  return /(?:^|\/)(?:apache\/airflow|python|debian|ubuntu)(?:[:@]|$)/.test(base) && !built.includes('PYTHONPATH')
}
