/**
 * Ensures that Airflow's image has the HashiCorp provider. Without it, Airflow fails to start once the Vault backend is
 * configured. Pure.
 */
import { posix } from 'node:path'
import { NotEditable } from '../../../hub/index.ts'
import type { Draft } from './draft.ts'
import { NotWirable } from './step.ts'

export const PROVIDER = 'apache-airflow-providers-hashicorp'

/** A service's container image. Paths are relative to the project. */
export interface Image {
  readonly service: string
  readonly name: string | undefined
  readonly dockerfile: string | undefined
  readonly context: string
  /** Returns the value of a build argument. */
  readonly argument: (name: string) => string | undefined
}

export interface ProviderOptions {
  /** The provider version to pin, if it is known for certain. A wrong pin could make pip replace Airflow. */
  readonly version: string | undefined
  /** The project's requirements.txt. */
  readonly requirements: string | undefined
  /**
   * If true, leaves the requirements file unchanged when the image already includes the provider. This avoids a
   * rebuild.
   */
  readonly avoidsBuilds?: boolean
  readonly exists: (path: string) => boolean
  /** Returns the command that checks whether a service has the provider installed. */
  readonly check: (service: string) => string
}

/** The official Airflow images include the provider, except for the slim ones. */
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
    // Do not pin the version, because a pin could conflict with the image's constraints.
    if (requirements !== undefined && options.avoidsBuilds !== true && !draft.read(requirements).includes('--hash='))
      requireProvider(draft, requirements, undefined)
    return
  }
  // `base` is empty if the service's Dockerfile is missing. That problem is reported separately.
  if (base === '' || installed !== undefined) return requireProvider(draft, requirements, options.version)
  const lists = ['pyproject.toml', 'Pipfile'].map((file) => posix.join(context, file)).filter(options.exists)
  if ([text, ...lists.map((file) => draft.read(file))].some((one) => NAMES_PROVIDER.test(one))) return
  if (dockerfile !== undefined && /apache\/airflow:slim/.test(base) && !/^USER +(?:root|0)\b(?![^]*^USER)/m.test(text))
    return draft.addLine(dockerfile, `RUN pip install --no-cache-dir ${PROVIDER}${pinOf(options.version)}`)
  throw new NotWirable(
    `cannot confirm that the image of service ${service} includes ${PROVIDER}. Airflow cannot start with the Vault backend unless this provider is installed. Install it in the image, then specify its version`,
    [options.check(service), 'plenum adopt --allow-dirty --provider VERSION'],
  )
}

/**
 * Finds the requirements files that the Dockerfile passes to pip, and returns their possible paths in the build
 * context. Dev and test requirements come last.
 */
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

/** Returns the base image of the last stage, with build arguments substituted. */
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

/**
 * Adds the provider to a requirements file. Also adds `hvac`, with a version range that works with every provider
 * version.
 * @throws {NotEditable}
 */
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
  if (text.includes('--hash='))
    throw new NotEditable(`${file} is a generated file; add ${name}${versions} to the file that it is generated from`)
  draft.addLine(file, name + versions)
}
