/** Works out how to exclude `.plenum`, which contains the store and all credentials, from container images. Pure. */
import { posix } from 'node:path'
import { appendLine } from '../../base/text/edit.ts'

/**
 * Returns the ignore files that must list `.plenum`, given the paths in a folder. Set `isContext` if the folder is
 * known to be a build context.
 */
export function ignoreFilesOf(paths: readonly string[], isContext = false): string[] {
  const dockerfiles = paths.filter((path) => /dockerfile|containerfile/i.test(posix.basename(path)))
  if (dockerfiles.length === 0 && !isContext && !paths.includes('.dockerignore')) return []
  // A Dockerfile can have its own ignore file, such as `Dockerfile.dockerignore`, which Docker uses instead of
  // `.dockerignore`. Every such file must therefore list `.plenum` too.
  return ['.dockerignore', ...dockerfiles.filter((path) => path.endsWith('.dockerignore'))]
}

/** Returns the text of an ignore file with `.plenum` appended, unless it is already listed. */
export function withRunFolderIgnored(text: string): string {
  return /^(?:\*\*\/|\/)?\.plenum\/?\s*$/m.test(text) ? text : appendLine(text, '.plenum')
}
