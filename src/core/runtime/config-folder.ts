/**
 * The user's configuration folder. It contains the keys that must stay out of the hub's folder, which gets copied,
 * shared and backed up.
 *
 *   $XDG_CONFIG_HOME/plenum, else ~/.config/plenum
 *     unseal/<storeId>.json                        the embedded store's key (0600)
 *     credentials/<storeId>/operator/              the operator's role_id and secret_id (0600)
 *     agent/<digest of role and address>.key       the key of an agent's store (0600)
 *     runs/<pid>-<random>/                         Airflow's credentials for `run` or `test`, see airflow-login.ts
 *     sessions/<digest of addresses>.json          the token from `plenum login` (0600), see saved-session.ts
 *     trusted/<digest>.json                        an address trusted for a folder (0600), see consent-records.ts
 *     hubs/<digest>.json                           the embedded stores of a hub (0600), see known-stores.ts
 *     locations/<digest>.json                      where an environment was last applied (0600), see last-location.ts
 *     shell.key                                    signs the values put into a shell (0600), see delivered.ts
 *     services/                                    the compose service's keys and records, see service/store.ts
 *
 * A copy of a store alone cannot be decrypted, and this folder alone contains keys but no store.
 */
import { homedir } from 'node:os'
import { isAbsolute, join } from 'node:path'
import { type CredentialFiles, credentialFiles } from './credential-files.ts'

export function homeOf(env: NodeJS.ProcessEnv): string {
  return env['HOME'] || homedir()
}

export interface ConfigFolder {
  readonly path: string
  readonly trusted: string
  readonly knownStores: string
  /** The embedded stores, in the user's data folder, separate from the unseal keys. */
  readonly namedStores: string
  readonly serviceKeys: string
  /** The compose service's stores, in the user's data folder. */
  readonly serviceData: string
  unsealKey(storeId: string): string
  operator(storeId: string): CredentialFiles
}

export interface ConfigFolderOptions {
  readonly env: NodeJS.ProcessEnv
  readonly home?: string
}

/**
 * Returns the paths in the user's configuration folder. A relative XDG_CONFIG_HOME or XDG_DATA_HOME is ignored, as the
 * XDG specification requires.
 */
export function configFolder({ env, home = homeOf(env) }: ConfigFolderOptions): ConfigFolder {
  const below = (base: string | undefined, usual: string): string =>
    join(base !== undefined && isAbsolute(base) ? base : join(home, usual), 'plenum')
  const path = below(env['XDG_CONFIG_HOME'], '.config')
  const data = below(env['XDG_DATA_HOME'], '.local/share')
  return {
    path,
    trusted: join(path, 'trusted'),
    knownStores: join(path, 'hubs'),
    namedStores: join(data, 'stores'),
    serviceKeys: join(path, 'services'),
    serviceData: join(data, 'services'),
    // Encode the store ID to prevent path traversal. The ID is read from `.plenum`, which could come from an untrusted
    // repository.
    unsealKey: (storeId) => join(path, 'unseal', `${encodeURIComponent(storeId)}.json`),
    operator: (storeId) => credentialFiles(join(path, 'credentials', encodeURIComponent(storeId), 'operator')),
  }
}
