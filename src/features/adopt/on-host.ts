/**
 * An Airflow that is installed on this machine and started from a shell. If the project has no airflow.cfg, no file gets
 * settings: `plenum run` supplies them at each start.
 *
 * Invariant: values leave their files only if `plenum run` can start that Airflow, and replaces no other backend in it.
 */
import { existsSync } from 'node:fs'
import { isAbsolute, join, posix, relative } from 'node:path'
import { isShellSafe } from './model/shell-env.ts'
import { PROVIDER } from './model/provider.ts'
import { formatOf, settingsInText } from './model/settings.ts'
import { NotWirable } from './model/step.ts'
import { type HubPlace, KWARGS, leadsToHub } from './model/wiring.ts'
import { shellQuote } from '../../airflow/index.ts'
import { BACKEND } from '../../airflow/settings.ts'
import { readingCode } from '../../sources/clean-up/index.ts'
import type { CodeFile } from '../../sources/dags/index.ts'
import type { FoundAirflow } from '../../core/runtime/find-python.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { Facts } from '../doctor/index.ts'
import { NotEditable } from '../../hub/index.ts'
import { decodeText } from '../../sources/read/index.ts'
import { defaultAirflowHome, filesNamed } from '../import/index.ts'
import { folderOf } from './load-dags.ts'
import { NO_STORES, processesOf } from './processes.ts'
import type { Project } from './project.ts'

/** The part of the survey that is needed here. */
interface Surveyed {
  readonly installed: FoundAirflow | undefined
  readonly facts: Facts
  readonly code: readonly CodeFile[]
  readonly early: OpenHub
}

const AGAIN = 'plenum adopt --allow-dirty'
const DAGS_FOLDER = 'AIRFLOW__CORE__DAGS_FOLDER'

/** A variable of the shell, else of the project's env files. */
function variableOf(project: Project, name: string): string | undefined {
  return project.env.get(name) || inEnvFiles(project, name)
}

function inEnvFiles(project: Project, name: string): string | undefined {
  return processesOf(project, NO_STORES)[0]?.environment.get(name)?.reveal() || undefined
}

/** The home that the project has for Airflow, relative to it. */
function ownHome(project: Project): string | undefined {
  const {
    kind,
    home,
    files: [cfg = ''],
  } = project.deployment
  if (kind === 'cfg') return posix.dirname(cfg) === 'config' ? home : posix.dirname(cfg)
  if (variableOf(project, 'AIRFLOW_HOME') !== undefined) return undefined
  return ['.', 'airflow'].find((folder) => existsSync(project.at(join(folder, 'airflow.db'))))
}

/** Absolute. Undefined if an env file names a folder that does not exist here, such as `$(pwd)`. */
export function airflowHomeOf(project: Project): string | undefined {
  const named = ownHome(project) ?? variableOf(project, 'AIRFLOW_HOME')
  if (named === undefined || project.env.get('AIRFLOW_HOME') === named)
    return project.at(defaultAirflowHome({ processEnv: project.env.all() }))
  return [project.at(named)].find(existsSync)
}

const STARTS_AIRFLOW = /^(?!.*\bplenum run\b).*\bairflow["']? +(?:standalone|scheduler|dag-processor|celery worker)\b/m

/** @throws {NotEditable} */
export function requireRunnable(project: Project, { installed, facts, code }: Surveyed, place: HubPlace): void {
  if (facts.hasAirflowImage)
    throw new NotEditable('it runs in a container that no compose file, Astro project or chart values here start')
  if (installed === undefined)
    throw new NotEditable(
      'no file here starts it, and there is no `airflow` on PATH. If you start it on this machine, activate its virtualenv and run adopt again: `plenum run` then starts it with Vault',
    )
  const { python, airflow, provider } = installed
  if (provider === undefined)
    throw new NotWirable(`Airflow ${airflow} lacks the provider that \`plenum run\` needs. Install it`, [
      [python, '-m', 'pip', 'install', `apache-airflow==${airflow}`, PROVIDER].map(shellQuote).join(' '),
      AGAIN,
    ])
  const script = readingCode(code).find(({ path, text }) => !/\.(?:py|txt)$/.test(path) && STARTS_AIRFLOW.test(text))
  if (script !== undefined)
    throw new NotEditable(
      `${script.path} starts it without Vault. Put \`plenum run --\` before each airflow command there, and run adopt again`,
    )
  const path = variableOf(project, 'AIRFLOW_CONFIG') ?? join(airflowHomeOf(project) ?? '', 'airflow.cfg')
  const cfg = filesNamed(new Map()).read(project.at(path))
  const options = new Map(cfg === undefined ? [] : settingsInText('airflow.cfg', decodeText(cfg).text))
  const setting = (name: string): string => variableOf(project, name) ?? options.get(name) ?? ''
  const backend = setting('AIRFLOW__SECRETS__BACKEND')
  if (backend !== '' && !(backend === BACKEND && leadsToHub(setting(KWARGS) || setting(`${KWARGS}_CMD`), place)))
    throw new NotWirable(
      `its environment or ${path} sets another secrets backend, which \`plenum run\` would replace. Import its secrets, and remove that setting`,
      [AGAIN],
    )
}

/** The commands that start Airflow, in the project's folder. `through` is the `plenum run` command, if it needs one. */
export function startOnHost(project: Project, survey: Surveyed, through?: string): string[] {
  const here = (path: string): string => {
    const inside = relative(project.folder, project.at(path))
    if (isAbsolute(path) && inside.startsWith('..')) return shellQuote(path)
    return inside === '' ? '"$PWD"' : `"$PWD"/${shellQuote(inside)}`
  }
  const exported = (name: string, path: string | undefined): string[] =>
    path === undefined ? [] : [`export ${name}=${here(path)}`]
  // A new terminal lacks what only this shell has.
  const ofShell = (name: string): string | undefined =>
    (inEnvFiles(project, name) === undefined && project.env.get(name)) || undefined
  const home = ownHome(project)
  const { kind, files } = project.deployment
  const cfg = files.find((file) => kind === 'cfg' && posix.dirname(file) !== home)
  const dags = folderOf(project, 'dags', survey.facts.dags.files)
  const needsDags = kind !== 'cfg' && existsSync(dags) && variableOf(project, DAGS_FOLDER) === undefined
  // `airflow standalone` came with 2.2.
  const isOld = /^2\.[01](?!\d)/.test(survey.installed?.airflow ?? survey.early.hub.airflow.version)
  const airflow = `airflow ${isOld ? 'scheduler' : 'standalone'}`
  return [
    ...loadEnvFiles(project),
    ...exported('AIRFLOW_HOME', home ?? ofShell('AIRFLOW_HOME')),
    ...exported('AIRFLOW_CONFIG', cfg),
    ...exported(DAGS_FOLDER, needsDags ? dags : ofShell(DAGS_FOLDER)),
    through === undefined ? `${airflow}  # or restart it, if it runs` : `${through} -- ${airflow}`,
  ]
}

/** Neither Airflow nor `plenum run` reads an env file, and some values stay there. The first file wins. */
function loadEnvFiles(project: Project): string[] {
  const files = project.settings.filter((path) => formatOf(path) === 'env').reverse()
  return files.flatMap((path) => {
    const { text } = decodeText(project.draftedFile(path))
    if (settingsInText(path, text).length === 0) return []
    return isShellSafe(text)
      ? `set -a; . ${shellQuote(`./${path}`)}; set +a`
      : `# load ${path} as you did before: Airflow does not read it, and a shell would misread it`
  })
}
