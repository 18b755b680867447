/**
 * `npm run soak`: installs dependencies, builds, and runs the endurance test of the embedded server. Prints a report;
 * changes no file.
 */
import { build, checkNode } from './setup.mjs'

checkNode()
build()
await import('../soak/main.mjs')
