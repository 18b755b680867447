/** What other features use of `publish`. */
export { publishIndexes } from './publish.ts'
export { planReads } from './reuse.ts'
