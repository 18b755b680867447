/**
 * Finds the file descriptors above 2 that this process inherited, so that `plenum exec` can pass them to its child.
 * Linux only.
 *
 * Node marks every descriptor close-on-exec, so that flag does not identify the inherited ones. Instead, this file
 * lists all open descriptors and excludes those that Node opened. `main.ts` imports this file first, when Node has
 * opened only its event loops. An event loop consists of anonymous inodes and of pipes that have both ends in this
 * process.
 */
import { existsSync, readdirSync, readlinkSync } from 'node:fs'

const FOLDER = '/proc/self/fd'

export const INHERITED_DESCRIPTORS: readonly number[] = existsSync(FOLDER) ? findInherited() : []

function findInherited(): number[] {
  // The listing also includes the descriptor that was opened to read this folder. That descriptor is already closed.
  const open = readdirSync(FOLDER)
    .filter((name) => existsSync(`${FOLDER}/${name}`))
    .map((name) => ({ fd: Number(name), target: readlinkSync(`${FOLDER}/${name}`) }))
  // A new descriptor always gets the lowest free number. Any descriptor with a lower number than Node's first event
  // loop was therefore inherited.
  const first = Math.min(...open.filter(({ target }) => target.startsWith('anon_inode:')).map(({ fd }) => fd))
  const isOwn = (target: string): boolean => {
    const same = open.filter((one) => one.target === target)
    const isOwnPipe = target.startsWith('pipe:') && same.length === 2 && same.every(({ fd }) => fd > first)
    return isOwnPipe || target.startsWith('anon_inode:')
  }
  return open.filter(({ fd, target }) => fd > 2 && !isOwn(target)).map(({ fd }) => fd)
}
