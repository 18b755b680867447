/**
 * Reads DAG files from `--dags`, or else from Airflow's usual folders. An import uses the DAGs to:
 * - see which environment variables the code reads
 * - recover an id's letter case, which a name such as `AIRFLOW_CONN_MY_DB` does not preserve
 * - assign entries to projects (only with `--dags`)
 */
import { readdirSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { type DagFile, ImportError } from '../../sources/read/index.ts'
import { readBytes, decodeLossy } from '../../base/text/index.ts'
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
  const mounted = containersAround(files, options)()
    .flatMap(({ isAirflow, mounts }) => (isAirflow ? mounts : []))
    .flatMap(({ source, target }) => (CODE_FOLDERS.some((name) => `${target}/`.includes(`/${name}/`)) ? source : []))
  const near = roots.flatMap((folder) => CODE_FOLDERS.map((name) => join(folder, name)))
  const folders = [...new Map([...mounted, ...near].map((path) => [resolve(path), path])).values()].filter(isFolder)
  return (folders.length > 0 ? folders : [join(defaultHome, 'dags')].filter(isFolder)).flatMap((folder) => {
    try {
      return dagFiles(folder, observer)
    } catch (error) {
      if (!(error instanceof ImportError)) throw error
      warn(
        observer,
        `${error.message}; the DAGs at that path were not searched for connection and variable ids`,
        'make the DAG files readable, or pass a copy with --dags',
      )
      return []
    }
  })
}

function isFolder(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true
}
