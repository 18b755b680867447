/**
 * Finds out who still reads the files that a clean-up is about to edit, as far as that can be seen here: services in
 * compose files beside them or in a folder nearby, and DAGs that read environment variables.
 */
import { existsSync, readdirSync } from 'node:fs'
import { dirname, join, resolve, sep } from 'node:path'
import { podFilesIn, type Readers, readingCode } from '../../sources/clean-up/index.ts'
import { kindOf } from '../../sources/read/compose/file-kind.ts'
import {
  type Container,
  type DagFile,
  ImportError,
  readContainers,
  readServices,
  type ServiceReader,
  type TextFile,
} from '../../sources/read/index.ts'
import { shown, type EnvironmentOptions } from '../../core/runtime/open-hub.ts'
import { textWithGaps } from '../../base/text/index.ts'
import { projectFiles } from '../doctor/index.ts'
import { filesNamed, openText } from './files.ts'
import { filesOfFolder, type FolderFiles } from './folder.ts'
import type { ImportOptions } from './options.ts'
import { reading } from './reading.ts'
import type { OpenedImport } from './opened-import.ts'
import { envSourceOf, processEnvOf } from '../../core/runtime/process-env.ts'

export interface FoundReaders extends Readers {
  /** Files that may use a variable as `${NAME}`. */
  readonly texts: readonly TextFile[]
}

interface ComposeProject {
  readonly files: readonly string[]
  /** As in `FolderFiles`. */
  readonly calledIn: string | undefined
  /** Docker compose takes it only with `-f`. */
  readonly isAside?: boolean
}

export function findReaders(
  { files, dags }: Pick<OpenedImport, 'files' | 'dags'>,
  options: Pick<ImportOptions, 'moved'> & EnvironmentOptions,
): FoundReaders {
  const { moved = [] } = options
  const { projects, beside } = projectsAround(files, options)
  // The values of another environment may refer to a Secret's key in these.
  const otherValues = beside
    .flatMap((one) => one.passedOver)
    .flatMap(({ source, file }) => (source === 'helm' ? file : []))
  const texts = opened([
    ...[...projects, ...beside.flatMap((one) => one.texts)].flatMap((one) => one.files),
    ...otherValues,
  ])
  const code = readingCode(dags().map(({ path, text }) => ({ path: shown(path), text })))
  return { services: projects.flatMap((one) => servicesOf(one, options)), code: variablesIn(code), moved, texts }
}

/** The DAGs, and the manifests below `folder` other than the sources. */
export function findPodFiles(
  { files, dags, readings }: Pick<OpenedImport, 'files' | 'dags' | 'readings'>,
  folder: string,
  options: EnvironmentOptions,
): DagFile[] {
  if (!readings.some(({ source }) => source === 'helm')) return []
  const sources = new Set(files.map((file) => resolve(file)))
  const trees = projectFiles(folder, processEnvOf(options))
    .paths.filter((path) => isTree(path) && !sources.has(resolve(folder, path)))
    .flatMap((path) => filesNamed(new Map()).read(path, folder) ?? [])
    .filter(({ bytes }) => bytes.includes('apiVersion'))
    .map((file) => ({ path: file.path, text: textWithGaps(file) }))
  return podFilesIn([...dags(), ...trees].map(({ path, text }) => ({ path: shown(path), text })))
}

/**
 * The services of the compose projects that use these files. `instead` replaces files on the disk, by absolute path.
 */
export function containersAround(
  files: readonly string[],
  options: EnvironmentOptions,
): (instead?: ReadonlyMap<string, TextFile>) => Container[] {
  const { projects } = projectsAround(files, options)
  return (instead = new Map()) =>
    projects.flatMap(({ files: paths, calledIn, isAside }) => {
      const all = filesNamed(instead)
      const own = isAside === true ? [] : paths.flatMap((path) => (isTree(path) ? (all.read(path) ?? []) : []))
      // A file that only adds to another one names no image.
      return readContainers(
        own.filter(({ path }) => kindOf(path) === 'compose'),
        { env: envSourceOf(options), files: all, calledIn },
      ).filter(({ image, build }) => (image ?? build) !== undefined)
    })
}

