/** What other features use of `people`. */
export { planShutOut } from './administrators.ts'
export { planLinkRemoval } from './links.ts'
export { personRemoval } from './people.ts'
