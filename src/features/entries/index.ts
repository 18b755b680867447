/** What other features use of `entries`. */
export { followUi } from './follow-ui.ts'
