/** What other features use of `uses`. */
export { joinUses } from './join.ts'
