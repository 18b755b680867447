/**
 * ACL policies: parsing (`parse.ts`), access decisions (`acl.ts`) and storage (`store.ts`). Code outside this folder
 * accesses policies through `store.ts`. The folder also contains password policies (`password.ts`), which are unrelated
 * to ACL policies.
 */
export type { Acl } from './acl.ts'
export { generatePassword, type PasswordPolicy, PasswordPolicyError, parsePasswordPolicy } from './password.ts'
export { PolicyStore } from './store.ts'
