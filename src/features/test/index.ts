/** What other features use of `plenum test`. */
export { testConnections } from './test-connections.ts'
