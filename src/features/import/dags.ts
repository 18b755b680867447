/**
 * Reads DAG files: those that `--dags` names, else those in the folders where Airflow usually has them. They show how
 * an id is spelled if its source does not keep upper and lower case, and which variables code reads from its
 * environment. Only DAGs named with `--dags` also decide which project an object goes to.
 */
import { readdirSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { type DagFile, ImportError } from '../../sources/read/index.ts'
import { readBytes, textWithGaps } from '../../base/text/index.ts'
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
 * Files that are too large are left out; without an observer nobody is told.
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
      return [{ path: resolve(path), text: textWithGaps({ bytes: readBytes(path) }) }]
    }),
  )
  if (tooLarge.length > 0 && observer !== undefined)
    warn(observer, `${abridged(tooLarge, 1)}: larger than 2 MB, so not searched for the ids that DAGs use`)
  return files
}

/** The files are read when they are first needed, and only once. */
export function dagsAtHand(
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
 * Reads the code folders beside the sources and those that Airflow's services mount, else the one in the Airflow home. A folder that cannot be read only
 * causes a warning, because nobody asked for it.
 */
function filesNearby(
  { files, airflowHome }: Pick<ReadSources, 'files' | 'airflowHome'>,
  options: EnvironmentOptions,
  observer: Observer,
): DagFile[] {
  const beside = [...files.map(dirname), ...(airflowHome === undefined ? [] : [airflowHome])]
  const usual = defaultAirflowHome(options)
  const mounted = containersAround(files, options)()
    .flatMap(({ isAirflow, mounts }) => (isAirflow ? mounts : []))
    .flatMap(({ source, target }) => (CODE_FOLDERS.some((name) => `${target}/`.includes(`/${name}/`)) ? source : []))
  const near = beside.flatMap((folder) => CODE_FOLDERS.map((name) => join(folder, name)))
  const folders = [...new Map([...mounted, ...near].map((path) => [resolve(path), path])).values()].filter(isFolder)
  return (folders.length > 0 ? folders : [join(usual, 'dags')].filter(isFolder)).flatMap((folder) => {
    try {
      return dagFiles(folder, observer)
    } catch (error) {
      if (!(error instanceof ImportError)) throw error
      warn(
        observer,
        `${error.message}; what its DAGs ask for is not known`,
        'make them readable, or name a copy with --dags',
      )
      return []
    }
  })
}

function isFolder(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true
}
