/**
 * Preloaded into a `plenum` process with `node --import`. It saves copies of the files that the process removes, so
 * that tests can also search temporary files, and it injects failures on request. PLENUM_PROBE_KEPT is the folder for
 * the copies. It is read at each removal, because a process may run several commands. PLENUM_PROBE_BREAK selects the
 * failure to inject when plenum.yaml is moved into place: `uncaught` or `rejected` for an unhandled error, or `disk`
 * for a file system error.
 */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { basename, join } from 'node:path'

const breaking = process.env.PLENUM_PROBE_BREAK
const { copyFileSync, lstatSync, readdirSync, renameSync } = fs
let count = 0

function keep(path) {
  const found = lstatSync(path, { throwIfNoEntry: false })
  if (found?.isDirectory() === true) for (const name of readdirSync(path)) keep(join(path, name))
  if (found?.isFile() !== true) return
  count += 1
  copyFileSync(path, join(process.env.PLENUM_PROBE_KEPT, `${process.pid}-${count}-${basename(path)}`))
}

for (const [of, name] of [
  [fs, 'rmSync'],
  [fs, 'unlinkSync'],
  [fs, 'rm'],
  [fs, 'unlink'],
  [fs.promises, 'rm'],
  [fs.promises, 'unlink'],
]) {
  const remove = of[name]
  of[name] = (path, ...rest) => {
    keep(path)
    return remove.call(of, path, ...rest)
  }
}

if (breaking !== undefined) {
  fs.renameSync = (from, to) => {
    if (!String(to).endsWith('plenum.yaml')) return renameSync(from, to)
    const forced = new Error('forced on the way')
    if (breaking === 'disk') throw Object.assign(forced, { code: 'EROFS', syscall: 'rename' })
    if (breaking === 'rejected') void Promise.reject(forced)
    else
      process.nextTick(() => {
        throw forced
      })
    return undefined
  }
}
syncBuiltinESMExports()
