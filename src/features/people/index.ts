/** What other features use of `people`. */
export {
  type Administrator,
  AS_ADMINISTRATOR,
  notChecked,
  planShutOut,
  readAdministrators,
} from './administrators.ts'
export { describeGrant, notPlenums } from './grants.ts'
export { groupRemoval } from './group.ts'
export { planLinkRemoval } from './links.ts'
export { loginName, passwordSignInStep, personRemoval } from './person.ts'
export { requireAdministrator } from './for-administrator.ts'
