/**
 * ACL policies: parsing (`parse.ts`), access decisions (`acl.ts`) and storage (`store.ts`). Code outside this folder
 * accesses policies through `store.ts`.
 */
export type { Acl } from './acl.ts'
export { PolicyStore } from './store.ts'
