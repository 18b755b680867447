/** What other features use of `sync`. */
export { askSync } from './fetch-status.ts'
