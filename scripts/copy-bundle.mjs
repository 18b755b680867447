/** `node scripts/copy-bundle.mjs FILE [--no-bytecode]` copies the built bundle for a wheel, and replaces its bytecode. */
import { readFileSync } from 'node:fs'
import { readContents, RUNTIME } from '../dist/cli/bundle.js'
import { writeBundle } from './write-bundle.mjs'

const bytes = readFileSync(new URL('../dist/cli/plenum.bundle', import.meta.url))
const { modules, read } = readContents((start, end) => bytes.subarray(start, end))
const sources = modules.map(([name, start, end]) => ({ name, source: read(start, end) }))
writeBundle(process.argv[2], sources, process.argv.includes('--no-bytecode') ? undefined : RUNTIME)
