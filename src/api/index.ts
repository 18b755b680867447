/** The entry point `plenum`: operations on a hub that need no terminal. docs/reference/api.md describes them. */
export { CommandError, type Problem, ProblemsError } from '../base/findings/failure.ts'
export { Sensitive, sensitive } from '../base/sensitive/index.ts'
export type { Plan } from '../core/plan/index.ts'
export {
  type Applied,
  type Approve,
  isApplied,
  planHub,
  type PlanHubOptions,
} from '../core/reconcile/plan-and-apply.ts'
export type { UpReport } from '../core/reconcile/up-report.ts'
export { isVerified, type Verified } from '../core/reconcile/verified.ts'
export { type Observer, type OperationEvent, type Person, silent } from '../core/runtime/observer.ts'
export { type HubOptions, type OpenHub, openHub } from '../core/runtime/open-hub.ts'
export { type ImportCall, type Imported, importSource } from '../features/import/import-source.ts'
export type { ImportOptions, ImportSource } from '../features/import/options.ts'
export { type ImportOutcome, isImported } from '../features/import/outcome.ts'
export { applyHub, type ApplyHubOptions } from '../features/lifecycle/apply.ts'
export { bringUpHere, type StartedHub, type UpOptions } from '../features/lifecycle/up.ts'
export { type VerifyHubOptions, verifyOpenHub } from '../features/lifecycle/verify.ts'
