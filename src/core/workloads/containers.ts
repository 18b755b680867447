/** Chooses the containers to ask: one for each component, team and configuration of one Compose project. */
import type { ComposeLocation } from '../../hub/index.ts'
import { BACKEND_VARIABLE, WAIT_FILE } from '../../airflow/settings.ts'
import type { InspectedContainer } from '../docker/inspect.ts'
import { isProject } from '../docker/project.ts'
import { componentOfCommand, componentOfName } from './components.ts'
import { isOfOtherEnvironment, isOfOwner, type Owner, type RoleFolder, roleFoldersIn, teamOf } from './role-folders.ts'
import type { Component, Obstacle, Workload } from './workload.ts'

/** The files of all locations are absolute paths. */
export interface ContainerSearch {
  readonly owner: Owner
  readonly location: ComposeLocation
  /** The locations of the hub's other environments. */
  readonly others: readonly ComposeLocation[]
  readonly isInCheckout: (folder: string) => boolean
  /** Leaves out the containers of other teams. */
  readonly team?: string | undefined
}

export interface ChosenContainers {
  readonly chosen: readonly (Omit<Workload, 'runPython'> & Pick<InspectedContainer, 'id'>)[]
  readonly obstacles: readonly Obstacle[]
}

type AirflowContainer = InspectedContainer & { readonly component: Component }

const START = 'start Airflow with `docker compose up -d` or `astro dev start`'
const HELPER = /(?:^|[_-])(?:init\w*|cli|flower|migrat\w+|setup|db|postgres\w*|mysql|redis)(?:[_-]|$)/

export function chooseContainers(all: readonly InspectedContainer[], search: ContainerSearch): ChosenContainers {
  const { owner, location, others } = search
  const airflow = all.flatMap((one) => {
    const isListed = location.services?.includes(one.service)
    const component = componentOf(one) ?? (isListed === true ? 'all' : undefined)
    return component === undefined || isListed === false || !isProject(one.project, { name: location.project })
      ? []
      : { ...one, component }
  })
  // A container that mounts this environment's credentials is ours, however it was started. Without one, the location
  // decides: Airflow may have been started before it was connected to Vault.
  const wired = airflow.filter((one) => roleFoldersOf(one).some((folder) => isOfOwner(folder, owner)))
  const foreign = new Set(airflow.filter((one) => isOfOtherEnvironment(roleFoldersOf(one), owner)).map(projectKey))
  const located = airflow.filter((one) => fit(one, location, search) > 0 && !foreign.has(projectKey(one)))
  const candidates = wired.length > 0 ? wired : located
  const running = candidates.filter(({ status }) => status === 'running')
  const found = running.length > 0 ? running : candidates
  const keys = new Set(found.map(projectKey))
  if (keys.size === 0)
    return none(
      'not-running',
      `no Airflow container found for ${owner.environment}`,
      `${START}, or set files or services under airflow_location.compose`,
    )
  const isContested = found.some((one) => others.some((other) => fit(one, other, search) >= fit(one, location, search)))
  if (wired.length === 0 && (keys.size > 1 || isContested)) {
    const names = [...new Set(found.map(({ project }) => project.name))].sort().join(', ')
    return none(
      'no-location',
      `cannot tell which Compose project belongs to ${owner.environment} (found: ${names})`,
      'set airflow_location.compose.project in plenum.yaml',
    )
  }
  return distinct(
    airflow.filter((one) => keys.has(projectKey(one))),
    search,
  )
}

export function roleFoldersOf({ mounts, variables }: InspectedContainer): RoleFolder[] {
  const settings = [...variables].flatMap(([name, value]) => (BACKEND_VARIABLE.test(name) ? value.reveal() : []))
  return roleFoldersIn([...mounts.map(({ source }) => source), ...settings])
}

function none(cause: Obstacle['cause'], message: string, hint: string): ChosenContainers {
  return { chosen: [], obstacles: [{ cause, message, hint }] }
}

/** Two checkouts in folders of the same name have the same project name. */
function projectKey({ project }: InspectedContainer): string {
  return `${project.name} ${project.folder}`
}

