/** Reads what Vault has, for the plan, and carries a plan out. */
export { type ApplyOptions, applyPlan } from './apply.ts'
export { ApplyError, type ApplyErrorCode } from './errors.ts'
export { readActual, type ReadActualOptions } from './read-actual.ts'
export type { ApplyReport, ChangeResult } from './report.ts'
export { readLayout } from './read-layout.ts'
export { refreshCopies } from './refresh-copies.ts'
export { unlessDenied } from './hidden.ts'
export { publishCatalogs, publishPolicies } from './publish.ts'
