/** What other features use of `people`. */
export { notPlenums } from './grants.ts'
export { groupRemoval } from './group.ts'
export { loginName, passwordSignInStep, personRemoval } from './person.ts'
