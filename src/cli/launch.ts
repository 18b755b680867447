/** The entry point of the built command: opens its bundle. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { openBundle } from './bundle.ts'
import { delayParserOptimisation } from './http-parser.ts'

delayParserOptimisation()

const entry = openBundle(readFileSync(new URL('./plenum.bundle', import.meta.url)), {
  url: new URL('../', import.meta.url).href,
  require: createRequire(import.meta.url),
  import: (name) => import(name),
})

/** See `process.ts`. */
export const runProcess: () => Promise<void> = Reflect.get(entry, 'runProcess')
