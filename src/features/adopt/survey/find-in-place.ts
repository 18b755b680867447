/** Reads Airflow's current Vault settings from the project, to decide whether it is adopted in place. */
import { existsSync } from 'node:fs'
import { usageError } from '../../../base/findings/failure.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import { type EnvironmentOptions, HUB_FILE, peekHub } from '../../../core/runtime/open-hub.ts'
import { reachOf } from '../../../sources/clean-up/index.ts'
import { readHelm } from '../../../sources/read/index.ts'
import { type ChartOptions, chartFlags } from '../project/chart-release.ts'
import { configuredSettings, plainEnvironment } from '../project/processes.ts'
import type { Project } from '../project/project.ts'
import { KWARGS } from '../model/wiring.ts'
import { hostConfig } from '../project/host-airflow.ts'
import { chooseInPlace, type InPlace } from '../in-place/model/choice.ts'
import { type OwnBackend, ownBackends, type Settings } from '../in-place/model/own-backend.ts'

interface Options extends ChartOptions, EnvironmentOptions {
  readonly skip?: readonly string[] | undefined
  readonly wired?: boolean | undefined
  readonly removeOld?: boolean | undefined
  readonly removeRows?: boolean | undefined
}

/** Returns undefined for an ordinary adoption. @throws {CommandError} */
export function findInPlace(project: Project, options: Options): InPlace | undefined {
  const { environment, vaultAddress, wired, skip = [] } = options
  const found = { folder: project.folder, file: project.at(HUB_FILE) }
  const hub = existsSync(found.file) ? peekHub(found, options) : undefined
  // Opening the hub reports what is wrong with plenum.yaml.
  if (existsSync(found.file) && hub === undefined) return undefined
  // An ordinary adoption replaces the project's own dev server.
  const devServers = vaultAddress === undefined ? project.devServers() : []
  const backends = backendsOf(project).filter(({ url }) => !url || !devServers.includes(new URL(url).hostname))
  const target = hub?.environments.get(environment)
  const mayMove = skip.includes('wiring')
  const inPlace = wired === true ? undefined : chooseInPlace({ ...options, backends, target, mayMove })
  const [flag] = chartFlags(options)
  if (inPlace === undefined && flag !== undefined && project.deployment.kind !== 'helm')
    throw usageError(
      `${flag[0]} applies only to a Helm chart, or to an Airflow that already reads Vault with its own login`,
      'specify the compose or values files with --file, or declare the environment in plenum.yaml (docs/operate/existing-vault.md)',
    )
  if (inPlace?.keepsLogin === true && (options.removeOld || options.removeRows || options.teams))
    throw usageError(
      '--remove-old, --remove-rows and --teams cannot be used while Airflow keeps its own Vault login',
      'to move the rows of a compose project and then delete them, add --wired to --remove-rows',
    )
  return inPlace
}

export function backendsOf(project: Project): OwnBackend[] {
  return settingsOf(project).flatMap(ownBackends)
}

/** Returns the settings of each Airflow process. A variable overrides airflow.cfg. */
function settingsOf(project: Project): Settings[] {
  const { kind, files } = project.deployment
  if (kind === 'helm') {
    const values = files.map((path) => project.draftedFile(path))
    const { environment = new Map(), backendArguments = [] } = readHelm(values, project.valuesLayers())
    // A command or a Secret's name is not JSON, so it counts as kwargs that the files do not show.
    return backendArguments
      .filter((one) => reachOf(one) !== 'own')
      .map(({ text }) => revealed([...environment, [KWARGS, text]]))
  }
  if (project.hasContainers) {
    const configured = configuredSettings(project)
    return project.airflow().map(({ environment }) => new Map([...configured, ...revealed(environment)]))
  }
  // The shell's VAULT_ADDR is the user's own, and says nothing about Airflow.
  const inShell = Object.keys(project.env.all()).flatMap((name) => {
    const value = name.startsWith('AIRFLOW__') ? project.env.get(name) : undefined
    return value === undefined ? [] : [[name, value] as const]
  })
  const configured = kind === 'cfg' ? configuredSettings(project) : hostConfig(project).options
  return [new Map([...configured, ...revealed(plainEnvironment(project)), ...inShell])]
}

function revealed(variables: Iterable<readonly [string, Sensitive<string>]>): Settings {
  return new Map([...variables].map(([name, value]) => [name, value.reveal()]))
}
