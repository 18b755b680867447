/** The lifecycle CLI helpers that other features' commands use. */
export { previewServerOnDemand, withServerOnDemand } from './on-demand.ts'
export { applyAccess } from './apply.ts'
