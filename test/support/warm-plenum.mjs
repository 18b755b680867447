/**
 * A long-lived process that runs `plenum` commands one after another, for `runPlenum` in plenum.helper.ts. Each command
 * gets the arguments, folder, environment and input that a separate process would have. It finishes when a separate
 * process would exit: when the event loop is empty. Output goes to the real file descriptors 1 and 2, which the parent
 * reads.
 */
import { syncBuiltinESMExports } from 'node:module'
import { Readable } from 'node:stream'
import { pathToFileURL } from 'node:url'
import v8 from 'node:v8'

/** How long a command that has returned may keep timers, sockets or children open. */
const LINGER_MS = 20_000

const [node, , main] = process.argv
let count = 0

// Some commands limit the heap size, which would slow down all later commands.
v8.setFlagsFromString = () => undefined
syncBuiltinESMExports()

function enter({ args, cwd, env, input }) {
  process.chdir(cwd)
  for (const name of Object.keys(process.env)) delete process.env[name]
  Object.assign(process.env, env)
  process.argv = [node, main, ...args]
  const stdin = Readable.from([Buffer.from(input)], { objectMode: false })
  Object.defineProperty(process, 'stdin', { value: stdin, configurable: true })
}

function leave() {
  const status = process.exitCode ?? 0
  process.exitCode = undefined
  for (const stream of [process.stdout, process.stderr]) stream.removeAllListeners('error')
  process.chdir('/')
  return status
}

/** Exits with status 13, as Node does when the event loop is empty before the entry point has finished. */
function neverReturned() {
  process.exit(13)
}

async function run(command) {
  enter(command)
  process.channel.unref()
  process.once('beforeExit', neverReturned)
  count += 1
  // The query string makes Node evaluate the entry point again. The modules that it imports stay cached.
  await import(`${pathToFileURL(main).href}?${count}`)
  const lingering = setTimeout(() => process.send({ open: process.getActiveResourcesInfo() }), LINGER_MS).unref()
  process.off('beforeExit', neverReturned).once('beforeExit', () => {
    clearTimeout(lingering)
    process.channel.ref()
    process.send({ status: leave() })
  })
}

process.on('message', (command) => void run(command))
process.on('disconnect', () => process.exit(1))
