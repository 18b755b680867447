/**
 * Starts the hub's server on demand for `exec` and `env`. This is skipped with --credentials, which works without a
 * plenum.yaml.
 */
import type { Screen } from '../../../terminal/screen.ts'
import { withServerOnDemand } from '../../lifecycle/cli/index.ts'
import type { ServiceChoice } from '../find-service.ts'

export function withServer<T>(
  choice: ServiceChoice,
  screen: Screen,
  work: (address: string | undefined) => Promise<T>,
): Promise<T> {
  return choice.credentials ? work(undefined) : withServerOnDemand(choice, screen, work)
}
