/**
 * Destroys other environments' secret IDs in a copied store.
 *
 * Older releases kept all environments in one store. When `staging` gets its own copy of that store, the copy still
 * accepts the secret IDs of `dev`. A `dev` client could use them to read the secrets of `staging`. Manually issued
 * secret IDs are kept, because their environment is unknown.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { accessOf, namePrefix } from '../../hub/index.ts'
import { destroySecretId, listRoles, listSecretIds, lookupSecretId, type VaultClient } from '../../vault/index.ts'
import { readCredentials, ISSUED_BY } from './credential-files.ts'
import type { OpenHub } from './open-hub.ts'

export async function dropOtherCredentials(hub: OpenHub, client: VaultClient): Promise<void> {
  const access = accessOf(hub.hub, hub.target)
  const { authMount: mount } = access
  /** The prefix of all the hub's role names, including roles of projects that are no longer declared. */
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
