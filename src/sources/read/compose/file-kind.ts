/** Distinguishes compose files, Dockerfiles and devcontainer.json by file name. */
export type FileKind = 'compose' | 'dockerfile' | 'devcontainer'

export function kindOf(path: string): FileKind {
  if (/(?:^|[\\/])(?:[^\\/]*\.)?(?:dockerfile|containerfile)(?:\.[^\\/]*)?$/i.test(path)) return 'dockerfile'
  const isDevcontainer =
    /(?:^|[\\/])\.?devcontainer\.json$/i.test(path) || /[\\/]\.devcontainer[\\/].*\.json$/.test(path)
  return isDevcontainer ? 'devcontainer' : 'compose'
}
