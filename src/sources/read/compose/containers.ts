/** Works out what each service of a compose project gets when it starts, and whether it runs Airflow. */
import { basename, dirname, resolve } from 'node:path'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import { decodeText, type TextFile } from '../text-files.ts'
import { containerEnvironment } from './container-environment.ts'
import { dockerSettings } from './dockerfile.ts'
import type { ComposeOptions } from './index.ts'
import { readProject } from './project.ts'
import { projectScope } from './scope.ts'
import type { Build, Mount, PublishedPort, Service } from './service.ts'
import { AIRFLOW_COMMAND, commandText } from './services.ts'
import { type Setting, settingsOf } from './setting.ts'

export interface Container {
  readonly name: string
  readonly image: string | undefined
  /** Its own, or that of the service that builds its image. */
  readonly build: Build | undefined
  /** Undefined if nothing is built, or the file is missing. */
  readonly dockerfile: TextFile | undefined
  /** The arguments of its build. */
  readonly args: ReadonlyMap<string, Sensitive<string>>
  /** Entry point and command. */
  readonly command: string
  /** From the Dockerfile, the env files and the service, in that order. It has no name that is left unset. */
  readonly environment: ReadonlyMap<string, Sensitive<string>>
  /** By name, the variables that a value in the compose file refers to. */
  readonly takes: ReadonlyMap<string, readonly string[]>
  /** The names whose value needs a variable that is not set. Docker compose refuses the project for them. */
  readonly lacking: readonly string[]
  /** Absolute paths. */
  readonly envFiles: readonly string[]
  readonly mounts: readonly Mount[]
  readonly ports: readonly PublishedPort[]
  readonly isAirflow: boolean
  /** Whether it may parse DAGs or run tasks. */
  readonly runsDags: boolean
}

const RUNS_DAGS = /\b(?:scheduler|worker|triggerer|dag-processor|standalone)\b/
const RUNS_NO_DAGS =
  /\b(?:webserver|api-?server|flower|init|cli|version|migrat\w+|upgrade|users? create|pytest|jupyter|streamlit)\b|^python\d? /
const AIRFLOW_IMAGE =
  /(?:^|\/)(?:apache\/airflow|(?:docker-|ap-)?airflow(?:-scheduler|-worker)?|astro-runtime)(?:[:@]|$)|astrocrpublic/
const FROM_AIRFLOW = /^\s*FROM\s.*(?:airflow|astro-runtime|astrocrpublic)/im

/** `files`: compose files in the order of `-f`. `readCompose` reports what is wrong with them. */
export function readContainers(files: readonly TextFile[], options: ComposeOptions): readonly Container[] {
  const [first] = files
  if (first === undefined) return []
  const scope = projectScope({ folder: dirname(first.path), findings: [], ...options })
  const { services } = readProject(files, scope)
  const builders = [...services.values()].filter(({ image, build }) => image !== undefined && build !== undefined)
  const containers = [...services].map(([name, service]): Container => {
    const { image, mounts, ports } = service
    const build = service.build ?? builders.find((other) => other.image?.text === image?.text)?.build
    // Docker also takes the default name in lower case.
    const names = build === undefined ? [] : [build.dockerfile, build.dockerfile.replace(/^Dockerfile$/, 'dockerfile')]
    const [dockerfile] = names.flatMap((one) => options.files.read(one, build?.context) ?? [])
    const built = dockerfile === undefined ? [] : (dockerSettings(dockerfile).groups.at(-1)?.settings ?? [])
    const settings = containerEnvironment(service, scope)
    const command = ['entrypoint', 'command'].flatMap((key) => service.commands.get(key) ?? []).map(commandText)
    const isAirflow = runsAirflow(service, command, settings, dockerfile && contentOf(dockerfile, build, options))
    const signs = [command.join(' '), name.replaceAll('_', '-')]
    return {
      name,
      image: image?.text,
      build,
      dockerfile,
      args: new Map(settingsOf(service.args).flatMap(valueOf)),
      command: command.join(' '),
      environment: new Map([...built, ...settings].flatMap(valueOf)),
      takes: new Map(settings.map(({ name: one, written }) => [one, written.kind === 'text' ? written.used : [one]])),
      lacking: settings.flatMap(({ name: one, written }) =>
        written.kind === 'refused' && written.code === 'import-compose-variable' ? one : [],
      ),
      envFiles: service.envFiles.uses.map(({ folder, path }) => resolve(folder, path)),
      mounts,
      ports,
      isAirflow,
      runsDags: isAirflow && (signs.some((one) => RUNS_DAGS.test(one)) || !signs.some((one) => RUNS_NO_DAGS.test(one))),
    }
  })
  if (containers.some(({ runsDags }) => runsDags)) return containers
  return containers.map((one) => ({ ...one, runsDags: one.isAirflow }))
}

function valueOf({ name, written }: Setting): [string, Sensitive<string>][] {
  return written.kind === 'refused' || written.value === undefined ? [] : [[name, written.value]]
}

/** What an image is built from: Airflow's image, another one into which Airflow is installed, or neither. */
type Content = 'airflow' | 'installed' | 'other'

function contentOf(dockerfile: TextFile, build: Build | undefined, { files }: ComposeOptions): Content | undefined {
  const { text } = decodeText(dockerfile)
  if (FROM_AIRFLOW.test(text)) return 'airflow'
  const named = text.match(/[\w./-]*(?:requirements[\w./-]*\.txt|pyproject\.toml|Pipfile)/g) ?? []
  const lists = [...named, ...named.map((path) => basename(path))].flatMap(
    (path) => files.read(path.replace(/^\/+/, ''), build?.context) ?? [],
  )
  if ([text, ...lists.map((file) => decodeText(file).text)].some((one) => /apache[-/]airflow/.test(one)))
    return 'installed'
  // Only Docker's own images, such as python, are known to lack Airflow.
  return /^\s*FROM\s+(?:--\S+\s+)*(?!--)\S*[/$]/im.test(text) ? undefined : 'other'
}

/** An env file is often shared with other services, so a setting of Airflow in one is weak evidence. */
function runsAirflow(
  { image, build, environment, mounts }: Service,
  command: readonly string[],
  settings: readonly Setting[],
  content: Content | undefined,
): boolean {
  if (AIRFLOW_IMAGE.test(image?.text ?? '')) return true
  const isSetting = ({ name }: Setting): boolean => name.startsWith('AIRFLOW__')
  const own = settingsOf(environment).filter(isSetting)
  const hasDags = mounts.some(({ target }) => /airflow\/dags(?:\/|$)/.test(target))
  const hasCommand = command.some((one) => AIRFLOW_COMMAND.test(one))
  if (content === 'airflow' && command.length === 0) return true
  if (content === 'airflow' || content === 'installed') return hasDags || hasCommand || settings.some(isSetting)
  if (hasCommand && (hasDags || settings.some(isSetting))) return true
  if (command.some((one) => /^airflow\b/.test(one)) || (build !== undefined && hasDags)) return true
  if (content === 'other') return false
  // Nothing is known of the image.
  return own.some(({ name }) => build !== undefined || name === 'AIRFLOW__CORE__EXECUTOR')
}
