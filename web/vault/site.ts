/** Loads the hub's settings from /ui/hub.json. This is the only data that the web UI does not get from Vault. */
import { namePrefix } from '../../src/hub/access/access-policies.ts'
import type { UiHub, UiNames } from '../../src/hub/formats/ui-format.ts'

export const site = await fetch('/ui/hub.json')
  .then((response) => response.json() as Promise<UiHub>)
  .catch((error: unknown) => {
    document.body.append('Cannot load /ui/hub.json. Check that plenum ui is running, then reload the page.')
    throw error
  })

export const ENVIRONMENTS = site.environments.map(({ name }) => name)

/** Returns the hub's names and folders in an environment's Vault. They depend on the environment's prefix. */
export function hubIn(env: string): UiNames {
  const { hub, userpass, oidcRole, layout, environments } = site
  return environments.find(({ name }) => name === env)?.prefixed ?? { hub, userpass, oidcRole, vault: layout.vault }
}

/** Returns the start of the names of an environment's roles and policies. */
export function namePrefixIn(env: string): string {
  return namePrefix({ name: hubIn(env).hub })
}

/**
 * Returns an id for an environment's Vault. The web UI's URL is not enough to identify the Vault, because that URL may
 * later serve another hub. Comparing ids ensures that a token is sent only to the Vault that issued it.
 */
export function vaultIdOf(env: string): string {
  return site.environments.find(({ name }) => name === env)?.id ?? ''
}
