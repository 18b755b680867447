/** The entry point of the built command: opens its bundle. */
import { fstatSync, openSync, readSync } from 'node:fs'
import { createRequire } from 'node:module'
import { openBundle } from './bundle.ts'
import { delayParserOptimisation } from './http-parser.ts'
import { INHERITED_DESCRIPTORS } from './inherited-descriptors.ts'

delayParserOptimisation()

// The file stays open, so a running command keeps its own version when an upgrade replaces the file.
const file = openSync(new URL('./plenum.bundle', import.meta.url), 'r')
const { size } = fstatSync(file)
let scratch = Buffer.alloc(0)

function read(start: number, end: number): Buffer {
  const length = end - start
  if (length > scratch.length) scratch = Buffer.allocUnsafe(length)
  if (readSync(file, scratch, 0, length, start) < length || fstatSync(file).size !== size)
    throw new Error('plenum.bundle is damaged, or was overwritten while Plenum was running')
  return scratch.subarray(0, length)
}

const entry = openBundle(read, {
  url: new URL('../', import.meta.url).href,
  require: createRequire(import.meta.url),
  import: (name) => import(name),
})

/** See `process.ts`. */
export const runProcess = (): Promise<void> => Reflect.get(entry, 'runProcess')(INHERITED_DESCRIPTORS)
