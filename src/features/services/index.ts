/** What other features use of `plenum exec` and `plenum env`. */
export { ENV_LINES, type EnvFormat, fitsFormat } from './env-text.ts'
