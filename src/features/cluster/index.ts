/** The parts of `cluster` that other features use. */
export { planComposeService, writeClusterFiles } from './configure.ts'
export { explainMissingProgram, findProgram, serverTitle } from './find-program.ts'
export { installServer } from './host/install.ts'
export { planServer, type ServerPlan } from './host/plan.ts'
export { awaitVoters } from './keys/init.ts'
export { openKeyFiles } from './keys/key-files.ts'
export { explainWrongShares, submitShares, putIntoService } from './keys/unseal.ts'
export { startNode } from './node-process.ts'
