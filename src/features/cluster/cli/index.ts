/** What other commands use of `plenum cluster`. */
export { identitiesOf } from './key-input.ts'
