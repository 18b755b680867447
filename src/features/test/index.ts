/** The parts of `plenum test` that other features use. */
export { testConnections } from './test-connections.ts'
