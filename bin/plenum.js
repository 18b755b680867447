#!/usr/bin/env node
/**
 * The command `plenum`, which npm puts on the PATH. It starts the built program in `dist/`. Usually npm has built that
 * already, when it packed this folder or installed it from git. But npm 12 runs no scripts of a folder that it links,
 * and no npm does so with `ignore-scripts`: then the first call builds.
 */

// Distributions still ship Node 12, which has no `node:` prefix and must be able to parse this whole file.
if (Number.parseInt(process.versions.node) < 26) {
  process.stderr.write(
    `Plenum needs Node 26 or newer on the PATH (${process.execPath} is ${process.versions.node}): get it from https://nodejs.org/en/download\n`,
  )
  process.exit(1)
}

const { existsSync } = require('node:fs')
const path = require('node:path')

const program = path.join(__dirname, '../dist/cli/launch.cjs')

function start() {
  // The command sets the status when it ends. One that never ends must not look like a success.
  process.once('beforeExit', () => {
    if (process.exitCode === undefined) process.exitCode = 13
  })
  return require(program).runProcess()
}

if (existsSync(program)) {
  void start()
} else if (existsSync(path.join(__dirname, '../scripts/build.mjs'))) {
  void import('../scripts/build.mjs').then(start)
} else {
  process.stderr.write(
    'plenum: this installation was never built, because npm was told to run no scripts: install it again with --ignore-scripts=false\n',
  )
  process.exitCode = 1
}
