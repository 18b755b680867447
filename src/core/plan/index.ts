/**
 * Compares what a hub declares with what Vault has, and says what to change. Pure: `apply/` reads the actual state and
 * carries the plan out.
 *
 *   desiredState  what the hub declares, as things to compare
 *   makePlan      compares them with what Vault has
 *   renderPlan    shows the plan to people; planDocument gives it to programs as JSON
 *   shadowsOf     declared entries that environment variables hold as well
 *   usedByOthers  entries that other projects copy from, for a plan of one project
 */
export { addressOf, idOf, isEntry, isSettings } from './address.ts'
export { desiredState, entryMarks } from './desired.ts'
export { planDocument } from './document.ts'
export { returnsHint, returnsText, SAMPLE_HINT, samplesText } from './held-back.ts'
export { interruptionOf } from './interruption.ts'
export { isEmptyPlan, makePlan } from './make.ts'
export type * from './plan.ts'
export { type Paint, renderPlan, renderRows } from './render.ts'
export { handOver, separateTeams } from './same-id.ts'
export { sameSettings } from './settings.ts'
export { shadowsOf } from './shadow.ts'
export { usedByOthers } from './used-by-others.ts'
export { blockedRow, changeRow, driftRow, missingRow, type Row, shadowRow } from './wording.ts'
export { withOrigins } from './origins.ts'
