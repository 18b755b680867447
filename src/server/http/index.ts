export { createDirectHandler, type DirectAnswer, type DirectRequest } from './direct.ts'
export type { Fault, FaultSource } from './fault.ts'
export type { HttpLimits } from './open.ts'
export { listen } from './server.ts'
