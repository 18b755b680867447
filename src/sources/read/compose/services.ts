/**
 * Lists the services in compose files. For each service, records whether it may run Airflow and where its environment
 * variables are set. Before Plenum removes an imported variable from a file, it checks this list for other programs
 * that may need the variable.
 */
import { dirname } from 'node:path'
import type { TextFile } from '../text-files.ts'
import type { ComposeOptions } from './index.ts'
import { containerEnvironment } from './container-environment.ts'
import { kindOf } from './file-kind.ts'
import { readProject } from './project.ts'
import { projectScope } from './scope.ts'
import type { Command, Service } from './service.ts'
import type { Setting } from './setting.ts'

export interface ServiceVariable {
  readonly name: string
  /** The absolute path and line of every definition of the variable, including overridden ones. */
  readonly places: readonly { readonly file: string; readonly line: number }[]
  /** The variables from `.env` or the process environment that the value refers to. */
  readonly takes: readonly string[]
}

export interface ServiceReader {
  readonly name: string
  /** False if the service runs another program, which does not read Airflow's configuration. */
  readonly mayRunAirflow: boolean
  readonly variables: readonly ServiceVariable[]
}

/**
 * Lists the services. Accepts the same files as `readCompose`, and leaves it to `readCompose` to report problems in
 * them.
 */
export function readServices(given: readonly TextFile[], options: ComposeOptions): readonly ServiceReader[] {
  const files = given.filter(({ path }) => kindOf(path) === 'compose')
  const [first] = files
  if (first === undefined) return []
  const scope = projectScope({ folder: dirname(first.path), findings: [], ...options })
  return [...readProject(files, scope).services].map(([name, service]) => {
    const settings = containerEnvironment(service, scope)
    return { name, mayRunAirflow: mayRunAirflow(service, settings), variables: settings.map(variableOf) }
  })
}

function variableOf({ name, written, spot, hides }: Setting): ServiceVariable {
  const places = [spot, ...hides].map(({ file, line }) => ({ file: file.path, line }))
  return { name, places, takes: written.kind === 'text' ? written.used : written.kind === 'bare' ? [name] : [] }
}

/** Matches an Airflow command. The Airflow image also accepts subcommands without the leading `airflow`. */
export const AIRFLOW_COMMAND: RegExp =
  /\bairflow\b|^\W*(?:api-server|celery|dag-processor|db|scheduler|standalone|triggerer|webserver|worker)\b/

/**
 * Checks whether a service could be running Airflow. This includes any service that has a locally built image or an
 * `AIRFLOW__` setting.
 */
function mayRunAirflow({ image, commands }: Service, settings: readonly Setting[]): boolean {
  if (image === undefined || /airflow|astro/i.test(image.text)) return true
  if (settings.some(({ name }) => name.startsWith('AIRFLOW__'))) return true
  return [...commands.values()].some((command) => AIRFLOW_COMMAND.test(commandText(command)))
}

export function commandText({ node }: Command): string {
  const words = node.kind === 'list' ? node.items.map((item) => item.node) : [node]
  return words.map((one) => (one.kind === 'scalar' ? one.text : '')).join(' ')
}
