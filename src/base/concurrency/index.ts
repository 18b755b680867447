/**
 * In-process concurrency helpers: a map with a concurrency limit (`map-bounded.ts`), a limit that adapts to a server's
 * response times (`pace.ts`), and a per-key mutex (`turns.ts`).
 */
export { type Bound, mapBounded } from './map-bounded.ts'
export { Pace } from './pace.ts'
export { Turns } from './turns.ts'
