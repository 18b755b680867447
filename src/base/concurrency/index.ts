/**
 * Concurrent work inside one process: a limit on how many things run at once (`map-bounded.ts`), the limit that suits a
 * server (`pace.ts`), and one after the other where they would disturb each other (`turns.ts`).
 */
export { type Bound, mapBounded } from './map-bounded.ts'
export { Pace } from './pace.ts'
export { Turns } from './turns.ts'
