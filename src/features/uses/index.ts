/** What other features use of `uses`. */
export { isWhollyComputed, joinUses, mayBe, type Needed } from './join.ts'
export { withoutSamples } from './samples.ts'