function projectsAround(
  files: readonly string[],
  options: EnvironmentOptions,
): { projects: ComposeProject[]; beside: FolderFiles[] } {
  const folders = [...new Set(files.map((file) => dirname(resolve(file))))]
  const beside = folders.map((folder) => filesOfFolder(folder, options))
  const edited = new Set(files.map((file) => resolve(file)))
  // A project in another folder counts only if a service gets one of the files: else it has nothing to do with them.
  const getsFile = (project: ComposeProject): boolean =>
    orNone(() => servicesOf(project, options)).some(({ variables }) =>
      variables.some(({ places }) => places.some(({ file }) => edited.has(file))),
    )
  const nearby = foldersNear(folders).flatMap((folder) => orNone(() => projectsOf(filesOfFolder(folder, options))))
  const projects = [{ files, calledIn: undefined }, ...beside.flatMap(projectsOf), ...nearby.filter(getsFile)]
  return { projects, beside }
}

const isTree = (path: string): boolean => /\.(?:ya?ml|json)$/i.test(path)

function projectsOf({ texts, calledIn, passedOver }: FolderFiles): ComposeProject[] {
  return [
    ...texts.flatMap(({ source, files }) => (source === 'compose' ? [{ files, calledIn }] : [])),
    // Compose files that are not read by default are checked one by one: each of them adds to the project's main file,
    // or is a project itself.
    ...passedOver.flatMap(({ source, file }) =>
      source === 'compose' ? [{ files: [file], calledIn: undefined, isAside: true }] : [],
    ),
  ]
}

function servicesOf({ files, calledIn }: ComposeProject, options: EnvironmentOptions): readonly ServiceReader[] {
  const texts = opened(files.filter(isTree))
  return readServices(texts, { env: envSourceOf(options), files: filesNamed(new Map()), calledIn })
}

/** Leaves out files that do not exist, which COMPOSE_FILE may name. */
function opened(paths: readonly string[]): TextFile[] {
  return [...new Set(paths.map((path) => resolve(path)))]
    .filter((path) => existsSync(path))
    .map((path) => ({ ...openText(path), shown: shown(path) }))
}

/**
 * The folders from which a compose file may name a file, as `env/db.env` or `../.env`: those above the given ones up to
 * the working folder, and the folders directly in any of them.
 */
function foldersNear(folders: readonly string[]): string[] {
  const upwards = (folder: string): string[] =>
    folder.startsWith(`${process.cwd()}${sep}`) ? [folder, ...upwards(dirname(folder))] : [folder]
  const above = [...new Set(folders.flatMap(upwards))]
  const below = above.flatMap((folder) =>
    orNone(() => reading(folder, () => readdirSync(folder, { withFileTypes: true }))).flatMap((entry) =>
      entry.isDirectory() ? [join(folder, entry.name)] : [],
    ),
  )
  return [...new Set([...above, ...below])].filter((folder) => !folders.includes(folder))
}

/** A folder nearby may be closed to this user, as the data of a database are. That does not stop a clean-up. */
function orNone<T>(read: () => readonly T[]): readonly T[] {
  try {
    return read()
  } catch (error) {
    if (error instanceof ImportError) return []
    throw error
  }
}

/**
 * Names of Airflow's environment variables in DAGs, such as `os.environ["AIRFLOW_CONN_X"]` or `$AIRFLOW_VAR_X` in a
 * Bash command. Such code never asks a secrets backend, so it fails without the variable.
 */
export function variablesIn(files: readonly DagFile[]): Map<string, string> {
  const names = new Map<string, string>()
  for (const { path, text } of files) {
    for (const [name] of (kindOf(path) === 'dockerfile' ? withoutSetNames(text) : text).matchAll(
      /\bAIRFLOW_(?:CONN|VAR)_\w+/g,
    ))
      if (!names.has(name)) names.set(name, shown(path))
  }
  return names
}

/** An ENV or ARG instruction sets its names, and reads only those after a `$`. */
function withoutSetNames(dockerfile: string): string {
  return dockerfile.replaceAll(/^[ \t]*(?:ENV|ARG)\s(?:.*\\[ \t]*\r?\n)*.*/gim, (instruction) =>
    (instruction.match(/\$\{?\w+/g) ?? []).join(' '),
  )
}
