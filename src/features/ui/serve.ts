/**
 * Serves the web page and the hub's Vaults under one origin, so that the page needs no CORS and its policy can be closed.
 *
 *   /ui/…               the files of the page, and hub.json
 *   /v1/…               the Vault of the chosen environment
 *   /env/<name>/v1/…    the Vault of each environment
 *
 * It has no sessions and keeps no log: Vault decides and records each request under the person's own token.
 */
import type { ServerResponse } from 'node:http'
import { oidcRole, peopleMount, type UiHub } from '../../hub/index.ts'
import { VAULT_ID_HEADER } from '../../hub/ui-format.ts'
import { describeFailure } from '../../base/findings/failure.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { type EnvironmentVault, vaultsOf } from './environment-vault.ts'
import { readPage } from './files.ts'
import { type HandOver, handOver, type OpenHandOver } from './hand-over.ts'
import { listenAt } from './listen.ts'
import { type LocalRoutes, localRoutes } from './local.ts'
import { passOn } from './proxy.ts'
import { originsOf, placeOf, type PlaceOptions } from '../../core/runtime/ui-address.ts'
import { refusal, type Reply, send } from './reply.ts'
import { routeOf } from './route.ts'

export interface ServeUiOptions extends PlaceOptions {
  /** The folder with the files of the page. Default: those of this package. */
  readonly folder?: string | undefined
  /** How long Vault may take for an answer. Default 60,000. */
  readonly timeoutMs?: number | undefined
  readonly observer: Observer
  /** Ends the start and a hand-over early. The page is served until `close`. */
  readonly signal: AbortSignal
}

export interface ServedUi {
  /** The origin, such as `http://127.0.0.1:8190`. The page is at `/ui/` below it. */
  readonly address: string
  /** The port that it listens on, which may differ from the one in `url`. */
  readonly port: number
  /**
   * Makes a link that signs in with this process's credentials. Undefined if the page is served to others, if there are
   * no credentials, or, after a warning, if Vault does not take them. People then sign in on the page.
   */
  handOver(): Promise<HandOver | undefined>
  close(): Promise<void>
}

interface Site {
  readonly hub: OpenHub
  readonly origins: readonly string[]
  readonly page: (name: string) => Reply
  readonly vaults: ReadonlyMap<string, EnvironmentVault>
  readonly handOvers: OpenHandOver[]
  readonly timeoutMs: number
  /** Undefined if the web UI is served to others. */
  readonly local: LocalRoutes | undefined
}

/** @throws {CommandError} also if the chosen environment is embedded and its server does not run */
export async function serveUi(hub: OpenHub, options: ServeUiOptions): Promise<ServedUi> {
  const { observer, signal, timeoutMs = 60_000 } = options
  const place = placeOf(options)
  const isPublic = place.publicOrigin !== undefined
  const vaults = vaultsOf(hub)
  await vaults.get(hub.environment)?.way()
  const page = readPage(options.folder)
  signal.throwIfAborted()
  const { server, port, close } = await listenAt(place)
  const origins = originsOf(place, port)
  const local = isPublic ? undefined : localRoutes(hub, timeoutMs)
  const site: Site = { hub, origins, page, vaults, handOvers: [], timeoutMs, local }
  const report = (what: string, error: unknown): void => {
    for (const { code, message, hint } of describeFailure(error).problems)
      if (code !== 'token-missing') warn(observer, `${what}: ${message}`, hint, code)
  }
  server.on('error', (error) => report('a connection was not accepted', error))
  server.on('request', (_, response) => {
    answer(site, response)
      .then((reply) => send(response, reply, isPublic))
      .catch((error: unknown) => {
        report('a request was not answered', error)
        response.destroy()
      })
  })
  return {
    address: origins[0],
    port,
    async handOver() {
      if (isPublic) return undefined
      try {
        const made = await handOver(hub, origins[0], signal)
        site.handOvers.push(made)
        return { link: made.link, file: made.file }
      } catch (error) {
        signal.throwIfAborted()
        report('you have to sign in on the page', error)
        return undefined
      }
    },
    async close() {
      for (const one of site.handOvers) one.removeFile()
      await close()
      await Promise.all([...vaults.values()].map((vault) => vault.close()))
    },
  }
}

async function answer(site: Site, response: ServerResponse): Promise<Reply> {
  const route = routeOf(response.req, site.origins)
  const vaultId = response.req.headers[VAULT_ID_HEADER]
  const [intended] = [...site.vaults].find(([, { id }]) => id === vaultId) ?? []
  if (route.kind !== 'refused' && vaultId !== undefined && intended === undefined)
    return refusal(421, 'this address now serves another hub or Vault')
  switch (route.kind) {
    case 'refused':
      return refusal(route.status, route.why)
    case 'home':
      return { status: 302, body: '', headers: { location: '/ui/' } }
    case 'file':
      return route.name === 'hub.json' ? { status: 200, body: JSON.stringify(describe(site)) } : site.page(route.name)
    case 'local':
      return site.local?.(route, response) ?? refusal(404, 'only a local plenum ui runs actions')
    case 'vault': {
      const vault = site.vaults.get(intended ?? route.environment ?? site.hub.environment)
      if (vault === undefined) return refusal(404, 'plenum.yaml has no such environment')
      const token = route.headers['x-vault-token'] ?? ''
      if (route.path === 'auth/token/revoke-self' && site.handOvers.some((one) => one.hasLent(token)))
        return { status: 204, body: '' }
      return passOn(route, response, { vault, kvMount: site.hub.hub.vault.mount, timeoutMs: site.timeoutMs })
    }
  }
}

function describe({ hub: { hub, environment }, vaults, local, origins }: Site): UiHub {
  return {
    hub: hub.name,
    mount: hub.vault.mount,
    environment,
    environments: [...vaults].map(([name, vault]) => ({ name, address: vault.address(), id: vault.id })),
    userpass: peopleMount(hub),
    oidcRole: oidcRole(hub),
    ...(local && { localOrigins: origins }),
    layout: {
      vault: hub.vault,
      teams: hub.teams ?? 'together',
      renamed: hub.projects.flatMap(({ name, vaultName = name }) =>
        vaultName === name ? [] : { project: name, vaultName },
      ),
    },
  }
}
