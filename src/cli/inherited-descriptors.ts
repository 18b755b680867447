/**
 * The file descriptors above 2 that this process was started with, which `plenum exec` passes on. Linux only.
 *
 * Node marks them close-on-exec and opens its own among them, so they are found by elimination. `main.ts` imports this
 * file first, while Node has opened nothing but its event loops: anonymous inodes, and pipes of which it has both ends.
 */
import { existsSync, readdirSync, readlinkSync } from 'node:fs'

const FOLDER = '/proc/self/fd'

export const INHERITED_DESCRIPTORS: readonly number[] = existsSync(FOLDER) ? findInherited() : []

function findInherited(): number[] {
  // The list also has the descriptor with which it was read, and that one is closed by now.
  const open = readdirSync(FOLDER)
    .filter((name) => existsSync(`${FOLDER}/${name}`))
    .map((name) => ({ fd: Number(name), target: readlinkSync(`${FOLDER}/${name}`) }))
  // Each new descriptor gets the lowest free number, so all below Node's first event loop are inherited.
  const first = Math.min(...open.filter(({ target }) => target.startsWith('anon_inode:')).map(({ fd }) => fd))
  const isOwn = (target: string): boolean => {
    const same = open.filter((one) => one.target === target)
    const isOwnPipe = target.startsWith('pipe:') && same.length === 2 && same.every(({ fd }) => fd > first)
    return isOwnPipe || target.startsWith('anon_inode:')
  }
  return open.filter(({ fd, target }) => fd > 2 && !isOwn(target)).map(({ fd }) => fd)
}
