/**
 * Keeps the process running if stdout or stderr becomes unwritable. This happens, for example, when a program such as
 * `head` closes the pipe, or when the disk that holds a log is full. Output that cannot be written must not stop an
 * apply halfway or shut down a server.
 *
 * If data on stdout is lost because of an error, the command fails. If messages on stderr are lost, the command does
 * not fail, because there is nowhere left to report the failure.
 */
export interface Output {
  /** Sets the exit status of the process. A status of 0 becomes 1 if data was lost. */
  finish(status: number): void
}

type Streams = Pick<NodeJS.Process, 'stdout' | 'stderr' | 'exitCode'>

export function watchOutput(streams: Streams): Output {
  let lost = false
  streams.stdout.on('error', (error) => {
    if (lost || isBrokenPipe(error)) return
    lost = true
    streams.stderr.write(`plenum: cannot write to standard output: ${error.message}  [system]\n`)
    if (streams.exitCode === 0) streams.exitCode = 1
  })
  streams.stderr.on('error', () => undefined)
  return {
    finish(status) {
      streams.exitCode = status === 0 && lost ? 1 : status
    },
  }
}

/** Checks whether the error means that the reading process closed the pipe, as `head` does. */
function isBrokenPipe(error: Error): boolean {
  return 'code' in error && error.code === 'EPIPE'
}
