/** Builds `dist` if it is out of date, so that a suite that is started alone tests the current source. */
export { build as setup } from '../scripts/setup.mjs'
