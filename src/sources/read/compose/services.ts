/**
 * Lists the services of compose files: whether each may run Airflow, and which places set the variables that its
 * containers get. A clean-up asks this before it removes a variable, because another program may read it.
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
  /** Every place that sets it, even if another one hides it: absolute path and line. */
  readonly places: readonly { readonly file: string; readonly line: number }[]
  /** Variables of `.env` or of the environment that its value refers to. */
  readonly takes: readonly string[]
}

export interface ServiceReader {
  readonly name: string
  /** False where it runs another program, which does not read what is meant for Airflow. */
  readonly mayRunAirflow: boolean
  readonly variables: readonly ServiceVariable[]
}

/** Takes the same files as `readCompose`, which says what is wrong with them. */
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

/** Commands of Airflow, which its image runs without the word `airflow` before them. */
export const AIRFLOW_COMMAND: RegExp =
  /\bairflow\b|^\W*(?:api-server|celery|dag-processor|db|scheduler|standalone|triggerer|webserver|worker)\b/

/** An image that is built here, or that gets settings of Airflow, may well be one of Airflow's. */
function mayRunAirflow({ image, commands }: Service, settings: readonly Setting[]): boolean {
  if (image === undefined || /airflow|astro/i.test(image.text)) return true
  if (settings.some(({ name }) => name.startsWith('AIRFLOW__'))) return true
  return [...commands.values()].some((command) => AIRFLOW_COMMAND.test(commandText(command)))
}

export function commandText({ node }: Command): string {
  const words = node.kind === 'list' ? node.items.map((item) => item.node) : [node]
  return words.map((one) => (one.kind === 'scalar' ? one.text : '')).join(' ')
}
