/** Loads the hub's settings from /ui/hub.json. They are all that the web UI knows before sign-in. */
import type { UiEnvironment } from '../../src/hub/formats/ui-format.ts'
import type { UiHub } from '../../src/hub/index.ts'

export const site = await fetch('/ui/hub.json')
  .then((response) => response.json() as Promise<UiHub>)
  .catch((error: unknown) => {
    document.body.append('Cannot load /ui/hub.json. Check that plenum ui is running, then reload the page.')
    throw error
  })

export const ENVIRONMENTS = site.environments.map(({ name }) => name)

export function environmentOf(env: string): UiEnvironment {
  const found = site.environments.find(({ name }) => name === env)
  if (found === undefined) throw new RangeError(`unknown environment ${env}`)
  return found
}

/**
 * Returns an id for an environment's Vault. The web UI's URL is not enough to identify the Vault, because that URL may
 * later serve another hub. Comparing ids ensures that a token is sent only to the Vault that issued it.
 */
export function vaultIdOf(env: string): string {
  return environmentOf(env).id
}
