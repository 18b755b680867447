/** The parts of `entries` that other features use. */
export { followUi } from './follow-ui.ts'
