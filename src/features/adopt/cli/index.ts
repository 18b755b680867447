/** What other commands use of `plenum adopt`. */
export { ask, showProposal } from './prompts.ts'
