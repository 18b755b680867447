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
import { closeVaults, type Vaults, vaultsOf } from './environment-vault.ts'
import { readPage } from './files.ts'
import { type HandOver, handOver, type OpenHandOver } from './hand-over.ts'
import { type Announcement, announce, SIGNATURE_HEADER } from './instances.ts'
import { listenAt, listenNear } from './listen.ts'
import { type LocalRoutes, localRoutes } from './local.ts'
import { passOn } from './proxy.ts'
import { originsOf, placeOf, type PlaceOptions } from '../../core/runtime/ui-address.ts'
import { noteSignedOut, readSignedOut } from './records.ts'
import { refreshIndexes } from './refresh.ts'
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
   * Makes a link that signs in with this process's credentials: to the chosen environment and all embedded ones. One whose
   * Vault refuses them is left out with a warning. Undefined if none is left, or if the web UI is served to others.
   */
  handOver(): Promise<HandOver | undefined>
  close(): Promise<void>
}

interface Site {
  readonly hub: OpenHub
  readonly origins: readonly string[]
  readonly page: (name: string) => Reply
  readonly vaults: Vaults
  readonly handOvers: OpenHandOver[]
  readonly timeoutMs: number
  /** Undefined if the web UI is served to others. */
  readonly local: LocalRoutes | undefined
  announcement?: Announcement
  isPublishing?: boolean
}

/** What only the command does with a local server. */
export interface UiServer extends ServedUi {
  /** Lets a later `plenum ui` find this one. Pages that open from now on wait for `refreshIndexes`. */
  announce(): void
  /** Ends early with the `signal` of the options. */
  refreshIndexes(): Promise<void>
}

/** @throws {CommandError} also if the chosen environment is embedded and was never started, or with `url` is stopped */
export function serveUi(hub: OpenHub, options: ServeUiOptions): Promise<ServedUi> {
  return startUiServer(hub, options, listenAt)
}

/** Like `serveUi`, but a local server moves on from the default port if that is in use. */
export function serveUiCommand(hub: OpenHub, options: ServeUiOptions): Promise<UiServer> {
  return startUiServer(hub, options, (options.port ?? options.url) === undefined ? listenNear : listenAt)
}

async function startUiServer(hub: OpenHub, options: ServeUiOptions, listen: typeof listenAt): Promise<UiServer> {
  const { observer, signal, timeoutMs = 60_000 } = options
  const place = placeOf(options)
  const isPublic = place.publicOrigin !== undefined
  const page = readPage(options.folder)
  const vaults = vaultsOf(hub, !isPublic, observer)
  const start = async () => {
    await vaults.get(hub.environment)?.use(async () => signal.throwIfAborted())
    return listen(place)
  }
  const { server, port, close } = await start().catch(async (error: unknown) => {
    await closeVaults(vaults)
    throw error
  })
  const origins = originsOf(place, port)
  const [origin] = origins
  const local = isPublic ? undefined : localRoutes(vaults, timeoutMs)
  const site: Site = { hub, origins, page, vaults, handOvers: [], timeoutMs, local }
  const report = (what: string, error: unknown): void => {
    for (const { code, message, hint } of describeFailure(error).problems)
      warn(observer, `${what}: ${message}`, hint, code)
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
    address: origin,
    port,
    async handOver() {
      const { environment } = hub
      const made = isPublic ? undefined : await handOver(vaults, environment, { origin, environment }, options)
      if (made === undefined) return undefined
      site.handOvers.push(made)
      return { link: made.link, file: made.file, environments: made.environments }
    },
    announce() {
      site.isPublishing = true
      try {
        site.announcement = announce(hub, vaults, { origin, host: place.host, port })
      } catch (error) {
        report('a second plenum ui will not find this one', error)
      }
    },
    refreshIndexes: () => refreshIndexes(vaults, hub.environment, options).finally(() => (site.isPublishing = false)),
    async close() {
      site.announcement?.withdraw()
      for (const one of site.handOvers) one.removeFile()
      await close()
      await closeVaults(vaults)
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
    case 'challenge':
      return { status: 204, body: '', headers: { [SIGNATURE_HEADER]: site.announcement?.sign(route.text) } }
    case 'signed-out':
      if (site.local !== undefined) noteSignedOut(site.hub, route.text)
      return { status: 204, body: '' }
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

function describe({ hub: open, vaults, local, origins, isPublishing }: Site): UiHub {
  const { hub, environment } = open
  return {
    hub: hub.name,
    mount: hub.vault.mount,
    environment,
    environments: [...vaults.values()].map((vault) => vault.describe()),
    userpass: peopleMount(hub),
    oidcRole: oidcRole(hub),
    ...(local && { localOrigins: origins, signedOut: readSignedOut(open) }),
    ...(isPublishing && { isPublishing }),
    layout: {
      vault: hub.vault,
      teams: hub.teams ?? 'together',
      renamed: hub.projects.flatMap(({ name, vaultName = name }) =>
        vaultName === name ? [] : { project: name, vaultName },
      ),
    },
  }
}
