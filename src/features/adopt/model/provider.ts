/** Makes sure that Airflow's image has the HashiCorp provider. Without it, an Airflow that names the backend does not start. Pure. */
import { posix } from 'node:path'
import { NotEditable } from '../../../hub/index.ts'
import type { Draft } from './draft.ts'
import { NotWirable } from './step.ts'

export const PROVIDER = 'apache-airflow-providers-hashicorp'

/** Paths are relative to the project. */
export interface Image {
  readonly service: string
  readonly name: string | undefined
  readonly dockerfile: string | undefined
  readonly context: string
  /** The value of a build argument. */
  readonly argument: (name: string) => string | undefined
}

export interface ProviderOptions {
  /** Undefined if it is only guessed, because a pin could then replace Airflow. */
  readonly version: string | undefined
  /** The project's requirements.txt. */
  readonly requirements: string | undefined
  /** An image that has the provider already does not get it listed. */
  readonly avoidsBuilds?: boolean
  readonly exists: (path: string) => boolean
  /** The command that shows whether a service has the provider. */
  readonly check: (service: string) => string
}

/** Airflow's own images come with the provider, except for the slim ones. */
const HAS_PROVIDER = /(?:^|\/)apache\/airflow(?:$|@|:(?!slim|1\.))/
const NAMES_PROVIDER = /providers[-_]hashicorp|apache[-_]airflow\[[^\]]*hashicorp/i

/** @throws {NotEditable} */
export function provideImage(draft: Draft, image: Image, options: ProviderOptions): void {
  const { service, name = '', dockerfile, context } = image
  const text = dockerfile === undefined ? '' : draft.read(dockerfile).replaceAll(/^\s*#.*/gm, '')
  const base = dockerfile === undefined ? name : baseOf(text, image)
  const installed = installedLists(text)
    .map((path) => posix.join(context, path))
    .find((path) => options.exists(path))
  const requirements = dockerfile === undefined ? options.requirements : installed
  if (HAS_PROVIDER.test(base)) {
    // A pin could contradict the image's constraints.
    if (requirements !== undefined && options.avoidsBuilds !== true && !draft.read(requirements).includes('--hash='))
      requireProvider(draft, requirements, undefined)
    return
  }
  // A build that lacks its Dockerfile is reported as a defect.
  if (base === '' || installed !== undefined) return requireProvider(draft, requirements, options.version)
  const lists = ['pyproject.toml', 'Pipfile'].map((file) => posix.join(context, file)).filter(options.exists)
  if ([text, ...lists.map((file) => draft.read(file))].some((one) => NAMES_PROVIDER.test(one))) return
  if (dockerfile !== undefined && /apache\/airflow:slim/.test(base) && !/^USER +(?:root|0)\b(?![^]*^USER)/m.test(text))
    return draft.addLine(dockerfile, `RUN pip install --no-cache-dir ${PROVIDER}${pinOf(options.version)}`)
  throw new NotWirable(
    `nothing shows that the image of ${service} has ${PROVIDER}, without which Airflow would not start. Install it there, and name its version`,
    [options.check(service), 'plenum adopt --allow-dirty --provider VERSION'],
  )
}

/** The requirements that the Dockerfile gives to pip, as their paths in the build context may be. Those for tests come last. */
function installedLists(dockerfile: string): string[] {
  const copies = [...dockerfile.matchAll(/^\s*(?:COPY|ADD) +(.*)/gim)].map(([, line = '']) =>
    (line.match(/[^\s[\]",]+/g) ?? []).filter((word) => !word.startsWith('--')),
  )
  const lists = [...dockerfile.matchAll(/\s(?:-r|--requirement|pip sync)[ =]*["']?([^\s"';&]+\.(?:txt|in))/g)].flatMap(
    ([, path = '']) => {
      const name = posix.basename(path)
      const sources = copies.flatMap((words) =>
        words.slice(0, -1).flatMap((source) => {
          const isFile = [source, words.at(-1) ?? ''].some((one) => posix.basename(one) === name)
          return isFile ? source : [posix.join(source, path), posix.join(source, name)]
        }),
      )
      return [...sources, path]
    },
  )
  return lists.toSorted((a, b) => Number(/dev|test/.test(a)) - Number(/dev|test/.test(b)))
}

/** The image that the last stage is based on, with the build arguments filled in. */
function baseOf(dockerfile: string, { argument }: Image): string {
  const defaults = new Map([...dockerfile.matchAll(/^ARG +(\w+)=["']?([^\s"']*)/gim)].map(([, key, is]) => [key, is]))
  const stages = new Map<string | undefined, string>()
  let base = ''
  for (const [, written = '', stage] of dockerfile.matchAll(/^\s*FROM +(?:--\S+ +)*(\S+)(?: +as +(\S+))?/gim)) {
    const from = written.replaceAll(/\$\{?(\w+)\}?/g, (all, key: string) => argument(key) ?? defaults.get(key) ?? all)
    base = stages.get(from) ?? from
    stages.set(stage, base)
  }
  return base
}

/** Every provider takes this hvac. @throws {NotEditable} */
export function requireProvider(draft: Draft, file: string | undefined, version: string | undefined): void {
  if (file === undefined || NAMES_PROVIDER.test(draft.read(file).replaceAll(/#.*/g, ''))) return
  addRequirement(draft, file, PROVIDER, pinOf(version))
  addRequirement(draft, file, 'hvac', '>=1.1.0')
}

export function pinOf(version: string | undefined): string {
  return version === undefined ? '' : `==${version}${version.split('.').length < 3 ? '.*' : ''}`
}

/** @throws {NotEditable} */
export function addRequirement(draft: Draft, file: string, name: string, versions: string): void {
  const text = draft.read(file)
  if (new RegExp(String.raw`^${name.replaceAll('-', '[-_]')}(?![\w-])`, 'im').test(text)) return
  if (text.includes('--hash=')) throw new NotEditable(`${file} is generated: add ${name}${versions} to its source`)
  draft.addLine(file, name + versions)
}
