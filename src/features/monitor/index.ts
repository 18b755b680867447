/** The exports of `plenum status` that other features use. */
export { readHubSections, readStatus } from './status.ts'
