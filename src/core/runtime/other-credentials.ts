/**
 * When an environment that shared a store gets its own copy, the secret-ids that Plenum issued for the other
 * environments are destroyed in that copy: whoever has a secret-id of `dev` must not read the secrets of `staging`. A
 * secret-id that somebody issued by hand does not say which environment it is for, and stays.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { accessOf, namePrefix } from '../../hub/index.ts'
import { destroySecretId, listRoles, listSecretIds, lookupSecretId, type VaultClient } from '../../vault/index.ts'
import { readCredentials, ISSUED_BY } from './credential-files.ts'
import type { OpenHub } from './open-hub.ts'

export async function dropOtherCredentials(hub: OpenHub, client: VaultClient): Promise<void> {
  const access = accessOf(hub.hub, hub.target)
  const { authMount: mount } = access
  /** The names of all roles of the hub begin with this, also those of projects that are no longer declared. */
  const prefix = namePrefix(hub.hub)
  for (const role of await listRoles(client, mount)) {
    const held = role.startsWith(prefix)
      ? readCredentials(hub.run.credentials(hub.environment, role.slice(prefix.length)))
      : undefined
    const own = held && (await lookupSecretId(client, mount, role, held.secretId))
    const others = (await listSecretIds(client, mount, role)).filter(
      ({ accessor, metadata }) => metadata[ISSUED_BY] === 'plenum' && accessor !== own?.accessor,
    )
    await mapBounded(others, client.pace, ({ accessor }) => destroySecretId(client, mount, role, accessor))
  }
}
