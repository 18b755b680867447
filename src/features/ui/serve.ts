/**
 * Serves the web UI and the hub's Vaults under one origin, so that the web UI needs no CORS and can have a strict
 * Content Security Policy.
 *
 *   /ui/…               the web UI's files, and hub.json
 *   /healthz            200 while this process runs, even if Vault is unavailable
 *   /api/<name>/…       the commands' operations in each environment
 *   /env/<name>/v1/…    the part of each environment's Vault that signs in and out
 *   /v1/…               the same for the selected environment
 *
 * The server has no sessions: Vault authorizes and audits each request under the user's own token.
 */
import type { ServerResponse } from 'node:http'
import { type UiHub, declaredName } from '../../hub/index.ts'
import { VAULT_ID_HEADER } from '../../hub/formats/ui-format.ts'
import { describeFailure } from '../../base/findings/failure.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { closeVaults, type Vaults, vaultsOf } from './environment-vault.ts'
import { loadStaticFiles } from './files.ts'
import { type HandOver, handOver, type PendingSignIn } from './sign-in-link.ts'
import { type Announcement, announce, SIGNATURE_HEADER } from './instances.ts'
import { listenAt, listenNear } from './listen.ts'
import { forwardToVault } from './proxy.ts'
import { originsOf, uiAddressOf, type UiAddressOptions } from '../../core/runtime/ui-address.ts'
import { noteSignedOut, readSignedOut } from './records.ts'
import { refreshIndexes } from './refresh.ts'
import { refusal, type Reply, send } from './reply.ts'
import { routeOf } from './route.ts'
import { redirectSsoForm } from './sso-form.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { type Api, apiOf, isForwarded } from './api.ts'

export interface ServeUiOptions extends UiAddressOptions {
  /** The folder with the web UI's files. Default: the files in this package. */
  readonly folder?: string | undefined
  /** How long a request that changes nothing may take, in milliseconds. Default 100,000. */
  readonly timeoutMs?: number | undefined
  readonly observer: Observer
  /** Cancels a pending startup or a pending request for a sign-in link. To stop a running server, call `close`. */
  readonly signal: AbortSignal
}

export interface ServedUi {
  /** The origin, such as `http://127.0.0.1:8190`. The web UI is at `/ui/` under this origin. */
  readonly address: string
  /** The port that the server listens on, which may differ from the port in `url`. */
  readonly port: number
  /**
   * Creates a link that signs in to the selected environment and all embedded environments with this process's
   * credentials. If an environment's Vault rejects the credentials, that environment is skipped with a warning. Returns
   * undefined if every login fails, or if the web UI is served to other users.
   */
  handOver(): Promise<HandOver | undefined>
  /**
   * Writes the state file that lets a later `plenum ui` find this instance. Browser tabs opened after this call wait
   * for `refreshIndexes` to finish.
   */
  announce(): void
  /**
   * Rebuilds the web UI's index of entries in each environment that uses the embedded server. Aborted by the `signal`
   * option.
   */
  refreshIndexes(): Promise<void>
  close(): Promise<void>
}

interface Site {
  readonly hub: OpenHub
  readonly origins: readonly string[]
  readonly page: (name: string) => Reply
  readonly vaults: Vaults
  readonly handOvers: PendingSignIn[]
  readonly timeoutMs: number
  readonly api: Api
  /** False if the web UI is served to other users. */
  readonly isLocal: boolean
  announcement?: Announcement
  isPublishing?: boolean
}

/**
 * Starts serving the web UI. A local server tries other ports if the default port is in use.
 * @throws {CommandError} if startup fails, for example because the selected environment's embedded server has never
 * run. If `url` is set, that server must also be running now.
 */
export async function serveUi(hub: OpenHub, options: ServeUiOptions): Promise<ServedUi> {
  const { observer, signal, timeoutMs = 100_000 } = options
  const listen = (options.port ?? options.url) === undefined ? listenNear : listenAt
  const place = uiAddressOf(options)
  const isPublic = place.publicOrigin !== undefined
  const page = loadStaticFiles(options.folder)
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
  const api = apiOf(vaults, { isLocal: !isPublic, origin, timeoutMs })
  const site: Site = { hub, origins, page, vaults, handOvers: [], timeoutMs, api, isLocal: !isPublic }
  const report = (what: string, error: unknown): void => {
    for (const { code, message, hint } of describeFailure(error).problems)
      warn(observer, `${what}: ${message}`, hint, code)
  }
  server.on('error', (error) => report('could not accept a connection', error))
  server.on('request', (_, response) => {
    answer(site, response)
      .then((reply) => send(response, reply, isPublic))
      .catch((error: unknown) => {
        report('could not respond to a request', error)
        if (response.headersSent) response.destroy()
        else send(response, refusal(500, "internal error: see the output of the web UI's server"), isPublic)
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
        report(`another ${plenum('ui')} will not be able to find this instance`, error)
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
    return refusal(421, 'this address now serves a different hub or Vault')
  switch (route.kind) {
    case 'refused':
      return refusal(route.status, route.why)
    case 'health':
      return { status: 200, body: JSON.stringify({ status: 'ok' }) }
    case 'home':
      return { status: 302, body: '', headers: { location: '/ui/' } }
    case 'file':
      if (route.name !== 'hub.json') return site.page(route.name)
      return { status: 200, body: JSON.stringify(describe(site, site.isLocal && !isForwarded(response.req))) }
    case 'sso-form':
      return redirectSsoForm(route.path, response.req)
    case 'challenge':
      return { status: 204, body: '', headers: { [SIGNATURE_HEADER]: site.announcement?.sign(route.text) } }
    case 'signed-out':
      if (site.isLocal) noteSignedOut(site.hub, route.text)
      return { status: 204, body: '' }
    case 'api':
      return site.api({ ...route, environment: intended ?? route.environment }, response)
    case 'vault': {
      const vault = site.vaults.get(intended ?? route.environment ?? site.hub.environment)
      if (vault === undefined) return refusal(404, 'environment not found in plenum.yaml')
      const token = route.headers['x-vault-token'] ?? ''
      if (route.path === 'auth/token/revoke-self' && site.handOvers.some((one) => one.hasLent(token)))
        return { status: 204, body: '' }
      return forwardToVault(route, response, { vault, timeoutMs: site.timeoutMs })
    }
  }
}

function describe({ hub: open, vaults, isPublishing }: Site, isLocal: boolean): UiHub {
  return {
    hub: declaredName(open.hub),
    environment: open.environment,
    environments: [...vaults.values()].map((vault) => vault.describe()),
    ...(isLocal && { isLocal, signedOut: readSignedOut(open) }),
    ...(isPublishing && { isPublishing }),
  }
}
