/** What other commands use of `plenum cluster`. */
export { identitiesOf, type KeyFlags } from './key-input.ts'
