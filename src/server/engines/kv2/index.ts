/**
 * KV version 2: versioned secrets. `engine.ts` is the entry point, `versions.ts` has the versioning rules, and
 * `codec.ts` defines the storage format.
 */
export { createKv2 } from './engine.ts'
