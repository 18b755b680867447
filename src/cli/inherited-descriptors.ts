/**
 * The file descriptors above 2 that this process inherited, which `plenum exec` passes on to its child. Linux only.
 *
 * Node marks inherited descriptors close-on-exec and opens its own in between, so they are found by elimination.
 * `main.ts` imports this file first, when Node has only opened the descriptors of its event loops: anonymous inodes,
 * and pipes for which it holds both ends.
 */
import { existsSync, readdirSync, readlinkSync } from 'node:fs'

const FOLDER = '/proc/self/fd'

export const INHERITED_DESCRIPTORS: readonly number[] = existsSync(FOLDER) ? findInherited() : []

function findInherited(): number[] {
  // The listing includes the descriptor that was used to read it, which is closed by now.
  const open = readdirSync(FOLDER)
    .filter((name) => existsSync(`${FOLDER}/${name}`))
    .map((name) => ({ fd: Number(name), target: readlinkSync(`${FOLDER}/${name}`) }))
  // A new descriptor gets the lowest free number, so every descriptor below Node's first event loop is inherited.
  const first = Math.min(...open.filter(({ target }) => target.startsWith('anon_inode:')).map(({ fd }) => fd))
  const isOwn = (target: string): boolean => {
    const same = open.filter((one) => one.target === target)
    const isOwnPipe = target.startsWith('pipe:') && same.length === 2 && same.every(({ fd }) => fd > first)
    return isOwnPipe || target.startsWith('anon_inode:')
  }
  return open.filter(({ fd, target }) => fd > 2 && !isOwn(target)).map(({ fd }) => fd)
}
