/**
 * Compares what a hub declares with what is in Vault, and lists the changes to make. Pure: `apply/` reads the actual
 * state and executes the plan.
 *
 * - `desiredState`: converts the hub's declarations into resources to compare
 * - `makePlan`: compares those resources with Vault
 * - `renderPlan`, `planDocument`: format the plan as text or as JSON
 * - `shadowsOf`: finds declared entries that are also set as environment variables
 * - `usedByOthers`: finds entries that other projects copy from, for a single-project plan
 */
export { addressOf, idOf, isEntry, isSettings } from './address.ts'
export { desiredState, entryMarks } from './desired.ts'
export { planDocument } from './document.ts'
export { hasRevoked, revertsHint, revertsText, samplesText } from './held-back.ts'
export { interruptionOf } from './interruption.ts'
export { isEmptyPlan, isMountReady, makePlan } from './make.ts'
export type * from './plan.ts'
export type { Paint } from '../../base/text/paint.ts'
export { renderPlan, renderRows } from './render.ts'
export { handOverCommand, separateTeams } from './same-id.ts'
export { sameSettings } from './settings.ts'
export { shadowsOf } from './shadow.ts'
export { usedByOthers } from './used-by-others.ts'
export { blockedRow, changeRow, driftRow, missingRow, type Row, shadowRow } from './rows.ts'
export { withOrigins } from './origins.ts'
