/** The parts of `sync` that other features use. */
export { askSync } from './fetch-status.ts'
