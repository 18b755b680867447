#!/usr/bin/env node
/** The `plenum` process: runs one command line and sets the exit status. */
import { watchOutput } from '../terminal/output-failures.ts'
import { run } from './run.ts'

const output = watchOutput(process)
output.finish(await run(process.argv.slice(2), process))
