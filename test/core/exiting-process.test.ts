/** Tests a process whose main thread has exited before its other threads, as a server's can on a busy machine. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { isAlive } from '../../src/base/system/proc.ts'
import { listProcesses } from '../../src/base/system/process-table.ts'
import { isLocked } from '../../src/server/storage/lock.ts'

/** Prints the PID of a child that is never reaped. The child's last thread exits when stdin closes. */
const PROGRAM = `
import ctypes, os, threading, time
if os.fork():
    time.sleep(60)
else:
    os.write(1, str(os.getpid()).encode())
    threading.Thread(target=lambda: (os.read(0, 1), os._exit(0))).start()
    ctypes.CDLL(None).pthread_exit(None)
`

it('counts a process as running, and keeps its lock, until its last thread exits', async ({ skip }) => {
  if (!existsSync('/proc/self/stat')) skip('needs /proc')
  const folder = mkdtempSync(join(tmpdir(), 'plenum-exiting-'))
  const parent = spawn('python3', ['-c', PROGRAM], { stdio: ['pipe', 'pipe', 'inherit'] })
  onTestFinished(() => {
    parent.stdin.end()
    parent.kill()
    rmSync(folder, { recursive: true })
  })
  const pid = Number(await once(parent.stdout, 'data'))
  const lock = join(folder, 'server.lock')
  writeFileSync(lock, JSON.stringify({ pid, started: '' }))
  const stat = () => readFileSync(`/proc/${pid}/stat`, 'utf8')
  const seen = async () => ({
    alive: isAlive(pid),
    locked: isLocked(lock),
    listed: (await listProcesses()).some((listed) => listed.pid === pid),
  })

  await expect.poll(stat).toContain(') Z ')
  expect(await seen()).toEqual({ alive: true, locked: true, listed: true })

  parent.stdin.end()
  await expect.poll(seen).toEqual({ alive: false, locked: false, listed: false })
  expect(stat()).toContain(') Z ')
})
