/**
 * Lets one process at a time install and build. No library can do this, because it runs before any is installed.
 *
 * A process creates a file named after its ID, and holds the lock if no other running process has one. A killed build
 * therefore leaves nothing that the next one must take over.
 */
import { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** No build takes this long, so the ID of an older claim now belongs to another process. */
const MAX_AGE_MS = 30 * 60_000

export function withBuildLock(folder, work) {
  const own = join(folder, String(process.pid))
  const release = () => rmSync(own, { force: true })
  mkdirSync(folder, { recursive: true })
  for (let attempt = 0; ; attempt += 1) {
    writeFileSync(own, '')
    const other = readdirSync(folder).find((name) => name !== String(process.pid) && isHeld(folder, name))
    if (other === undefined) break
    release()
    if (attempt === 0) process.stderr.write(`waiting for another build (lock file: ${join(folder, other)}) ...\n`)
    // The pause is random, so that two processes that saw each other do not meet again.
    pause(100 + Math.random() * 200)
  }
  // A failed step calls `process.exit`, which skips `finally`.
  process.once('exit', release)
  try {
    work()
  } finally {
    release()
  }
}

export function pause(ms) {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
}

function isHeld(folder, name) {
  const claim = statSync(join(folder, name), { throwIfNoEntry: false })
  if (!/^\d+$/.test(name) || claim === undefined || Date.now() - claim.mtimeMs > MAX_AGE_MS) return false
  try {
    return process.kill(Number(name), 0)
  } catch (error) {
    // EPERM means that the process belongs to another user.
    return error.code !== 'ESRCH'
  }
}
