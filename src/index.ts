/**
 * The Plenum library API: the CLI's operations as functions that need no terminal (`features/index.ts`), and the
 * building blocks that they use.
 *
 * ```ts
 * const hub = openHub({ hub: 'hubs/trading', environment: 'prod' }, silent)
 * const plan = await planHub(hub, { observer: silent, signal: AbortSignal.timeout(60_000) })
 * ```
 *
 * `plenum/client` exports the Vault client, and `plenum/testing` exports a server for tests.
 */
export {
  type Connection,
  Fernet,
  formatConnectionJson,
  formatConnectionUri,
  parseConnectionJson,
  parseConnectionUri,
} from './airflow/index.ts'
export {
  type ApplyOptions,
  type ApplyReport,
  applyPlan,
  type ChangeResult,
  readActual,
  type ReadActualOptions,
} from './core/apply/index.ts'
export { explain, type Finding } from './base/findings/index.ts'
export {
  accessOf,
  type EnvSource,
  type FileSource,
  formatHubMessage,
  type Hub,
  type HubAccess,
  type HubFiles,
  hubJsonSchema,
  type HubMessage,
  type HubResult,
  type HubRole,
  loadHub,
  type ResolvedEntry,
  resolveEntries,
} from './hub/index.ts'
export * from './features/index.ts'
export {
  desiredState,
  makePlan,
  type Plan,
  planDocument,
  type PlanOptions,
  renderPlan,
  shadowsOf,
} from './core/plan/index.ts'
export { fingerprintKey, Sensitive, sensitive } from './base/sensitive/index.ts'
export { verifyDocument, verifyHub, type VerifyOptions, type VerifyReport } from './core/verify/index.ts'