/** Returns 0 if the location does not describe the container. A more specific location gets a higher number. */
function fit(
  one: InspectedContainer,
  { files = [], project, services }: ComposeLocation,
  search: ContainerSearch,
): number {
  if (files.length === 0 && !search.isInCheckout(one.project.folder)) return 0
  if (!isProject(one.project, { name: project, files }) || services?.includes(one.service) === false) return 0
  return project === undefined ? 1 + files.length : Number.POSITIVE_INFINITY
}

export function componentOf(container: InspectedContainer): Component | undefined {
  const { service, entrypoint, command, isAirflowImage, variables, status } = container
  const hasAirflowVariables = [...variables.keys()].some((name) => /^AIRFLOW_(?:_|HOME$)/.test(name))
  const roleFolders = roleFoldersOf(container)
  if (entrypoint.includes(WAIT_FILE)) return undefined
  const explicit = componentOfCommand(`${entrypoint} ${command}`)
  if (explicit !== undefined || !(isAirflowImage || hasAirflowVariables)) return explicit
  // The entry point of Airflow's image passes its arguments to `airflow`.
  const passed = componentOfCommand(`airflow ${command}`)
  if (passed !== undefined || HELPER.test(service) || /\bflower\b/.test(command)) return passed
  // A start script hides the component. Variables alone prove nothing, since any service may share Airflow's env file.
  if (isAirflowImage || roleFolders.some(({ role }) => /^(?:airflow|team-)/.test(role)) || service === 'airflow')
    return componentOfName(service) ?? (status === 'exited' ? undefined : 'all')
  return /airflow|^(?:scheduler|triggerer|dag.processor)$/.test(service) ? componentOfName(service) : undefined
}

function distinct(
  containers: readonly AirflowContainer[],
  { owner, location, team }: ContainerSearch,
): ChosenContainers {
  const chosen = new Map<string, ChosenContainers['chosen'][number]>()
  const obstacles = (location.services ?? [])
    .filter((name) => !containers.some(({ service }) => service === name))
    .map((name): Obstacle => ({ cause: 'not-running', message: `service ${name} has no container`, hint: START }))
  for (const one of containers.toSorted((a, b) => a.service.localeCompare(b.service, 'en') || a.number - b.number)) {
    const { id, component, status } = one
    const roleFolders = roleFoldersOf(one)
    const project = teamOf(one.command, roleFolders, owner)
    if (team !== undefined && (project ?? team) !== team) continue
    const name = nameOf(one, containers)
    const key = JSON.stringify([component, project, one.configuration])
    if (status !== 'running') obstacles.push(notRunning(name, one))
    else if (isOfOtherEnvironment(roleFolders, owner))
      obstacles.push({
        cause: 'failed',
        message: `${name} has the credentials of another environment`,
        hint: "recreate it, or list this environment's services in airflow_location.compose.services",
      })
    else if (!chosen.has(key)) chosen.set(key, { id, name, component, project })
  }
  if (chosen.size + obstacles.length === 0) return none('not-running', `no container runs project ${team}`, START)
  return { chosen: [...chosen.values()], obstacles }
}

function nameOf({ project, service, number }: InspectedContainer, all: readonly InspectedContainer[]): string {
  const prefix = all.some((one) => one.project.name !== project.name) ? `${project.name}-` : ''
  const suffix = all.some((one) => one.service === service && one.number !== number) ? `-${number}` : ''
  return `container ${prefix}${service}${suffix}`
}

function notRunning(name: string, { id, status }: InspectedContainer): Obstacle {
  const short = id.slice(0, 12)
  const state = status === 'paused' || status === 'restarting' ? status : 'stopped'
  const hints = {
    paused: `resume it with \`docker unpause ${short}\``,
    restarting: `see why with \`docker logs ${short}\`. If it has recovered, check again in two minutes`,
    stopped: `${START}, or remove the container if it is no longer used`,
  }
  return { cause: 'not-running', message: `${name} is ${state}`, hint: hints[state] }
}
