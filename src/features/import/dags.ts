/**
 * Reads DAG files from `--dags`, or else from Airflow's usual folders. An import uses the DAGs to:
 * - see which environment variables the code reads
 * - recover an id's letter case, which a name such as `AIRFLOW_CONN_MY_DB` does not preserve
 * - assign entries to projects (only with `--dags`)
 */
import { readdirSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { isTest } from '../../sources/clean-up/index.ts'
import { codeMountsOf, type DagFile, ImportError } from '../../sources/read/index.ts'
import { projectFiles } from '../doctor/index.ts'
import { processEnvOf } from '../../core/runtime/process-env.ts'
import { readBytes, decodeLossy } from '../../base/text/index.ts'
import { diskFilesWith } from './files.ts'
import { containersAround } from './readers.ts'
import { reading } from './reading.ts'
import type { ImportOptions } from './options.ts'
import { defaultAirflowHome, type ReadSources } from './sources.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { type EnvironmentOptions } from '../../core/runtime/open-hub.ts'
import { abridged } from '../../base/text/plural.ts'

const DAG_FILE = /\.(?:py|ya?ml|json|sql)$/
const CODE_FOLDERS = ['dags', 'plugins', 'include']
const MAX_DAG_FILE_SIZE = 2 * 1024 * 1024

/**
 * Reads the DAG files under `root`. Files that are too large are skipped, with a warning if `observer` is passed.
 * @throws {ImportError} 'import-unreadable'
 */
export function dagFiles(root: string, observer?: Observer): DagFile[] {
  const tooLarge: string[] = []
  const files = reading(root, () =>
    readdirSync(root, { recursive: true, withFileTypes: true }).flatMap((entry) => {
      const path = join(entry.parentPath, entry.name)
      if (!entry.isFile() || !DAG_FILE.test(entry.name)) return []
      if (statSync(path).size > MAX_DAG_FILE_SIZE) {
        tooLarge.push(path)
        return []
      }
      return [{ path: resolve(path), text: decodeLossy({ bytes: readBytes(path) }) }]
    }),
  )
  if (tooLarge.length > 0 && observer !== undefined)
    warn(observer, `skipped DAG files larger than 2 MB when searching for ids: ${abridged(tooLarge, 1)}`)
  return files
}

/** Returns a function that reads the DAG files on first use and caches them. */
export function lazyDagFiles(
  options: Pick<ImportOptions, 'dags'> & EnvironmentOptions,
  sources: Pick<ReadSources, 'files' | 'airflowHome'>,
  observer: Observer,
): () => readonly DagFile[] {
  const { dags } = options
  let files: readonly DagFile[] | undefined
  return () => {
    files ??= dags === undefined ? filesNearby(sources, options, observer) : dagFiles(dags, observer)
    return files
  }
}

/**
 * Reads the DAG folders that are next to the source files or are mounted into Airflow's containers. Falls back to
 * `dags` in the Airflow home. The user did not ask for these folders, so an unreadable one causes only a warning.
 */
function filesNearby(
  { files, airflowHome }: Pick<ReadSources, 'files' | 'airflowHome'>,
  options: EnvironmentOptions,
  observer: Observer,
): DagFile[] {
  const roots = [...files.map(dirname), ...(airflowHome === undefined ? [] : [airflowHome])]
  const defaultHome = defaultAirflowHome(options)
  const containers = containersAround(files, options)()
  const mounted = containers
    .flatMap(({ isAirflow, mounts }) => (isAirflow ? mounts : []))
    .flatMap(({ source, target }) => (CODE_FOLDERS.some((name) => `${target}/`.includes(`/${name}/`)) ? source : []))
  const near = roots.flatMap((folder) => CODE_FOLDERS.map((name) => join(folder, name)))
  const folders = [...new Map([...mounted, ...near].map((path) => [resolve(path), path])).values()].filter(isFolder)
  const orWarn = (read: () => DagFile[]): DagFile[] => {
    try {
      return read()
    } catch (error) {
      if (!(error instanceof ImportError)) throw error
      warn(
        observer,
        `${error.message}; the DAGs at that path were not searched for connection and variable ids`,
        'make the DAG files readable, or pass a copy with --dags',
      )
      return []
    }
  }
  const dags = (folders.length > 0 ? folders : [join(defaultHome, 'dags')].filter(isFolder)).flatMap((folder) =>
    orWarn(() => dagFiles(folder, observer)),
  )
  // With Airflow's home on PYTHONPATH, the logs are among these mounts.
  const others = codeMountsOf(containers, resolve).flatMap(({ source, target }) =>
    target === 'logs' || folders.some((folder) => resolve(folder) === source) ? [] : source,
  )
  const modules = [...new Set(others)].flatMap((path) => orWarn(() => reading(path, () => modulesAt(path, options))))
  return [...new Map([...dags, ...modules].map((file) => [file.path, file])).values()]
}

/** Reads the Python files at a path that Airflow imports from. That may be a whole repository, with tests and data. */
function modulesAt(root: string, options: EnvironmentOptions): DagFile[] {
  if (!isFolder(root)) {
    const file = root.endsWith('.py') ? diskFilesWith(new Map()).read(root) : undefined
    return file === undefined ? [] : [{ path: root, text: decodeLossy(file) }]
  }
  const files = projectFiles(root, processEnvOf(options))
  return files.paths.flatMap((path) => {
    const text = path.endsWith('.py') ? files.read(path) : undefined
    return text === undefined || isTest({ path, text }) ? [] : { path: join(root, path), text }
  })
}

function isFolder(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true
}
