/** The exports of `people` that other features use. */
export { planAdministratorRevocation } from './administrators.ts'
export { planLinkRemoval } from './links.ts'
export { personRemoval } from './people.ts'
export { type AllPeople, changeGroup, changePerson, listPeople } from './people.ts'
