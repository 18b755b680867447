/**
 * Finds the importable files in a folder by their standard names. Searches only the folder itself and its `airflow/`
 * and `.devcontainer/` subfolders. Similar files with nonstandard names may be unused, so they are reported but not
 * imported.
 */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { isAbsolute, join, resolve } from 'node:path'
import { shellQuote } from '../../airflow/index.ts'
import { decodeLossy, readBytes } from '../../base/text/index.ts'
import { chosenComposeFiles, type FileKind, fileKindOf } from '../../sources/read/index.ts'
import { otherEnvironmentFiles } from './environment-files.ts'
import { diskFilesWith } from './files.ts'
import { reading } from './reading.ts'
import { SAMPLE } from '../../hub/index.ts'
import { envSourceOf } from '../../core/runtime/process-env.ts'
import { type EnvironmentOptions } from '../../core/runtime/open-hub.ts'
import { commandLine } from '../../base/findings/command-line.ts'

/** The source types that are read from files. */
export type TextSource = 'env-file' | 'compose' | 'airflow-export' | 'airflow-settings' | 'helm'

export interface FolderFiles {
  /**
   * The folder's absolute path, which is the working directory for docker compose. Undefined if the user passed files
   * instead of a folder.
   */
  readonly calledIn: string | undefined
  /** The folder itself or its `airflow` subfolder, whichever contains airflow.cfg or airflow.db. */
  readonly airflowHome: string | undefined
  /** The source files, in reading order. Each path starts with the folder argument exactly as the user typed it. */
  readonly texts: readonly {
    readonly source: TextSource
    readonly files: readonly string[]
  }[]
  readonly passedOver: readonly SkippedSourceFile[]
  /** Python requirements files, which are used to detect the Airflow version. */
  readonly requirements: readonly string[]
}

/** A file that looks like a source but is skipped. */
export interface SkippedSourceFile {
  readonly source: TextSource
  readonly file: string
  readonly why: string
  /** The command that would import the file. */
  readonly call: string
}

const ENV = /^\.env(?:\.[\w-]+)?$/
const DOCKERFILE = /^Dockerfile(?:\.[\w-]+)?$/
const EXPORT = /^(?:connections|variables)(?:[-_.]export(?:ed)?)?\.(?:json|ya?ml|env)$/
const SETTINGS = /^airflow_settings\.ya?ml$/
const BASE_VALUES = /^values\.ya?ml$/
const VALUES = /^values(?:[-_.][\w-]+)?\.ya?ml$/
const REQUIREMENTS = /^(?:requirements|constraints)(?:[-_.][\w.-]*)?\.txt$/
const SOURCES: Partial<Record<FileKind, TextSource>> = {
  compose: 'compose',
  dockerfile: 'compose',
  helm: 'helm',
  'airflow-settings': 'airflow-settings',
  export: 'airflow-export',
  'env-export': 'airflow-export',
  env: 'env-file',
}
/** A folder may contain large data files, which should not be read in full. */
const DETECTION_BYTES = 64 * 1024

/** Finds the sources in a folder. `composeFiles` overrides the files that docker compose would use by default. */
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
    composeFiles ?? chosenComposeFiles(calledIn, names, { env: envSourceOf(options), files: diskFilesWith(new Map()) })
  const env = pick(ENV, SAMPLE).filter((name) => fileKindOf(name) === 'env')
  // Put the base values file first, because in Helm later files override earlier ones.
  const values = [...pick(BASE_VALUES), ...pick(VALUES, BASE_VALUES)]
  const ofOthers = new Map(
    otherEnvironmentFiles([...env, ...values], environment).map((one) => [one.name, one.environment]),
  )
  const isOurs = (name: string): boolean => !ofOthers.has(name)
  const dockerfiles = pick(DOCKERFILE).filter((name) => fileKindOf(name) === 'dockerfile')
  const containers = [...compose, ...dockerfiles, ...devcontainers(folder, names)]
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
      const kind = name === '.envrc' ? 'env' : fileKindOf(name, () => beginningOf(at(name)))
      const source = kind && SOURCES[kind]
      const other = ofOthers.get(name)
      if (source === undefined) return []
      if (other === undefined) return [skippedSourceFile(source, at(name), compose.map(at))]
      const call = commandLine(`import folder ${shellQuote(folder)}`, other)
      const why = `it belongs to environment ${other}, which must be declared in plenum.yaml before you import the file`
      return [{ source, file: at(name), why, call }]
    }),
  }
}

function skippedSourceFile(source: TextSource, file: string, compose: readonly string[]): SkippedSourceFile {
  const isOverlay = source === 'compose' && /\.ya?ml$/i.test(file)
  const why = isOverlay ? 'docker compose uses it only with -f' : 'it does not have a standard file name'
  // A second base compose file is a separate project, so it is not combined with the other files.
  const files = isOverlay && !/compose\.ya?ml$/i.test(file) ? [...compose, file] : [file]
  return { source, file, why, call: commandLine(`import ${source} ${files.map(shellQuote).join(' ')}`) }
}

function devcontainers(folder: string, names: readonly string[]): string[] {
  const below = join('.devcontainer', 'devcontainer.json')
  return [
    ...(existsSync(join(folder, below)) ? [below] : []),
    ...names.filter((name) => name === '.devcontainer.json' || name === 'devcontainer.json'),
  ]
}

/** Returns the start of a file, or an empty string if the file is unreadable or is a pipe, which would block. */
function beginningOf(path: string): string {
  try {
    return statSync(path).isFile() ? decodeLossy({ bytes: readBytes(path, DETECTION_BYTES) }) : ''
  } catch (error) {
    if (error instanceof Error && 'syscall' in error) return ''
    throw error
  }
}
