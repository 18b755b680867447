/** What the web server tells about the hub. It is the only thing that the page does not get from Vault. */
import type { UiHub } from '../../src/hub/ui-format.ts'

export const site = await fetch('/ui/hub.json')
  .then((answer) => answer.json() as Promise<UiHub>)
  .catch((error: unknown) => {
    document.body.append('The page cannot read /ui/hub.json. Check that plenum ui runs, and load the page again.')
    throw error
  })

export const ENVIRONMENTS = site.environments.map(({ name }) => name)

/** A token is sent only to the Vault that it came from, whichever hub is served at this address later. */
export function vaultIdOf(env: string): string {
  const { id, address } = site.environments.find(({ name }) => name === env) ?? {}
  return id ?? encodeURIComponent(JSON.stringify([site.hub, env, address]))
}
