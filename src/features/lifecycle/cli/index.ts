/** What the command lines of other features use. */
export { withServerOnDemand } from './on-demand.ts'
