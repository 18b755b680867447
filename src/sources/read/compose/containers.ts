/** Resolves the container configuration of each service in a compose project. */
import { resolve } from 'node:path'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import type { TextFile } from '../text-files.ts'
import { dockerSettings } from './dockerfile.ts'
import type { ComposeOptions } from './index.ts'
import type { Build, Mount, PublishedPort } from './service.ts'
import { mergedServices } from './services.ts'
import { type Setting, settingsOf } from './setting.ts'
import { isPlenumEnvFile } from '../file-kind.ts'

export interface Container {
  readonly name: string
  readonly image: string | undefined
  /** The service's own `build` section, or the `build` section of another service that builds the same image. */
  readonly build: Build | undefined
  /** Undefined if the service has no build or the Dockerfile is missing. */
  readonly dockerfile: TextFile | undefined
  /** The build arguments. */
  readonly args: ReadonlyMap<string, Sensitive<string>>
  /** The entrypoint and the command, joined with a space. */
  readonly command: string
  /** Whether the service replaces the image's entry point. */
  readonly hasEntrypoint: boolean
  /** The variables from the Dockerfile, the env files and the service, applied in that order. Omits unset variables. */
  readonly environment: ReadonlyMap<string, Sensitive<string>>
  /**
   * The variables that are interpolated into each of the container's environment variables. For `URL: ${HOST}:${PORT}`,
   * this maps `URL` to `HOST` and `PORT`.
   */
  readonly takes: ReadonlyMap<string, readonly string[]>
  /**
   * The container's environment variables that cannot be interpolated, such as `${NAME:?}` when `NAME` is unset. Docker
   * compose rejects the project if there are any.
   */
  readonly lacking: readonly string[]
  /** The absolute paths of the service's own env files. */
  readonly envFiles: readonly string[]
  /** Those of the env files that Plenum writes. `environment` omits their variables. */
  readonly plenumFiles: readonly string[]
  readonly mounts: readonly Mount[]
  readonly ports: readonly PublishedPort[]
  readonly networks: readonly string[]
  readonly networkMode: string | undefined
  readonly isAirflow: boolean
  /** Whether the container may parse DAGs or run tasks. */
  readonly runsDags: boolean
}

const RUNS_DAGS = /\b(?:scheduler|worker|triggerer|dag-processor|standalone)\b/
const RUNS_NO_DAGS =
  /\b(?:webserver|api-?server|flower|init|cli|version|migrat\w+|upgrade|users? create|pytest|jupyter|streamlit)\b|^python\d? /

/**
 * Returns a container for each service. `files` are the compose files in `-f` order. Problems in the files are
 * ignored here, because `readCompose` reports them.
 */
export function readContainers(files: readonly TextFile[], options: ComposeOptions): readonly Container[] {
  const own = mergedServices(files, options)
  const containers = own.map(({ name, service, settings, build, dockerfile, command, airflow }): Container => {
    const { image, mounts, ports, networks, networkMode } = service
    const built = dockerfile === undefined ? [] : (dockerSettings(dockerfile).groups.at(-1)?.settings ?? [])
    const isAirflow = airflow === 'yes'
    const envFiles = service.envFiles.uses.map(({ folder, path }) => resolve(folder, path))
    const signs = [command, name.replaceAll('_', '-')]
    return {
      name,
      image: image?.text,
      build,
      dockerfile,
      args: new Map(settingsOf(service.args).flatMap(valueOf)),
      command,
      hasEntrypoint: service.commands.has('entrypoint'),
      environment: new Map([...built, ...settings].flatMap(valueOf)),
      takes: new Map(settings.map(({ name: one, written }) => [one, written.kind === 'text' ? written.used : [one]])),
      lacking: settings.flatMap(({ name: one, written }) =>
        written.kind === 'refused' && written.code === 'import-compose-variable' ? one : [],
      ),
      envFiles: envFiles.filter((path) => !isPlenumEnvFile(path)),
      plenumFiles: envFiles.filter(isPlenumEnvFile),
      mounts,
      ports,
      networks: networks.length > 0 ? networks : ['default'],
      networkMode,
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
