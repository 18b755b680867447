/** The exports of `uses` for other features. */
export { isWhollyComputed, joinUses, mayBe, type Needed } from './join.ts'
export { withoutSamples } from './samples.ts'
