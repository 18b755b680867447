/** What other features use of `uses`. */
export { joinUses, mayBe, type Needed } from './join.ts'
