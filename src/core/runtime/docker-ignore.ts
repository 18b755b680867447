/** Decides how to keep `.plenum`, which has the store and all credentials, out of images. Pure. */
import { posix } from 'node:path'
import { appendLine } from '../../base/text/edit.ts'

/** The ignore files that must name `.plenum`, in a folder with these files. `isContext`: a build is known to use it. */
export function ignoreFilesOf(paths: readonly string[], isContext = false): string[] {
  const dockerfiles = paths.filter((path) => /dockerfile|containerfile/i.test(posix.basename(path)))
  if (dockerfiles.length === 0 && !isContext && !paths.includes('.dockerignore')) return []
  // `Dockerfile.dockerignore` replaces `.dockerignore`.
  return ['.dockerignore', ...dockerfiles.filter((path) => path.endsWith('.dockerignore'))]
}

/** The text of an ignore file, with `.plenum` appended unless it is listed. */
export function withRunFolderIgnored(text: string): string {
  return /^(?:\*\*\/|\/)?\.plenum\/?\s*$/m.test(text) ? text : appendLine(text, '.plenum')
}
