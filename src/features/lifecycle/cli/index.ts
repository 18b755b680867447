/** The lifecycle CLI helpers that other features' commands use. */
export { withServerOnDemand } from './on-demand.ts'
