/** Merges the services of a compose project, and marks those that run Airflow. */
import { basename, dirname } from 'node:path'
import { composeKindOf } from '../file-kind.ts'
import type { Finding } from '../found.ts'
import { decodeLossy, type TextFile, type TextFiles } from '../text-files.ts'
import { containerEnvironment } from './container-environment.ts'
import { instructionsOf } from './dockerfile-lines.ts'
import type { ComposeOptions } from './index.ts'
import { readProject } from './project.ts'
import { type ImageContent, type RunsAirflow, runsAirflow, type ServiceEvidence } from './runs-airflow.ts'
import { projectScope } from './scope.ts'
import type { Build, Service } from './service.ts'
import { type Setting, settingsOf } from './setting.ts'

export interface MergedService extends Pick<ServiceEvidence, 'name' | 'service' | 'settings'> {
  readonly build: Build | undefined
  readonly dockerfile: TextFile | undefined
  /** The service's own entrypoint and command, joined with a space. */
  readonly command: string
  readonly airflow: RunsAirflow
}

/** Accepts the same files as `readCompose`. Problems in them are added to `findings`, and the rest is still read. */
export function mergedServices(
  given: readonly TextFile[],
  options: ComposeOptions,
  findings: Finding[] = [],
): readonly MergedService[] {
  const files = given.filter(({ path }) => composeKindOf(path) === 'compose')
  const [first] = files
  if (first === undefined) return []
  const scope = projectScope({ folder: dirname(first.path), findings, ...options })
  const { services } = readProject(files, scope)
  const builders = [...services.values()].filter(({ image, build }) => image !== undefined && build !== undefined)
  const isShared = sharedSettings([...services.values()])
  return [...services].map(([name, service]) => {
    const build = service.build ?? builders.find((other) => other.image?.text === service.image?.text)?.build
    // Docker also accepts a lower-case `dockerfile` as the default name.
    const names = build === undefined ? [] : [build.dockerfile, build.dockerfile.replace(/^Dockerfile$/, 'dockerfile')]
    const [dockerfile] = names.flatMap((one) => options.files.read(one, build?.context) ?? [])
    const text = dockerfile && decodeLossy(dockerfile)
    const settings = containerEnvironment(service, scope)
    const command = commandOf(service)
    const content = text === undefined ? undefined : contentOf(text, build, options.files)
    const own = settingsOf(service.environment).filter((one) => !isShared(one))
    const evidence = { name, service, settings, own, content, command: command.trim() || commandIn(text ?? '') }
    const isNamed = options.airflowServices?.includes(name)
    const airflow = isNamed === undefined ? runsAirflow(evidence) : isNamed ? 'yes' : 'no'
    return { name, service, settings, build, dockerfile, command, airflow }
  })
}

/** Returns a test for the settings that reach services with different images, through an anchor or `extends`. */
function sharedSettings(services: readonly Service[]): (setting: Setting) => boolean {
  const placeOf = ({ name, spot }: Setting): string => `${spot.file.path}:${spot.line}:${name}`
  const images = new Map<string, Set<string>>()
  for (const { environment, image, build } of services)
    for (const place of settingsOf(environment).map(placeOf))
      images.set(place, new Set(images.get(place)).add(image?.text ?? `${build?.context} ${build?.dockerfile}`))
  return (setting) => (images.get(placeOf(setting))?.size ?? 0) > 1
}

function commandOf({ commands }: Service): string {
  const nodes = ['entrypoint', 'command'].flatMap((key) => commands.get(key)?.node ?? [])
  const words = nodes.flatMap((node) => (node.kind === 'list' ? node.items.map((item) => item.node) : node))
  return words.map((one) => (one.kind === 'scalar' ? one.text : '')).join(' ')
}

/** Returns the words of a Dockerfile's last `ENTRYPOINT` and `CMD`. */
function commandIn(dockerfile: string): string {
  const { instructions } = instructionsOf(dockerfile)
  const last = (wanted: string): string => instructions.findLast(({ keyword }) => keyword === wanted)?.rest ?? ''
  return `${last('ENTRYPOINT')} ${last('CMD')}`.replaceAll(/[\s[\]",]+/g, ' ').trim()
}

function contentOf(dockerfile: string, build: Build | undefined, files: TextFiles): ImageContent | undefined {
  if (/^\s*FROM\s.*(?:airflow|astro-runtime|astrocrpublic)/im.test(dockerfile)) return 'airflow'
  const named = dockerfile.match(/[\w./-]*(?:requirements[\w./-]*\.txt|pyproject\.toml|Pipfile)/g) ?? []
  const lists = [...named, ...named.map((path) => basename(path))].flatMap(
    (path) => files.read(path.replace(/^\/+/, ''), build?.context) ?? [],
  )
  const texts = [dockerfile, ...lists.map((file) => decodeLossy(file))]
  if (texts.some((one) => /apache[-/]airflow(?!-client)/.test(one))) return 'installed'
  // Docker's official images, such as `python`, do not contain Airflow. Any other base image might.
  return /^\s*FROM\s+(?:--\S+\s+)*(?!--)\S*[/$]/im.test(dockerfile) ? undefined : 'other'
}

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

/** Lists where each service's variables are set, so that the clean-up keeps those that other programs need. */
export function readServices(files: readonly TextFile[], options: ComposeOptions): readonly ServiceReader[] {
  return mergedServices(files, options).map(({ name, airflow, settings }) => ({
    name,
    mayRunAirflow: airflow !== 'no',
    variables: settings.map(variableOf),
  }))
}

function variableOf({ name, written, spot, hides }: Setting): ServiceVariable {
  const places = [spot, ...hides].map(({ file, line }) => ({ file: file.path, line }))
  return { name, places, takes: written.kind === 'text' ? written.used : written.kind === 'bare' ? [name] : [] }
}
