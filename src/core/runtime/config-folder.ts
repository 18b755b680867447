/**
 * The user's configuration folder. It holds the keys that must not be in the hub's folder, because that one is copied,
 * shared and backed up.
 *
 *   $XDG_CONFIG_HOME/plenum, else ~/.config/plenum
 *     unseal/<storeId>.json                        the embedded store's key (0600)
 *     credentials/<storeId>/operator/              role_id, secret_id of the operator (0600)
 *     agent/<digest of role and address>.key       the key of an agent's store (0600)
 *     runs/<pid>-<random>/                         Airflow's login during `plenum run` or `test`, see airflow-login.ts
 *     sessions/<digest of addresses>.json          the token of `plenum login` (0600), see saved-session.ts
 *     trusted/<digest>.json                        an address accepted for a folder (0600), see consent-records.ts
 *     hubs/<digest>.json                           the embedded stores that a hub has (0600), see known-stores.ts
 *
 * Somebody who has only `.plenum` cannot decrypt the store in it. Somebody who has only this folder has keys, but no
 * store.
 */
import { isAbsolute, join } from 'node:path'
import { type CredentialFiles, credentialFiles } from './credential-files.ts'
import { homeOf } from './process-env.ts'

export interface ConfigFolder {
  readonly path: string
  readonly trusted: string
  readonly knownStores: string
  /** The parent of the stores that `store` names. It is in the user's data folder, apart from their keys. */
  readonly namedStores: string
  unsealKey(storeId: string): string
  operator(storeId: string): CredentialFiles
}

export interface ConfigFolderOptions {
  readonly env: NodeJS.ProcessEnv
  readonly home?: string
}

/** A relative XDG_CONFIG_HOME or XDG_DATA_HOME is ignored, as the XDG specification requires. */
export function configFolder({ env, home = homeOf(env) }: ConfigFolderOptions): ConfigFolder {
  const below = (base: string | undefined, usual: string): string =>
    join(base !== undefined && isAbsolute(base) ? base : join(home, usual), 'plenum')
  const path = below(env['XDG_CONFIG_HOME'], '.config')
  return {
    path,
    trusted: join(path, 'trusted'),
    knownStores: join(path, 'hubs'),
    namedStores: join(below(env['XDG_DATA_HOME'], '.local/share'), 'stores'),
    // The ID comes from `.plenum`, which a repository can commit, so it must not be able to name another folder.
    unsealKey: (storeId) => join(path, 'unseal', `${encodeURIComponent(storeId)}.json`),
    operator: (storeId) => credentialFiles(join(path, 'credentials', encodeURIComponent(storeId), 'operator')),
  }
}
