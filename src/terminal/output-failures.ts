/**
 * Keeps the process running if stdout or stderr cannot be written any more: the reader of a pipe has left (`plenum plan
 * | head -1`), or the disk of a log is full. An apply must not stop halfway, nor a server end, because nobody reads its
 * output.
 *
 * If data on stdout is lost because of an error, that is a failure. Lost messages on stderr are not, because there is
 * no place left to report it.
 */
export interface Output {
  /** Sets the exit status of the process. It is 1 instead of 0 if data was lost. */
  finish(status: number): void
}

type Streams = Pick<NodeJS.Process, 'stdout' | 'stderr' | 'exitCode'>

export function watchOutput(streams: Streams): Output {
  let lost = false
  streams.stdout.on('error', (error) => {
    if (lost || isGone(error)) return
    lost = true
    streams.stderr.write(`plenum: the output could not be written: ${error.message}  [system]\n`)
    if (streams.exitCode === 0) streams.exitCode = 1
  })
  streams.stderr.on('error', () => undefined)
  return {
    finish(status) {
      streams.exitCode = status === 0 && lost ? 1 : status
    },
  }
}

/** The reader of the pipe has closed it, because it has seen enough. */
function isGone(error: Error): boolean {
  return 'code' in error && error.code === 'EPIPE'
}
