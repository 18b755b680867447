/**
 * Stops a program and all processes that it started.
 *
 * The program usually shares Plenum's process group, so Plenum cannot just signal the group. Node can create a group
 * only together with a new session, which would detach the program from the terminal (/dev/tty, Ctrl-Z).
 *
 * Instead, this module follows parent PIDs to find the descendants. It recognises orphans by the PLENUM_EXEC_ID
 * variable that they inherited. Orphans in another session, such as daemons, are left running.
 */
import { CommandError } from '../findings/failure.ts'
import { waitUntil } from './wait-until.ts'
import { hasVariable, isChangingProgram, listProcesses, type RunningProcess } from './process-table.ts'

/**
 * Every process that a program starts inherits this environment variable, so Plenum can find those processes later. The
 * value is unique for each run.
 */
export const RUN_VARIABLE = 'PLENUM_EXEC_ID'

const INTERVAL_MS = 50
/** How long a scan waits for a process to finish execve. The process's environment cannot be read until then. */
const EXEC_MS = 1000
/** How long to wait for the kernel to remove a killed process. */
const AFTER_KILL_MS = 10_000

export class ProcessTree {
  readonly #runId: string
  readonly #root: () => number | undefined
  readonly #session: number | undefined
  /** The start time of each process that has been seen in the tree, by PID. */
  readonly #seen = new Map<number, string>()
  #stopping: Promise<void> | undefined

  /**
   * `root` returns the program's PID while the program is running. `session` is the program's session ID, which
   * defaults to the current process's session.
   */
  constructor(runId: string, root: () => number | undefined, session?: number) {
    this.#session = session
    this.#runId = runId
    this.#root = root
  }

  /**
   * Returns the PIDs of the running processes in the tree. Also remembers each process, so that later scans find it
   * even if its parent has exited.
   */
  async scan(): Promise<number[]> {
    const all = await waitUntil({ waitMs: EXEC_MS, intervalMs: 5 }, listProcesses, (found) =>
      this.#candidates(found).every(({ pid }) => !isChangingProgram(pid)),
    )
    const candidates = new Set(this.#candidates(all))
    const isOrphan = (one: RunningProcess): boolean =>
      candidates.has(one) && hasVariable(one.pid, `${RUN_VARIABLE}=${this.#runId}`)
    const root = this.#root()
    const tree = new Set(
      all.filter((one) => one.pid === root || this.#seen.get(one.pid) === one.started || isOrphan(one)),
    )
    for (const { pid, started } of tree) {
      this.#seen.set(pid, started)
      for (const one of all) if (one.parent === pid) tree.add(one)
    }
    return [...tree].map(({ pid }) => pid)
  }

  /**
   * Returns the processes that could be orphans of the program: those that are in the program's session and are no
   * older than Plenum's own process.
   */
  #candidates(all: readonly RunningProcess[]): RunningProcess[] {
    const self = all.find(({ pid }) => pid === process.pid)
    const own = this.#session ?? self?.session
    return all.filter(
      ({ session, started }) => session !== undefined && session === own && Number(started) >= Number(self?.started),
    )
  }

  /**
   * Sends SIGTERM once, then SIGKILL after `killAfter` ms. Resolves when all processes have exited.
   * @throws {CommandError}
   */
  stop(killAfter: number): Promise<void> {
    this.#stopping ??= this.#stop(killAfter)
    return this.#stopping
  }

  async #stop(killAfter: number): Promise<void> {
    const isEmpty = (pids: readonly number[]) => pids.length === 0
    const untilEmpty = (waitMs: number, read: () => Promise<number[]>) =>
      waitUntil({ waitMs, intervalMs: INTERVAL_MS }, read, isEmpty)
    if (isEmpty(await this.#send('SIGTERM')) || isEmpty(await untilEmpty(killAfter, () => this.scan()))) return
    const left = await untilEmpty(AFTER_KILL_MS, () => this.#send('SIGKILL'))
    if (!isEmpty(left))
      throw new CommandError(
        'exec-not-stopped',
        `cannot stop the program: process ${left.join(', ')} is still running`,
        {
          hint: 'stop the process manually; it may belong to another user, for example if it was started with sudo',
        },
      )
  }

  async #send(signal: NodeJS.Signals): Promise<number[]> {
    const pids = await this.scan()
    for (const pid of pids) {
      try {
        process.kill(pid, signal)
      } catch (error) {
        // Ignore a process that has just exited or belongs to another user. `stop` reports it if it keeps running.
        if (!['ESRCH', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
      }
    }
    return pids
  }
}
