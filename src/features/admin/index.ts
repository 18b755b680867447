/** The exports of `admin` that other features use. */
export { planAdminSetup } from './setup.ts'
