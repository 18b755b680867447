export { createDirectHandler, type DirectAnswer, type DirectRequest } from './direct.ts'
export type { Fault, FaultSource } from './fault.ts'
export { type ContainerListener, type HttpLimits } from './open.ts'
export { type HttpLayer, listen } from './server.ts'
