/** `exec` and `env` start the hub's server if needed. With --credentials there may be no plenum.yaml. */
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
