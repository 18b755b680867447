/** The parts of `sync` that other features use. */
export { fetchSyncHealth } from './fetch-status.ts'
