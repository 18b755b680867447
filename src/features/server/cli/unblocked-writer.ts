/**
 * Writes lines to a stream that perhaps nobody reads. A pipe, for example, takes only 64 KiB while its reader sleeps.
 *
 * Invariant: writing a line never waits. Lines that the stream does not take yet are kept up to a limit; beyond it they
 * are dropped, and a line says how many once there is room again. None of this keeps the process from ending.
 */

export interface LineStream {
  /** As `Writable.write`. */
  write(text: string, done: (error?: Error | null) => void): unknown
}

export interface Lines {
  write(line: string): void
  /** Called when the process is to end. Lines that are still stuck do not keep it running. */
  close(): void
}

export interface UnreadOptions {
  /** The line that says how many were dropped. */
  readonly lost: (count: number) => string
  /** Characters that may wait. Default 256 Ki. */
  readonly most?: number
  /** Ends the process. Called some time after `close` if the stream is still stuck. */
  readonly exit: () => void
  /** How long to wait after `close`, in ms. Default 1000. */
  readonly patience?: number
}

export function writeUnread(
  stream: LineStream,
  { lost, most = 256 * 1024, exit, patience = 1000 }: UnreadOptions,
): Lines {
  let waiting = ''
  let dropped = 0
  let busy = false

  function send(text: string): void {
    busy = true
    // An error is ignored here: if the reader has gone, there is no place left to report it.
    stream.write(text, () => {
      busy = false
      const next = waiting + (dropped === 0 ? '' : lost(dropped))
      waiting = ''
      dropped = 0
      if (next !== '') send(next)
    })
  }

  return {
    write(line) {
      if (!busy) send(line)
      else if (dropped === 0 && waiting.length + line.length <= most) waiting += line
      else dropped += 1
    },
    close() {
      if (busy)
        setTimeout(() => {
          if (busy) exit()
        }, patience).unref()
    },
  }
}
