/** Tells compose files, Dockerfiles and devcontainer.json apart, by their names alone. */
export type FileKind = 'compose' | 'dockerfile' | 'devcontainer'

export function kindOf(path: string): FileKind {
  if (/(?:^|[\\/])(?:[^\\/]*\.)?(?:dockerfile|containerfile)(?:\.[^\\/]*)?$/i.test(path)) return 'dockerfile'
  const isDevcontainer =
    /(?:^|[\\/])\.?devcontainer\.json$/i.test(path) || /[\\/]\.devcontainer[\\/].*\.json$/.test(path)
  return isDevcontainer ? 'devcontainer' : 'compose'
}
