/**
 * Starts the embedded server if `plenum exec` or `plenum env` needs it. With --credentials, these commands do not use a
 * plenum.yaml, so no server is started.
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
