/** The parts of `plenum test` that other features use. */
export type { Verdict } from './model/result.ts'
export { testCandidate, testConnections } from './test-connections.ts'
