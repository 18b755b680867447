/** Finds the files of an audit log: `audit.log` and its rotated files, such as `audit.log.2.gz`. */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'

/** The audit log of one node. */
export interface AuditLog {
  /** The absolute path of the file that the server writes. */
  readonly name: string
  /** The log's files, oldest first. */
  readonly files: readonly string[]
  /** True if there is a gap in the numbering of the rotated files. */
  readonly hasGap: boolean
}

const ROTATED = /(?:\.(\d{1,4})|[-.]\d{4}[-\d_T]{4,})?(?:\.(?:gz|bz2|xz|zst))?$/

/**
 * Finds the logs at a path. If the path is a file, returns the log that the file belongs to, including its rotated
 * files. If the path is a folder, returns every log with "audit" in its name. Hidden files are skipped, because rsync
 * uses them for partial copies and the embedded server uses one to reserve disk space.
 */
export function findLogs(given: string): AuditLog[] {
  const path = resolve(given)
  const isFolder = statSync(path, { throwIfNoEntry: false })?.isDirectory() === true
  const folder = isFolder ? path : dirname(path)
  if (!existsSync(folder)) return []
  const stem = (name: string) => name.replace(ROTATED, '')
  const found = readdirSync(folder)
    .filter((name) => (isFolder ? /^(?!\.).*audit/i.test(name) : stem(name) === stem(basename(path))))
    .flatMap((name) => {
      const stat = statSync(join(folder, name), { throwIfNoEntry: false })
      return stat?.isFile() ? [{ name, at: stat.mtimeMs, number: Number(ROTATED.exec(name)?.[1] ?? 0) }] : []
    })
    .sort((a, b) => b.number - a.number || a.at - b.at)
  return [...new Set(found.map(({ name }) => stem(name)))].sort().map((log) => {
    const own = found.filter(({ name }) => stem(name) === log)
    const numbers = new Set(own.map(({ number }) => number))
    return {
      name: join(folder, log),
      files: own.map(({ name }) => join(folder, name)),
      hasGap: [...numbers].some((number) => number > 1 && !numbers.has(number - 1)),
    }
  })
}
