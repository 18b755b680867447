/** Stops the embedded server of an environment, and waits until its process has ended. */
import { CommandError } from '../../base/findings/failure.ts'
import { findRun, type HubOptions, shown } from '../../core/runtime/open-hub.ts'
import { findMoved, findRunning } from '../../core/runtime/running.ts'
import { isAlive } from '../../core/runtime/server-file.ts'
import { waitUntil } from '../../base/system/wait-until.ts'

const TIMEOUT_MS = 15_000

export interface StoppedServer {
  readonly pid: number
  /** The folder in which its data stays. */
  readonly data: string
}

/** For a server in another process; `StartedHub.close` stops one in this. Undefined if none runs. @throws {CommandError} */
export async function bringDown(options: HubOptions): Promise<StoppedServer | undefined> {
  const folder = findRun(options)
  const running = await findRunning(folder)
  // A repository can bring such a record, so the process that it names gets no signal.
  const moved = running === undefined ? await findMoved(folder) : undefined
  if (moved !== undefined)
    throw new CommandError('store-locked', 'the server that was started before this folder moved still runs', {
      hint: `check with \`ps ${moved.pid}\` that it is Plenum's, then stop it with \`kill ${moved.pid}\``,
    })
  if (running === undefined) return undefined
  process.kill(running.pid, 'SIGTERM')
  if (!(await waitUntil({ waitMs: TIMEOUT_MS, intervalMs: 50 }, () => !isAlive(running.pid))))
    throw new CommandError('down-timeout', `process ${running.pid} did not stop within ${TIMEOUT_MS / 1000} s`, {
      hint: `look at ${shown(folder.serverLog)}; \`kill -9 ${running.pid}\` loses no acknowledged write`,
    })
  return { pid: running.pid, data: folder.vault }
}
