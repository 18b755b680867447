/** Determines which Vault folders Airflow's VaultBackend reads for given keyword arguments. Pure. */

export interface BackendFolder {
  readonly kind: 'connection' | 'variable'
  readonly mount: string
  readonly path: string
  readonly isVersioned: boolean
}

/**
 * Returns the Vault folders that the backend reads, with the provider's defaults applied. If `mount_point` is null,
 * there are no fixed folders, so the result is empty. Each connection ID or variable key then starts with the name of a
 * mount.
 */
export function backendFolders(kwargs: Readonly<Record<string, unknown>>): BackendFolder[] {
  const { mount_point: mount = 'secret', kv_engine_version: version } = kwargs
  if (typeof mount !== 'string') return []
  const trimmed = (path: string): string => path.split('/').filter(Boolean).join('/')
  return (['connection', 'variable'] as const).flatMap((kind) => {
    const { [`${kind}s_path`]: paths = `${kind}s` } = kwargs
    return [paths]
      .flat()
      .filter((path) => typeof path === 'string')
      .map((path) => ({ kind, mount: trimmed(mount), path: trimmed(path), isVersioned: version !== 1 }))
  })
}
