/** The exports of `uses` for other features. */
export { isWhollyComputed, joinUses, mayMatchId, type Needed } from './join.ts'
export { withoutSamples } from './samples.ts'
