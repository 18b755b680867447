/** Runs a script in a temporary clone of the last commit, so that the checkout can be edited and built meanwhile. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { root, run } from './setup.mjs'

const STOP_MS = 3000

/** Returns the script's exit status. */
export async function runInClone(args, env) {
  const clone = mkdtempSync(join(tmpdir(), 'plenum-due-'))
  process.on('exit', () => rmSync(clone, { recursive: true, force: true, maxRetries: 10 }))
  // Some tests run the program as another user.
  chmodSync(clone, 0o755)
  run('git', ['clone', '--quiet', root, clone])
  process.stdout.write(
    `Testing the last commit in ${clone}, without uncommitted changes.\nRemoving that clone at the end can take a minute.\n`,
  )
  // The script gets its own process group, so that a signal also reaches the workers and their servers.
  const child = spawn(process.execPath, args, {
    cwd: clone,
    env: { ...process.env, ...env },
    stdio: ['ignore', 'inherit', 'inherit'],
    detached: true,
  })
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => signalGroup(child.pid, 'SIGTERM'))
  const [status] = await once(child, 'exit')
  if (status !== null) return status
  process.stderr.write('\nInterrupted. Only finished batches are recorded. Removing the clone ...\n')
  // tsc outlives SIGTERM, and would write to the clone during its removal.
  await setTimeout(STOP_MS)
  signalGroup(child.pid, 'SIGKILL')
  return 1
}

function signalGroup(pid, signal) {
  try {
    process.kill(-pid, signal)
  } catch (error) {
    if (error.code !== 'ESRCH') throw error
  }
}
