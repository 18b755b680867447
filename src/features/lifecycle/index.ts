/** The exports of `lifecycle` that other features use. */
export { applyHub } from './apply.ts'
export { bringDown } from './down.ts'
export { holdServer } from './hold-server.ts'
