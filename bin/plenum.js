#!/usr/bin/env node
/**
 * The command `plenum`, which npm puts on the PATH. It starts the built program in `dist/`. Usually npm has built that
 * already, when it packed this folder or installed it from git. But npm 12 runs no scripts of a folder that it links,
 * and no npm does so with `ignore-scripts`: then the first call builds.
 */
const { existsSync } = require('node:fs')
const path = require('node:path')

const program = path.join(__dirname, '../dist/cli/launch.cjs')

function start() {
  // The command sets the status when it ends. One that never ends must not look like a success.
  process.once('beforeExit', () => (process.exitCode ??= 13))
  return require(program).runProcess()
}

// The wheel brings Node 24, and so do the pipelines that earlier releases wrote.
if (Number.parseInt(process.versions.node) < 24) {
  process.stderr.write(`plenum needs Node 26 or newer; ${process.execPath} is ${process.versions.node}\n`)
  process.exitCode = 1
} else if (existsSync(program)) {
  void start()
} else if (existsSync(path.join(__dirname, '../scripts/build.mjs'))) {
  void import('../scripts/build.mjs').then(start)
} else {
  process.stderr.write(
    'plenum: this installation was never built, because npm was told to run no scripts: install it again with --ignore-scripts=false\n',
  )
  process.exitCode = 1
}
