/**
 * In-process concurrency helpers: a map with a concurrency limit (`map-bounded.ts`), a limit that adapts to a server's
 * response times (`pace.ts`), and a per-key mutex (`turns.ts`).
 */
export { type ConcurrencyLimit, mapBounded } from './map-bounded.ts'
export { AdaptiveLimit } from './pace.ts'
export { KeyedMutex } from './turns.ts'
