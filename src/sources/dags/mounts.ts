/**
 * Maps a project's files to the names that they have in Airflow's containers. With `./etl_code:/opt/airflow/dags/etl`,
 * the file `etl_code/x.py` is DAG code, and its module is `etl.x`.
 */
import { posix } from 'node:path'
import type { CodeMount } from './facts.ts'

export const IN_DAG_FOLDER: RegExp = /(?:^|\/)(?:dags|plugins)\//

/** Returns the mounts that contain the file, each narrowed to that file. */
function mountsOf(path: string, mounts: readonly CodeMount[]): CodeMount[] {
  return mounts.flatMap(({ source, root, target }) =>
    source === '' || `${path}/`.startsWith(`${source}/`)
      ? { source: path, root, target: posix.join(target, path.slice(source.length)).replace(/^\//, '') }
      : [],
  )
}

/** Returns a path such as `dags/etl/x.py` if the file is mounted into `dags` or `plugins`, and otherwise `path`. */
export function mountedPath(path: string, mounts: readonly CodeMount[]): string {
  const mount = IN_DAG_FOLDER.test(path) ? undefined : mountsOf(path, mounts).find(({ root }) => root !== 'path')
  return mount === undefined ? path : `${mount.root}/${mount.target}`
}

/** Returns the names that the mounts give to a Python file, with slashes for dots, such as `etl/x`. */
export function mountedModules(path: string, mounts: readonly CodeMount[]): string[] {
  return mountsOf(path, mounts)
    .flatMap(({ root, target }) => (root === 'path' ? target : [target, `${root}/${target}`]))
    .map(modulePathOf)
}

export function modulePathOf(path: string): string {
  return path.replace(/(?:\/__init__)?\.py$/, '')
}
