/** Writes the command's bundle, with bytecode for the Node that runs this file. `src/cli/bundle.ts` describes the format. */
import { writeFileSync } from 'node:fs'
import { setFlagsFromString } from 'node:v8'
import { Script } from 'node:vm'

/** Bytecode is twice the size of its source, so the code of commands that take seconds anyway has none. */
const SELDOM_USED = /^(?:sources|testing|@bomb\.sh|@clack|features(?!\/(?:entries|lifecycle|monitor|services)\/))\//

function bytecodeOf({ name, source }) {
  if (SELDOM_USED.test(name)) return Buffer.alloc(0)
  // By default, V8 compiles a function on its first call. The bytecode records the flags, so they are reset first.
  setFlagsFromString('--no-lazy')
  const script = new Script(source.toString(), { filename: `plenum:${name}` })
  setFlagsFromString('--lazy')
  return script.createCachedData()
}

/** `runtime` is the loader's `RUNTIME`. Without it, the bundle has no bytecode. */
export function writeBundle(file, modules, runtime) {
  const parts = modules.map((one) => [Buffer.from(one.source), runtime ? bytecodeOf(one) : Buffer.alloc(0)])
  let offset = 0
  const index = parts.map((ofModule, at) => [
    modules[at].name,
    offset,
    ...ofModule.map(({ length }) => (offset += length)),
  ])
  const contents = Buffer.from(JSON.stringify({ runtime, modules: index }))
  const length = Buffer.alloc(4)
  length.writeUInt32LE(contents.length)
  writeFileSync(file, Buffer.concat([length, contents, ...parts.flat()]))
}
