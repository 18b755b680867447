/** The parts of `plenum exec` and `plenum env` that other features use. */
export { ENV_LINES, type EnvFormat, fitsFormat } from './env-text.ts'
export { findMemoryDisk, type PreparedProgramEnv, prepareProgramEnv } from './program-env.ts'
