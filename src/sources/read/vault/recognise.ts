/**
 * Classifies a path in the source Vault as a connection, a variable or a secret, based on the folders that Airflow's
 * backend reads. No side effects.
 *
 * Also detects a common mistake: a repeated prefix, as in `secret/data/secret/data/…`. Vault clients add the mount and
 * `data/` to every path, even if the user already included them. Airflow never finds a secret at such a path.
 */

export interface SourceFolders {
  /**
   * The folder relative to the mount, as in Airflow's backend_kwargs. Undefined or empty if the source has no entries
   * of this kind.
   */
  readonly connections?: string | undefined
  readonly variables?: string | undefined
  /** The folder of service secrets, which are stored at `<projects>/<project>/<name>`. */
  readonly projects?: string | undefined
}

/**
 * How the source Vault is organized. With `'secrets'`, every path is imported as a service secret, never as a
 * connection or variable.
 */
export type SourceLayout = SourceFolders | 'secrets'

export interface Recognised {
  readonly kind: 'connection' | 'variable' | 'secret'
  readonly id: string
  /** The duplicated prefix in the path, such as `secret/`, if there is one. */
  readonly superfluous: string | undefined
}

export interface RecogniseOptions {
  readonly mount: string
  /**
   * The Vault folder that is being imported. If a secret is outside all folders in `layout`, its id is its path
   * relative to `prefix`.
   */
  readonly prefix: string
  readonly layout: SourceLayout
}

export function recognise(path: string, { mount, prefix, layout }: RecogniseOptions): Recognised {
  const folders = layout === 'secrets' ? [] : foldersOf(layout)
  for (const superfluous of ['', `${mount}/data/`, `${mount}/`, 'data/']) {
    if (!path.startsWith(superfluous)) continue
    const found = inFolders(path.slice(superfluous.length), folders)
    if (found !== undefined) return { ...found, superfluous: superfluous === '' ? undefined : superfluous }
  }
  return { kind: 'secret', id: below(path, prefix) ?? lastSegment(path), superfluous: undefined }
}

interface Folder {
  readonly kind: Recognised['kind']
  readonly path: string
}

/**
 * Returns the folders, longest path first, because they may be nested: connections in `airflow` and variables in
 * `airflow/variables`.
 */
function foldersOf({ connections, variables, projects }: SourceFolders): Folder[] {
  const given: [Recognised['kind'], string | undefined][] = [
    ['connection', connections],
    ['variable', variables],
    ['secret', projects],
  ]
  const folders = given.map(([kind, path = '']): Folder => ({ kind, path: trimSlashes(path) }))
  return folders.filter(({ path }) => path !== '').sort((a, b) => b.path.length - a.path.length)
}

function inFolders(path: string, folders: readonly Folder[]): Pick<Recognised, 'kind' | 'id'> | undefined {
  for (const folder of folders) {
    const id = below(path, folder.path)
    if (id !== undefined) return { kind: folder.kind, id }
  }
  return undefined
}

function below(path: string, folder: string): string | undefined {
  if (folder === '') return path
  return path.startsWith(`${folder}/`) ? path.slice(folder.length + 1) : undefined
}

function lastSegment(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}

export function trimSlashes(path: string): string {
  return path.replaceAll(/^\/+|\/+$/g, '')
}
