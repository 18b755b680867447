/** What other features use of `people`. */
export { notPlenums } from './grants.ts'
export { loginName, passwordSignInStep } from './person.ts'
