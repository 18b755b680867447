/**
 * ACL policies: parsing (`parse.ts`), access decisions (`acl.ts`) and storage (`store.ts`). Code outside this folder
 * goes through the store. The folder also contains password policies (`password.ts`), which have nothing in common with
 * ACL policies except the word "policy".
 */
export type { Acl } from './acl.ts'
export { generatePassword, type PasswordPolicy, PasswordPolicyError, parsePasswordPolicy } from './password.ts'
export { PolicyStore } from './store.ts'
