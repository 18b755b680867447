/** What other features use of `promote`. */
export { DEFAULT_MAX_VERSIONS } from './copy-entry.ts'
