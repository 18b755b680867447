/**
 * Finds the files in a folder that can be imported, by their names. Only the folder itself is searched, with `airflow/`
 * and `.devcontainer/` in it. Other files whose name or content looks like a source are listed and not read, because
 * nothing shows that they are in use.
 */
import { existsSync, readdirSync } from 'node:fs'
import { isAbsolute, join, resolve } from 'node:path'
import { shellQuote } from '../../airflow/index.ts'
import { chosenComposeFiles } from '../../sources/read/index.ts'
import { ofOtherEnvironments } from './environment-files.ts'
import { filesNamed } from './files.ts'
import { reading } from './reading.ts'
import { sourceByContent, type TextSource } from './source-by-content.ts'
import { SAMPLE } from '../../hub/index.ts'
import { envSourceOf } from '../../core/runtime/process-env.ts'
import { type EnvironmentOptions } from '../../core/runtime/open-hub.ts'

export type { TextSource }

export interface FolderFiles {
  /**
   * The folder's absolute path, because docker compose would be called there. Undefined if files were named instead of
   * a folder.
   */
  readonly calledIn: string | undefined
  /** The folder itself, or `airflow` in it, if it has an airflow.cfg or airflow.db. */
  readonly airflowHome: string | undefined
  /** In the order in which they are read. Paths begin with the folder as it was given. */
  readonly texts: readonly {
    readonly source: TextSource
    readonly files: readonly string[]
  }[]
  readonly passedOver: readonly PassedOver[]
  /** Lists of Python packages, which show the version of Airflow. */
  readonly requirements: readonly string[]
}

/** A file that looks like a source and is not read. */
export interface PassedOver {
  readonly source: TextSource
  readonly file: string
  readonly why: string
  /** The command that reads it. */
  readonly call: string
}

const ENV = /^\.env(?:\.[\w-]+)?$/
const DOCKERFILE = /^Dockerfile(?:\.[\w-]+)?$/
const EXPORT = /^(?:connections|variables)(?:[-_.]export(?:ed)?)?\.(?:json|ya?ml|env)$/
const SETTINGS = /^airflow_settings\.ya?ml$/
const BASE_VALUES = /^values\.ya?ml$/
const VALUES = /^values(?:[-_.][\w-]+)?\.ya?ml$/
const REQUIREMENTS = /^(?:requirements|constraints)(?:[-_.][\w.-]*)?\.txt$/
/** Less usual names of such files. The first pattern that matches decides on the source. */
const ALIKE: readonly (readonly [TextSource, RegExp])[] = [
  ['compose', /compose.*\.ya?ml$|dockerfile|containerfile/i],
  ['helm', /values.*\.ya?ml$/i],
  ['airflow-settings', /airflow[-_]settings.*\.ya?ml$/i],
  ['airflow-export', /(?:connection|variable)s?(?:[-_.].*)?\.(?:json|ya?ml|env)$/i],
  ['env-file', /^\.?env(?:rc|[-_.].*)?$|\.env$/i],
]

/** `composeFiles` replace those that docker compose would take. */
export function filesOfFolder(
  folder: string,
  options: EnvironmentOptions,
  composeFiles?: readonly string[],
): FolderFiles {
  const names = reading(folder, () => readdirSync(folder, { withFileTypes: true }))
    .flatMap((entry) => (entry.isDirectory() ? [] : [entry.name]))
    .sort()
  const home = [folder, join(folder, 'airflow')].find(
    (path) => existsSync(join(path, 'airflow.cfg')) || existsSync(join(path, 'airflow.db')),
  )
  const pick = (pattern: RegExp, except?: RegExp): string[] =>
    names.filter((name) => pattern.test(name) && except?.test(name) !== true)
  const { environment } = options
  const calledIn = resolve(folder)
  const compose =
    composeFiles ?? chosenComposeFiles(calledIn, names, { env: envSourceOf(options), files: filesNamed(new Map()) })
  const env = pick(ENV, SAMPLE)
  // Helm lets the later file win, so the file that the others add to comes first.
  const values = [...pick(BASE_VALUES), ...pick(VALUES, BASE_VALUES)]
  const ofOthers = new Map(
    ofOtherEnvironments([...env, ...values], environment).map((one) => [one.name, one.environment]),
  )
  const isOurs = (name: string): boolean => !ofOthers.has(name)
  const containers = [...compose, ...pick(DOCKERFILE), ...devcontainers(folder, names)]
  const found: FolderFiles['texts'] = [
    { source: 'env-file', files: env.filter(isOurs) },
    { source: 'compose', files: containers },
    { source: 'airflow-export', files: pick(EXPORT) },
    { source: 'airflow-settings', files: pick(SETTINGS) },
    { source: 'helm', files: values.filter(isOurs) },
  ]
  const at = (name: string): string => (isAbsolute(name) ? name : join(folder, name))
  const texts = found.map(({ source, files }) => ({ source, files: files.map(at) }))
  const taken = new Set(texts.flatMap((one) => one.files.map((file) => resolve(file))))
  const others = names.filter((name) => !taken.has(resolve(folder, name)) && !SAMPLE.test(name))
  return {
    calledIn,
    airflowHome: home,
    texts: texts.filter(({ files }) => files.length > 0),
    requirements: pick(REQUIREMENTS).map(at),
    passedOver: others.flatMap((name) => {
      const source = ALIKE.find(([, pattern]) => pattern.test(name))?.[0] ?? sourceByContent(at(name))
      const other = ofOthers.get(name)
      if (source === undefined) return []
      if (other === undefined) return [passedOver(source, at(name), compose.map(at))]
      const call = `plenum import folder ${shellQuote(folder)} -e ${shellQuote(other)}`
      const why = `it belongs to the environment ${other}, which must be among the environments of plenum.yaml`
      return [{ source, file: at(name), why, call }]
    }),
  }
}

function passedOver(source: TextSource, file: string, compose: readonly string[]): PassedOver {
  const isOverlay = source === 'compose' && /\.ya?ml$/i.test(file)
  const why = isOverlay ? 'docker compose takes it only with -f' : 'its name is none of the usual ones'
  // A second base file is a project of its own, and is not combined with the others.
  const files = isOverlay && !/compose\.ya?ml$/i.test(file) ? [...compose, file] : [file]
  return { source, file, why, call: `plenum import ${source} ${files.map(shellQuote).join(' ')}` }
}

function devcontainers(folder: string, names: readonly string[]): string[] {
  const below = join('.devcontainer', 'devcontainer.json')
  return [
    ...(existsSync(join(folder, below)) ? [below] : []),
    ...names.filter((name) => name === '.devcontainer.json' || name === 'devcontainer.json'),
  ]
}
