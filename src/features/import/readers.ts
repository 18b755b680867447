/**
 * Finds what may still depend on the files that `plenum import finish` is about to edit: services in nearby compose
 * files, and DAGs that read environment variables. Only files on this machine are searched.
 */
import { existsSync, readdirSync } from 'node:fs'
import { dirname, join, resolve, sep } from 'node:path'
import { podFilesIn, type ValueConsumers, readingCode } from '../../sources/clean-up/index.ts'
import { composeKindOf, isTree } from '../../sources/read/file-kind.ts'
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
import { decodeLossy } from '../../base/text/index.ts'
import { projectFiles } from '../doctor/index.ts'
import { diskFilesWith, openText } from './files.ts'
import { filesOfFolder, type FolderFiles } from './folder.ts'
import type { ImportOptions } from './options.ts'
import { reading } from './reading.ts'
import type { OpenedImport } from './opened-import.ts'
import { envSourceOf, processEnvOf } from '../../core/runtime/process-env.ts'

export interface FoundReaders extends ValueConsumers {
  /** Files that may refer to a variable as `${NAME}`. */
  readonly texts: readonly TextFile[]
}

interface ComposeProject {
  readonly files: readonly string[]
  /** The working directory for docker compose. See `FolderFiles`. */
  readonly calledIn: string | undefined
  /** Whether docker compose uses this file only when it is passed with `-f`. */
  readonly isAside?: boolean
}

export function findReaders(
  { files, dags }: Pick<OpenedImport, 'files' | 'dags'>,
  options: Pick<ImportOptions, 'moved'> & EnvironmentOptions,
): FoundReaders {
  const { moved = [] } = options
  const { projects, sameFolder } = projectsAround(files, options)
  // Include the Helm values of other environments. They may refer to a Kubernetes Secret key that the clean-up would
  // remove.
  const otherValues = sameFolder
    .flatMap((one) => one.passedOver)
    .flatMap(({ source, file }) => (source === 'helm' ? file : []))
  const texts = opened([
    ...[...projects, ...sameFolder.flatMap((one) => one.texts)].flatMap((one) => one.files),
    ...otherValues,
  ])
  const code = readingCode(dags().map(({ path, text }) => ({ path: shown(path), text })))
  return { services: projects.flatMap((one) => servicesOf(one, options)), code: variablesIn(code), moved, texts }
}

/** Returns the files that may define pods: the DAGs, and the manifests under `folder` that are not import sources. */
export function findPodFiles(
  { files, dags, readings }: Pick<OpenedImport, 'files' | 'dags' | 'readings'>,
  folder: string,
  options: EnvironmentOptions,
): DagFile[] {
  if (!readings.some(({ source }) => source === 'helm')) return []
  const sources = new Set(files.map((file) => resolve(file)))
  const trees = projectFiles(folder, processEnvOf(options))
    .paths.filter((path) => isTree(path) && !sources.has(resolve(folder, path)))
    .flatMap((path) => diskFilesWith(new Map()).read(path, folder) ?? [])
    .filter(({ bytes }) => bytes.includes('apiVersion'))
    .map((file) => ({ path: file.path, text: decodeLossy(file) }))
  return podFilesIn([...dags(), ...trees].map(({ path, text }) => ({ path: shown(path), text })))
}

/**
 * Finds the compose projects that use these files, and returns a function that lists the projects' services. To preview
 * edits, pass that function the new file contents, keyed by absolute path.
 */
export function containersAround(
  files: readonly string[],
  options: EnvironmentOptions,
): (instead?: ReadonlyMap<string, TextFile>) => Container[] {
  const { projects } = projectsAround(files, options)
  return (instead = new Map()) =>
    projects.flatMap(({ files: paths, calledIn, isAside }) => {
      const all = diskFilesWith(instead)
      const own = isAside === true ? [] : paths.flatMap((path) => (isTree(path) ? (all.read(path) ?? []) : []))
      // Skip services without an image or build, which only extend a service in another file.
      const containers = readContainers(own, { env: envSourceOf(options), files: all, calledIn })
      return containers.filter(({ image, build }) => (image ?? build) !== undefined)
    })
}

