/** The exports of `plenum status` that other features use. */
export { withEnvironment } from './model/status.ts'
export { readHubSections, readStatus } from './status.ts'
