import { EventEmitter } from 'node:events'
import { expect, it } from 'vitest'
import { watchOutput } from './output-failures.ts'

class PlantedStream extends EventEmitter {
  readonly written: string[] = []
  write(text: string): boolean {
    this.written.push(text)
    return true
  }
}

function plant() {
  const stdout = new PlantedStream()
  const stderr = new PlantedStream()
  const process = { stdout, stderr, exitCode: undefined as number | undefined }
  return { stdout, stderr, process, output: watchOutput(process as never) }
}

const failure = (code: string) => Object.assign(new Error(`${code}: planted`), { code })

it('the exit status stays 0 if the reader closes the pipe', () => {
  const { stdout, stderr, process, output } = plant()
  stdout.emit('error', failure('EPIPE'))
  stderr.emit('error', failure('EPIPE'))
  output.finish(0)
  expect([process.exitCode, stderr.written]).toEqual([0, []])
})

it.each(['before', 'after'])('a write error %s the command finishes is a failure, and is reported once', (when) => {
  const { stdout, stderr, process, output } = plant()
  if (when === 'after') output.finish(0)
  for (let n = 0; n < 3; n += 1) stdout.emit('error', failure('ENOSPC'))
  if (when === 'before') output.finish(0)
  expect(process.exitCode).toBe(1)
  expect(stderr.written).toEqual(['plenum: cannot write to standard output: ENOSPC: planted  [system]\n'])
})

it('a non-zero exit status is preserved', () => {
  const { stdout, process, output } = plant()
  stdout.emit('error', failure('ENOSPC'))
  output.finish(3)
  expect(process.exitCode).toBe(3)
})
