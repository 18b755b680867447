/** Finds the folders that Airflow's VaultBackend reads with given keyword arguments. Pure. */

export interface BackendFolder {
  readonly kind: 'connection' | 'variable'
  readonly mount: string
  readonly path: string
  readonly isVersioned: boolean
}

/** Applies the provider's defaults. Empty if `mount_point` is null, because each id then names its own mount. */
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
