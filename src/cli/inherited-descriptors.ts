/**
 * Finds the file descriptors above 2 that this process inherited, so that `plenum exec` can pass them to its child.
 * Linux only.
 *
 * Node sets close-on-exec on every descriptor, so the flag cannot identify inherited descriptors. Instead, this file
 * lists all open descriptors and excludes Node's own.
 *
 * The entry points load this file first. At that point, Node has opened descriptors only for its event loops. These are
 * anonymous inodes, and pipes with both ends in this process.
 */
import { existsSync, readdirSync, readlinkSync } from 'node:fs'

const FOLDER = '/proc/self/fd'

export const INHERITED_DESCRIPTORS: readonly number[] = existsSync(FOLDER) ? findInherited() : []

function findInherited(): number[] {
  // `readdirSync` also lists the descriptor that it used to read the folder. That descriptor is closed by now, so
  // filter it out.
  const open = readdirSync(FOLDER)
    .filter((name) => existsSync(`${FOLDER}/${name}`))
    .map((name) => ({ fd: Number(name), target: readlinkSync(`${FOLDER}/${name}`) }))
  // `first` is the first descriptor that Node opened for an event loop. A new descriptor gets the lowest free number,
  // so all lower numbers were already in use. They must have been inherited.
  const first = Math.min(...open.filter(({ target }) => target.startsWith('anon_inode:')).map(({ fd }) => fd))
  const isOwn = (target: string): boolean => {
    const same = open.filter((one) => one.target === target)
    const isOwnPipe = target.startsWith('pipe:') && same.length === 2 && same.every(({ fd }) => fd > first)
    return isOwnPipe || target.startsWith('anon_inode:')
  }
  return open.filter(({ fd, target }) => fd > 2 && !isOwn(target)).map(({ fd }) => fd)
}
