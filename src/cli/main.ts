#!/usr/bin/env node
/** The `plenum` process: runs one command line and sets the exit status. */
import { INHERITED_DESCRIPTORS } from './inherited-descriptors.ts'
import type { Io } from '../terminal/io.ts'
import { watchOutput } from '../terminal/output-failures.ts'

// Loaded only now, because its modules open streams, whose descriptors would look inherited.
const { run } = await import('./run.ts')
const io: Io = {
  env: process.env,
  // Node sets standard input up when it is first used, which most commands never do.
  get stdin() {
    return process.stdin
  },
  stdout: process.stdout,
  stderr: process.stderr,
  descriptors: INHERITED_DESCRIPTORS,
}
const output = watchOutput(process)
output.finish(await run(process.argv.slice(2), io))
