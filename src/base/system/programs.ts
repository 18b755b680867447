/** Finds programs on PATH. Relative PATH entries are ignored, because the current folder may be untrusted. */
import { accessSync, constants, existsSync, realpathSync, statSync } from 'node:fs'
import { delimiter, isAbsolute, join, relative, resolve, sep } from 'node:path'

/** Returns the absolute path, with symbolic links resolved if the path exists. */
export function realPath(path: string): string {
  return existsSync(path) ? realpathSync(path) : resolve(path)
}

export function isInside(folder: string, path: string): boolean {
  const relativePath = relative(folder, path)
  return relativePath.split(sep)[0] !== '..' && !isAbsolute(relativePath)
}

/**
 * Returns the path of a program, or undefined if it is not found. As in a shell, a name that contains a slash is
 * treated as a path.
 */
export function findProgram(name: string, env: NodeJS.ProcessEnv): string | undefined {
  return name.includes('/') ? [resolve(name)].find(isExecutable) : programsOnPath(name, env)[0]
}

/**
 * Finds a program on PATH, but skips programs inside `project`. `project` is the real path of an untrusted folder,
 * whose programs must not be run.
 */
export function findProgramOutside(name: string, project: string, env: NodeJS.ProcessEnv): string | undefined {
  return programsOnPath(name, env).find((path) => !isInside(project, path) && !isInside(project, realpathSync(path)))
}

export function programsOnPath(name: string, env: NodeJS.ProcessEnv): string[] {
  return (env['PATH'] ?? '')
    .split(delimiter)
    .filter((folder) => isAbsolute(folder))
    .map((folder) => join(folder, process.platform === 'win32' ? `${name}.exe` : name))
    .filter(isExecutable)
}

export function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.R_OK | constants.X_OK)
    return statSync(path).isFile()
  } catch {
    return false
  }
}
