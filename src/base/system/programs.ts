/** Finds programs on PATH. Its relative entries do not count, because the current folder may be anybody's. */
import { accessSync, constants, realpathSync, statSync } from 'node:fs'
import { delimiter, isAbsolute, join, relative, resolve, sep } from 'node:path'

export function isInside(folder: string, path: string): boolean {
  const way = relative(folder, path)
  return way.split(sep)[0] !== '..' && !isAbsolute(way)
}

/** A name with a slash is a path, as in a shell. */
export function findProgram(name: string, env: NodeJS.ProcessEnv): string | undefined {
  return name.includes('/') ? [resolve(name)].find(isExecutable) : onPath(name, env)[0]
}

/** Leaves out programs inside `project`, the real path of an examined folder, because they must not be run. */
export function installed(name: string, project: string, env: NodeJS.ProcessEnv): string | undefined {
  return onPath(name, env).find((path) => !isInside(project, path) && !isInside(project, realpathSync(path)))
}

function onPath(name: string, env: NodeJS.ProcessEnv): string[] {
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
