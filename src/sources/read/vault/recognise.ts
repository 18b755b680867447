/**
 * Classifies a path in the source Vault as a connection, a variable or a secret, based on the folders that Airflow's
 * backend reads. Pure.
 *
 * It also detects the most common mistake, a duplicated prefix. Clients prepend the mount and `data/` to every path. If
 * a user passes a path that already includes them, the secret is stored with that prefix twice. No backend ever finds
 * such a secret.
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

/** The layout of the source. `secrets` means that it has no connections or variables, so every path is a secret. */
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
   * The folder that was read. If a secret is outside the layout's folders, its id is its path relative to this folder.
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
