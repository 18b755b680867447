/** The parts of `plenum cluster` that other commands use. */
export { identitiesOf } from './key-input.ts'
