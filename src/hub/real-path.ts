/** Follows symbolic links, including those whose target does not exist on this machine. */
import { dirname, isAbsolute, join, parse, sep } from 'node:path'
import type { HubFiles } from './env-layers.ts'

/** Linux's limit on chained symbolic links. A longer chain cannot be opened. */
const MAX_LINKS = 40

/**
 * Links in these folders are not followed, because their target paths can be misleading. For example, `/dev/fd/3` opens
 * whichever file the process has open as descriptor 3, even if that file is no longer at the target path.
 */
const PROCESS_FOLDERS: ReadonlySet<string> = new Set(['/proc', '/dev/fd'])

/** Resolves the symbolic links in `path`, which must be absolute. */
export function realPath(path: string, files: HubFiles): string {
  let real = parse(path).root
  const rest = segmentsOf(path)
  let links = 0
  for (let name = rest.shift(); name !== undefined; name = rest.shift()) {
    const next = name === '..' ? dirname(real) : join(real, name)
    if (PROCESS_FOLDERS.has(next)) return [next, ...rest].join(sep)
    const target = links > MAX_LINKS ? undefined : files.readLink?.(next)
    if (target === undefined) real = next
    else {
      links += 1
      if (isAbsolute(target)) real = parse(target).root
      rest.unshift(...segmentsOf(target))
    }
  }
  return real
}

function segmentsOf(path: string): string[] {
  return path.slice(parse(path).root.length).split(sep === '/' ? '/' : /[\\/]/)
}

/** Checks whether `path` is `folder` or is inside it. */
export function isWithinFolder(path: string, folder: string): boolean {
  return path === folder || path.startsWith(folder.endsWith(sep) ? folder : folder + sep)
}
