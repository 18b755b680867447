/** Recognizes the Compose wirings of earlier releases, which `plenum upgrade` replaces. */
import { upgradeNeeded } from '../../base/findings/upgrade-needed.ts'
import type { Hub } from '../../hub/index.ts'
import type { OpenHub } from './open-hub.ts'

/** The second environment that stood for an OpenBao in the compose file. */
export const OLD_ENVIRONMENT = 'compose'

export function hasOldEnvironment({ environments }: Hub): boolean {
  const target = environments.get(OLD_ENVIRONMENT)
  return target?.kind === 'remote' && target.caCert?.endsWith('.plenum/compose-ca.pem') === true
}

/** Whether containers read the embedded server, or a copy of its values in the old environment. */
export function hasOldWiring({ hub, environment, target }: OpenHub): boolean {
  return target.kind === 'embedded' && (target.containers === true || (environment === 'dev' && hasOldEnvironment(hub)))
}

/** @throws {CommandError} */
export function requireCurrentWiring(open: OpenHub): void {
  if (hasOldWiring(open)) throw upgradeNeeded("the Vault of this project's containers", open.environment)
}
