/** The entry commands that other features' commands use. */
export { addConnection, addSecret, addVariable } from './change-entry.ts'
