/** The entry commands that other features' commands use. */
export { addConnection, addEnv, addSecret, addVariable } from './change-entry.ts'
