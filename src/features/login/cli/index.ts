/** What other commands use: a login for one command. */
export { withPassingLogin } from './passing-login.ts'
