/**
 * Verifies that the secrets in Vault can be read by the clients that need them, and by no one else.
 *
 *   verify         sends the requests that Airflow and the projects will send, with their own credentials
 *   arrival        verifies an import by comparing what each client reads with the source
 */
export { type ArrivalFinding, type ArrivalOutcome, type ExpectedObject, verifyImportedEntries } from './arrival.ts'
export type { VerifyReport } from './findings.ts'
export { findingLines, problemTable, renderVerify, verifyDocument, verifySummaryLines } from './render.ts'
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
