/** The exports of `publish` that other features use. */
export { publishIndexes } from './publish.ts'
export { planReads } from './reuse.ts'
