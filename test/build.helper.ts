/**
 * Installs dependencies and builds `dist` if it is out of date, so that a suite run on its own tests the current
 * source.
 */
import { build } from '../scripts/setup.mjs'

export function setup(): void {
  build()
}
