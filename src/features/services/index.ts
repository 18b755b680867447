/** The parts of `plenum exec` and `plenum env` that other features use. */
export { findMemoryDisk, type PreparedProgramEnv, prepareProgramEnv } from './program-env.ts'
