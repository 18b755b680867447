/** The `plenum` process: runs one command line and sets the exit status. */
import type { Io } from '../terminal/io.ts'
import { watchOutput } from '../terminal/output-failures.ts'

export async function runProcess(descriptors: readonly number[]): Promise<void> {
  const { run } = await import('./run.ts')
  const launcher = process.env['PLENUM_LAUNCHER']
  // A program that this one starts may run another installation of Plenum.
  delete process.env['PLENUM_LAUNCHER']
  const io: Io = {
    env: process.env,
    // A getter, because Node initializes standard input on first use and most commands never need it.
    get stdin() {
      return process.stdin
    },
    stdout: process.stdout,
    stderr: process.stderr,
    descriptors,
    launcher,
  }
  const output = watchOutput(process)
  output.finish(await run(process.argv.slice(2), io))
}
