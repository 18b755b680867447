/** `npm run bench`: installs dependencies, builds, and measures how fast Plenum is. Prints tables; changes no file. */
import { build, checkNode } from './setup.mjs'

checkNode()
build()
await import('../bench/main.mjs')
