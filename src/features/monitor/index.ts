/** What other features use of `plenum status`. */
export { withEnvironment } from './model/status.ts'
export { readHubSections, readStatus } from './status.ts'