function projectsAround(
  files: readonly string[],
  options: EnvironmentOptions,
): { projects: ComposeProject[]; sameFolder: FolderFiles[] } {
  const folders = [...new Set(files.map((file) => dirname(resolve(file))))]
  const sameFolder = folders.map((folder) => filesOfFolder(folder, options))
  const edited = new Set(files.map((file) => resolve(file)))
  // A compose project in another folder is relevant only if it has a service that uses an edited file.
  const getsFile = (project: ComposeProject): boolean =>
    orNone(() => servicesOf(project, options)).some(({ variables }) =>
      variables.some(({ places }) => places.some(({ file }) => edited.has(file))),
    )
  const nearby = foldersNear(folders).flatMap((folder) => orNone(() => projectsOf(filesOfFolder(folder, options))))
  const projects = [{ files, calledIn: undefined }, ...sameFolder.flatMap(projectsOf), ...nearby.filter(getsFile)]
  return { projects, sameFolder }
}

function projectsOf({ texts, calledIn, passedOver }: FolderFiles): ComposeProject[] {
  return [
    ...texts.flatMap(({ source, files }) => (source === 'compose' ? [{ files, calledIn }] : [])),
    // Check each non-default compose file separately, because it may be either an overlay for the main file or a
    // separate project.
    ...passedOver.flatMap(({ source, file }) =>
      source === 'compose' ? [{ files: [file], calledIn: undefined, isAside: true }] : [],
    ),
  ]
}

function servicesOf({ files, calledIn }: ComposeProject, options: EnvironmentOptions): readonly ServiceReader[] {
  const texts = opened(files.filter(isTree))
  return readServices(texts, { env: envSourceOf(options), files: diskFilesWith(new Map()), calledIn })
}

/** Opens the files, skipping any that do not exist, since COMPOSE_FILE may list missing files. */
function opened(paths: readonly string[]): TextFile[] {
  return [...new Set(paths.map((path) => resolve(path)))]
    .filter((path) => existsSync(path))
    .map((path) => ({ ...openText(path), shown: shown(path) }))
}

/**
 * Returns the nearby folders to search for compose files. Such a compose file can refer to a file in `folders`, with a
 * path such as `env/db.env` or `../.env`. Walks up from each of `folders` to the working directory, and includes the
 * direct subfolders at each level.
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

/**
 * Returns an empty list if `read` fails, so that an unreadable folder does not stop the clean-up. For example, a
 * database's data folder may belong to another user.
 */
function orNone<T>(read: () => readonly T[]): readonly T[] {
  try {
    return read()
  } catch (error) {
    if (error instanceof ImportError) return []
    throw error
  }
}

/**
 * Finds Airflow environment variables that DAGs use directly, such as `os.environ["AIRFLOW_CONN_X"]` or
 * `$AIRFLOW_VAR_X` in a Bash command. Such code bypasses the secrets backend, so it fails if the variable is removed.
 */
export function variablesIn(files: readonly DagFile[]): Map<string, string> {
  const names = new Map<string, string>()
  for (const { path, text } of files) {
    for (const [name] of (composeKindOf(path) === 'dockerfile' ? withoutSetNames(text) : text).matchAll(
      /\bAIRFLOW_(?:CONN|VAR)_\w+/g,
    ))
      if (!names.has(name)) names.set(name, shown(path))
  }
  return names
}

/**
 * Reduces each ENV and ARG instruction to its `$NAME` references, so that setting a variable is not mistaken for
 * reading it.
 */
function withoutSetNames(dockerfile: string): string {
  return dockerfile.replaceAll(/^[ \t]*(?:ENV|ARG)\s(?:.*\\[ \t]*\r?\n)*.*/gim, (instruction) =>
    (instruction.match(/\$\{?\w+/g) ?? []).join(' '),
  )
}
