/**
 * Handles an Airflow that is installed on this machine and started from a shell. No settings are written to files.
 * Instead, `plenum run` supplies them at each start.
 *
 * Invariant: values stay in their files if `plenum run` cannot start this Airflow, or if Airflow already has another
 * secrets backend.
 */
import { existsSync } from 'node:fs'
import { isAbsolute, posix, relative } from 'node:path'
import { isShellSafe } from './model/shell-env.ts'
import { PROVIDER } from '../model/provider.ts'
import { formatOf, settingsInText } from '../model/settings.ts'
import { NotWirable, rerunAdopt } from '../model/step.ts'
import { type HubVaultLocation, importVaultCommands, leadsToHub } from '../model/wiring.ts'
import { jsonObjectOf, shellQuote } from '../../../airflow/index.ts'
import { importBackend, otherBackends } from '../../../airflow/other-backend.ts'
import { readingCode } from '../../../sources/clean-up/index.ts'
import type { CodeFile } from '../../../sources/dags/index.ts'
import type { FoundAirflow } from '../../../core/runtime/find-python.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import type { Facts } from '../../doctor/index.ts'
import { NotEditable } from '../../../hub/index.ts'
import { decodeText } from '../../../sources/read/index.ts'
import { folderOf } from '../project/container-files.ts'
import type { Project } from '../project/project.ts'
import { variableOf, inEnvFiles, ownHome, hostConfig, ownConfig } from '../project/host-airflow.ts'
import { commandLine, plenum } from '../../../base/findings/command-line.ts'

/** The subset of `Survey` that this module needs. */
interface Surveyed {
  readonly installed: FoundAirflow | undefined
  readonly facts: Facts
  readonly code: readonly CodeFile[]
  readonly early: OpenHub
}

const DAGS_FOLDER = 'AIRFLOW__CORE__DAGS_FOLDER'

const STARTS_AIRFLOW = /^(?!.*\bplenum run\b).*\bairflow["']? +(?:standalone|scheduler|dag-processor|celery worker)\b/m

/** @throws {NotEditable} */
export function requireRunnable(project: Project, { installed, facts, code }: Surveyed, place: HubVaultLocation): void {
  if (facts.hasAirflowImage)
    throw new NotEditable(
      'Airflow runs in a container, but Plenum found no compose service, Astro project or chart values for it. If a compose file has it, name each of its services with --airflow-service',
    )
  if (installed === undefined)
    throw new NotEditable(
      `no file in the project starts Airflow, and \`airflow\` is not on PATH. If you run Airflow on this machine, activate its virtualenv and run ${plenum('adopt')} again. If it runs in Docker Compose, name its services with --airflow-service`,
    )
  const { python, airflow, provider } = installed
  if (provider === undefined)
    throw new NotWirable(
      `Airflow ${airflow} does not have the HashiCorp provider, which ${plenum('run')} requires. Install the provider`,
      [
        [python, '-m', 'pip', 'install', `apache-airflow==${airflow}`, PROVIDER].map(shellQuote).join(' '),
        rerunAdopt(),
      ],
    )
  const script = readingCode(code).find(({ path, text }) => !/\.(?:py|txt)$/.test(path) && STARTS_AIRFLOW.test(text))
  if (script !== undefined)
    throw new NotWirable(
      `${script.path} starts Airflow without Vault. Prefix each airflow command in that file with \`${commandLine('run')} --\`, then run`,
      [rerunAdopt()],
    )
  const { path, options } = hostConfig(project)
  const setting = (name: string): string => variableOf(project, name) ?? options.get(name) ?? ''
  const [other] = otherBackends(setting, (kwargs) => leadsToHub(kwargs, place))
  if (other !== undefined)
    throw new NotWirable(
      `another secrets backend is configured in Airflow's environment or in ${path}, and ${plenum('run')} would replace it. Import that backend's secrets, then remove its setting`,
      [
        ...(other.isVault ? importVaultCommands(jsonObjectOf(setting(`${other.variable}_KWARGS`))) : [importBackend()]),
        rerunAdopt(),
      ],
    )
}

/**
 * Returns the commands that start Airflow from the project's folder. `through` is the `plenum run` prefix, if one is
 * needed.
 */
export function startOnHost(project: Project, survey: Surveyed, through?: string): string[] {
  const here = (path: string): string => {
    const inside = relative(project.folder, project.at(path))
    if (isAbsolute(path) && inside.startsWith('..')) return shellQuote(path)
    return inside === '' ? '"$PWD"' : `"$PWD"/${shellQuote(inside)}`
  }
  const exported = (name: string, path: string | undefined): string[] =>
    path === undefined ? [] : [`export ${name}=${here(path)}`]
  // Variables that are set only in this shell must be exported again in a new terminal.
  const ofShell = (name: string): string | undefined =>
    (inEnvFiles(project, name) === undefined && project.env.get(name)) || undefined
  const home = ownHome(project)
  const config = ownConfig(project)
  const dags = folderOf(project, 'dags', survey.facts.dags.files)
  const configured = hostConfig(project).options.get(DAGS_FOLDER)
  // Airflow writes a default into airflow.cfg, but does not create that folder.
  const isConfigured = project.deployment.kind === 'cfg' || (configured && existsSync(project.at(configured)))
  const needsDags = !isConfigured && existsSync(dags) && variableOf(project, DAGS_FOLDER) === undefined
  // `airflow standalone` was added in Airflow 2.2.
  const isOld = /^2\.[01](?!\d)/.test(survey.installed?.airflow ?? survey.early.hub.airflow.version)
  const airflow = `airflow ${isOld ? 'scheduler' : 'standalone'}`
  return [
    ...loadEnvFiles(project),
    ...exported('AIRFLOW_HOME', home ?? ofShell('AIRFLOW_HOME')),
    ...exported('AIRFLOW_CONFIG', config && posix.dirname(config) !== home ? config : undefined),
    ...exported(DAGS_FOLDER, needsDags ? dags : ofShell(DAGS_FOLDER)),
    through === undefined ? `${airflow}  # or restart it, if it is already running` : `${through} -- ${airflow}`,
  ]
}

/**
 * Returns shell commands that load the env files. The commands are needed because some values remain in those files,
 * and neither Airflow nor `plenum run` reads env files. The first file takes precedence.
 */
function loadEnvFiles(project: Project): string[] {
  const files = project.settings.filter((path) => formatOf(path) === 'env').reverse()
  return files.flatMap((path) => {
    const text = decodeText(project.draftedFile(path))
    if (settingsInText(path, text).length === 0) return []
    return isShellSafe(text)
      ? `set -a; . ${shellQuote(`./${path}`)}; set +a`
      : `# load ${path} your usual way: Airflow does not read this file itself, and the file is not safe to source in a shell`
  })
}
