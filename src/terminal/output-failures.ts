/**
 * Keeps the process running if stdout or stderr becomes unwritable. For example, `head` may close the pipe, or the disk
 * that holds a log may fill up. Such a failure must not stop `plenum apply` halfway or shut down a server.
 *
 * If an error causes data on stdout to be lost, the command exits with a failure status. Errors on stderr are ignored,
 * because there is nowhere to report them.
 */
export interface Output {
  /** Sets the exit status of the process. A status of 0 becomes 1 if an error caused data on stdout to be lost. */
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
