/**
 * Stops a program together with the processes that it has started.
 *
 * The program usually has no process group of its own: Node can only make one with a new session, which loses the terminal
 * (/dev/tty, Ctrl-Z). So its processes are found by their parents. One whose parent has exited is recognised by a
 * variable in its environment, unless it has left the session, as daemons do on purpose.
 */
import { CommandError } from '../findings/failure.ts'
import { waitUntil } from './wait-until.ts'
import { hasVariable, isChangingProgram, listProcesses, type RunningProcess } from './process-table.ts'

/** Its value is different for each run of a program. */
export const RUN_VARIABLE = 'PLENUM_EXEC_ID'

const INTERVAL_MS = 50
/** How long a scan waits for a process whose environment is hidden while it starts a program. */
const EXEC_MS = 1000
/** How long the kernel may take to remove a killed process. */
const AFTER_KILL_MS = 10_000

export class ProcessTree {
  readonly #runId: string
  readonly #root: () => number | undefined
  readonly #session: number | undefined
  /** When each process that was seen in the tree was started, by its ID. */
  readonly #seen = new Map<number, string>()
  #stopping: Promise<void> | undefined

  /** `root` returns the ID of the program while it runs. `session` is the program's, by default this process's. */
  constructor(runId: string, root: () => number | undefined, session?: number) {
    this.#session = session
    this.#runId = runId
    this.#root = root
  }

  /** Returns the IDs of the running processes, and remembers them for when their parents have exited. */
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

  /** The processes of the program's session that are younger than this one. */
  #candidates(all: readonly RunningProcess[]): RunningProcess[] {
    const self = all.find(({ pid }) => pid === process.pid)
    const own = this.#session ?? self?.session
    return all.filter(
      ({ session, started }) => session !== undefined && session === own && Number(started) >= Number(self?.started),
    )
  }

  /** Sends SIGTERM once, and SIGKILL after `killAfter` ms. Resolves when no process is left. @throws {CommandError} */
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
      throw new CommandError('exec-not-stopped', `cannot stop the program: process ${left.join(', ')} still runs`, {
        hint: 'it may belong to another user, as after sudo: stop it yourself',
      })
  }

  async #send(signal: NodeJS.Signals): Promise<number[]> {
    const pids = await this.scan()
    for (const pid of pids) {
      try {
        process.kill(pid, signal)
      } catch (error) {
        // It has just exited, or it is another user's, which `stop` reports if it keeps running.
        if (!['ESRCH', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
      }
    }
    return pids
  }
}
