/** Decides how to keep `.plenum`, which has the store and all credentials, out of images. Pure. */
import { posix } from 'node:path'

/** The ignore files that must name `.plenum`, in a folder with these files. `isContext`: a build is known to use it. */
export function ignoreFilesOf(paths: readonly string[], isContext: boolean): string[] {
  const dockerfiles = paths.filter((path) => /dockerfile|containerfile/i.test(posix.basename(path)))
  if (dockerfiles.length === 0 && !isContext) return []
  // `Dockerfile.dockerignore` replaces `.dockerignore`.
  return ['.dockerignore', ...dockerfiles.filter((path) => path.endsWith('.dockerignore'))]
}

export function ignoresRunFolder(text: string): boolean {
  return /^(?:\*\*\/|\/)?\.plenum\/?\s*$/m.test(text)
}
