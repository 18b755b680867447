/**
 * Sets up a hub, secrets and roles in a test server, and verifies the hub. This file imports the plenum.yaml parser,
 * which slows startup. It is therefore loaded only when a test provides a hub or secrets.
 */
import { accessOf } from '../hub/index.ts'
import { enableSecretsEngine, type VaultClient } from '../vault/index.ts'
import { type VerifyReport, verifyHub } from '../core/verify/index.ts'
import { putEnvVars } from './env-vars.ts'
import { emptyHub, type HubSource, type HubValues, readHub, resolveHub } from './hub-source.ts'
import { Roles, type RolesOptions } from './roles.ts'
import { seedsOf, type TestSecrets } from './secrets.ts'
import { allowConfigs, putSecrets, seedServer } from './seed.ts'

export interface HubFixtureOptions extends HubValues {
  readonly hub?: HubSource | undefined
  readonly secrets?: TestSecrets | undefined
  /** A KV mount to create in addition to the mount that plenum.yaml declares. */
  readonly mount?: string | null | undefined
}

export interface HubFixture {
  rolesAt(place: Pick<RolesOptions, 'open' | 'address' | 'now'>): Roles
  put(secrets: Omit<TestSecrets, 'configs'> & { readonly env_vars?: Record<string, string> | undefined }): Promise<void>
  verify(roles: Roles): Promise<VerifyReport>
}

/** Sets up the hub and the secrets. `local` must have the root token. */
export async function setUpServer(local: VaultClient, options: HubFixtureOptions): Promise<HubFixture> {
  const { secrets = {}, mount, missing = 'placeholder' } = options
  const hub = options.hub === undefined ? emptyHub(mount ?? 'secret') : readHub(options.hub)
  const access = accessOf(hub)
  const seeds = seedsOf(secrets, hub)
  await seedServer(local, { hub, access, resolved: resolveHub(hub, options), secrets: seeds, missing })
  if (typeof mount === 'string' && mount !== hub.vault.mount)
    await enableSecretsEngine(local, mount, { type: 'kv', options: { version: '2' } })
  const hasConfigs = Object.keys(secrets.configs ?? {}).length > 0
  if (hasConfigs) await allowConfigs(local, hub, access)
  return {
    rolesAt: (place) => new Roles({ ...place, hub, access, local, hasConfigs }),
    async put(more) {
      await putSecrets(local, hub, seedsOf(more, hub))
      await putEnvVars(local, hub, more.env_vars ?? {})
    },
    async verify(roles) {
      const clients = await Promise.all(roles.all.map(async ({ name }) => [name, await roles.clientFor(name)] as const))
      const byRole = new Map(clients)
      return verifyHub({
        hub,
        access,
        concurrency: 32,
        clientFor(role) {
          const client = byRole.get(role.name)
          if (client === undefined) throw new Error(`no client for ${role.name}`)
          return client
        },
      })
    },
  }
}
