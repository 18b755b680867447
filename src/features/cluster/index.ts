/** The parts of `cluster` that other features use. */
export { explainMissingProgram, findProgram, serverTitle } from './find-program.ts'
export { installServer } from './host/install.ts'
export { planServer, type ServerPlan } from './host/plan.ts'
export { awaitVoters } from './keys/init.ts'
export { distinctShares, openKeyFiles, openShareSets } from './keys/key-files.ts'
export { requireWorkingShares } from './keys/root-token.ts'
export { explainWrongShares, submitShares, putIntoService } from './keys/unseal.ts'
export { startNode } from './node-process.ts'
