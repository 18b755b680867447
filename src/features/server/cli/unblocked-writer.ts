/**
 * Writes lines to a stream without blocking, even if nothing is reading from the stream. For example, an unread pipe
 * fills up after 64 KiB.
 *
 * Invariant: writing a line never blocks. Pending lines are buffered up to a limit, and further lines are dropped. Once
 * the stream drains, an extra line reports how many lines were dropped. Pending lines never prevent the process from
 * exiting.
 */

export interface LineStream {
  /** Same contract as `Writable.write`. */
  write(text: string, done: (error?: Error | null) => void): unknown
}

export interface Lines {
  write(line: string): void
  /** Call this on shutdown, so that lines that are still pending do not keep the process running. */
  close(): void
}

export interface NonBlockingWriterOptions {
  /** Returns the line that reports how many lines were dropped. */
  readonly lost: (count: number) => string
  /** The maximum number of characters to buffer. Default: 256 * 1024. */
  readonly most?: number
  /** Exits the process. Called shortly after `close` if the stream is still blocked. */
  readonly exit: () => void
  /** How long to wait after `close` before calling `exit`, in ms. Default: 1000. */
  readonly patience?: number
}

export function createNonBlockingWriter(
  stream: LineStream,
  { lost, most = 256 * 1024, exit, patience = 1000 }: NonBlockingWriterOptions,
): Lines {
  let waiting = ''
  let dropped = 0
  let busy = false

  function send(text: string): void {
    busy = true
    // Ignore write errors: once the other end of the log stream is closed, there is nowhere to report them.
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
