/**
 * Verification: whether secrets in Vault reach those who need them, and nobody else.
 *
 *   verify         makes the requests that Airflow and the projects will make, with their own credentials
 *   arrival        proves an import: compares what the reader gets with what the source had
 *   real-backend   compares the results with what a real Airflow gets
 */
export { type ArrivalFinding, type ArrivalOutcome, type ExpectedObject, proveArrival } from './arrival.ts'
export type { VerifyReport } from './findings.ts'
export {
  compareReal,
  parseRealAnswer,
  type RealAnswer,
  type RealBackendOrder,
  type RealFinding,
  realBackendInput,
} from './real-backend.ts'
export { type Cause, causesOf, lostOptionCauses } from './real-backend-causes.ts'
export { REAL_BACKEND_PROGRAM } from './real-backend-program.ts'
export { findingLines, problemsOf, problemTable, renderVerify, verifyDocument, verifySums } from './render.ts'
export {
  explainRefusedLogin,
  type LoginFacts,
  type RefusedLogin,
  refusedTokenHint,
  type RoleFacts,
} from './refused-login.ts'
export { Elsewhere, type VerifyOptions, verifyHub } from './verify.ts'
export { deniedHint } from './hints.ts'
export { untriedRoles, withoutUntried, withValuesAsWarnings } from './values.ts'
