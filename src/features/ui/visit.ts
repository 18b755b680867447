/**
 * Opens the hub for one request of a visitor.
 *
 * Invariant: only a visitor of a local server who may see every project gets the checkout. Anyone else gets a hub of
 * the catalogs that their token may read, so no result or error can name another project.
 */
import { createHash } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { LRUCache } from 'lru-cache'
import { CommandError, ProblemsError, usageError } from '../../base/findings/failure.ts'
import type { Consent } from '../../core/runtime/consent.ts'
import { type Hub, catalogPath, vaultNameOf, type Project } from '../../hub/index.ts'
import { type OpenHub, reopenHub, type Visitor } from '../../core/runtime/open-hub.ts'
import type { OperationOptions } from '../../core/runtime/observer.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { type VaultClient, VaultError, lookupSelf, staticToken } from '../../vault/index.ts'
import type { Vaults } from './environment-vault.ts'
import { type VisibleHub, readVisibleHub } from '../../core/apply/applied-hub.ts'
import { withoutCheckout } from '../../core/runtime/visitor.ts'
import { WHOLE_HUB } from '../../hub/formats/entry-index.ts'
import { capabilitiesOn } from '../../core/apply/index.ts'
import { isDenied } from '../../core/health/denied.ts'
import { openClient } from '../../core/runtime/endpoint.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { withClient } from '../../vault/with-client.ts'
import { withSharedEntries } from '../../core/entry-index/index.ts'

export interface Visit extends VisibleHub, OperationOptions {
  readonly open: OpenHub
  /** On a local server, the checkout in which added entries are declared. It has every project, so show none of it. */
  readonly checkout: OpenHub | undefined
  /** The server's own hub if the embedded server is stopped, and a temporary one replaces it. */
  readonly stopped: OpenHub | undefined
  /** The web UI's own origin. */
  readonly origin: string
  /** Runs `work` in another environment, with the visitor's token for it. */
  inOther<T>(environment: string, token: string, work: (other: Visit) => Promise<T>): Promise<T>
}

/** A visitor whose token Vault has just accepted. */
export interface Admitted {
  readonly own: OpenHub
  readonly visitor: Omit<Visitor, 'checkout'>
  readonly client: VaultClient
}

interface VisitOptions extends OperationOptions, Pick<Visit, 'origin'> {
  readonly isLocal: boolean
}

export class SignedOut extends Error {}

/** Identifies a visitor in queues and caches, which must not keep the token. */
export function visitorKey(environment: string, token: Sensitive<string>): string {
  return createHash('sha256').update(`${environment} ${token.reveal()}`).digest('hex')
}

const TOKEN_CHECK_MS = 15_000

/** Connecting to Vault adds no risk, because the visitor has signed in to it. Everything else is denied. */
const ONLY_VAULT: Consent = {
  obtain: async ({ kind }) => kind === 'server',
  isWithheld: ({ kind }) => kind !== 'server',
}

export class Visits {
  readonly #vaults: Vaults
  /** By environment and token: long enough for one screen's requests, and short enough to follow an apply. */
  readonly #recent = new LRUCache<string, Promise<VisibleHub>>({ max: 32, ttl: 10_000, ttlAutopurge: true })

  constructor(vaults: Vaults) {
    this.#vaults = vaults
  }

  /** @throws {SignedOut | CommandError | VaultError} */
  admit<T>(
    name: string,
    token: Sensitive<string>,
    signal: AbortSignal,
    work: (one: Admitted) => Promise<T>,
  ): Promise<T> {
    const vault = this.#vaults.get(name)
    if (vault === undefined) throw usageError('unknown environment', 'reload the page')
    return vault.use(({ hub, endpoint }) =>
      withClient(openClient(endpoint, staticToken(token)), async (client) => {
        const limit = AbortSignal.timeout(TOKEN_CHECK_MS)
        await lookupSelf(client, AbortSignal.any([signal, limit])).catch((cause: unknown) => {
          if (limit.aborted) throw new CommandError('vault-timeout', `Vault in ${name} did not respond`, { cause })
          if (cause instanceof VaultError && cause.code === 'vault-sealed')
            throw new CommandError(cause.code, `Vault in ${name} is sealed`, { hint: "tell the hub's operator", cause })
          throw isDenied(cause) ? new SignedOut() : cause
        })
        return work({ own: { ...hub, consent: ONLY_VAULT, commandName: 'ui' }, visitor: { token, endpoint }, client })
      }),
    )
  }

  /** @throws {CommandError | VaultError} */
  async open(admitted: Admitted, options: VisitOptions): Promise<Visit> {
    const { own, visitor } = admitted
    const { isLocal, ...rest } = options
    const checkout = isLocal ? reopened({ ...own, visitor: { ...visitor, checkout: 'edit' } }) : undefined
    const common = {
      ...rest,
      checkout: checkout === 'invalid' ? undefined : checkout,
      stopped: own.borrowed && { ...own, borrowed: undefined },
      inOther: <T>(name: string, token: string, work: (other: Visit) => Promise<T>): Promise<T> =>
        this.admit(name, sensitive(token), options.signal, async (other) =>
          work(await this.open(other, options)),
        ).catch((cause: unknown) => {
          throw cause instanceof SignedOut ? usageError(`your session in ${name} has expired`, 'sign in again') : cause
        }),
    }
    if (typeof checkout === 'object' && (await seesAll(checkout.hub, admitted, options.signal)))
      return { ...common, open: checkout, hub: checkout.hub, warnings: [], hidesProjects: false }
    const bare = { ...withoutCheckout(common.checkout ?? own, visitor), borrowed: own.borrowed }
    const visible = await this.#visible(bare, (common.checkout ?? own).hub.projects, admitted, isLocal)
    const warnings = [...visible.warnings, ...(checkout === 'invalid' ? [invalidWarning()] : [])]
    return { ...common, ...visible, warnings, open: { ...bare, hub: visible.hub } }
  }

  #visible(
    bare: OpenHub,
    named: readonly Project[],
    { visitor, client }: Admitted,
    isLocal: boolean,
  ): Promise<VisibleHub> {
    const read = async (): Promise<VisibleHub> => {
      const at = { hub: bare.hub, client, mount: bare.hub.vault.mount, signal: AbortSignal.timeout(60_000) }
      const visible = await readVisibleHub(at, named)
      return visible.hidesProjects ? { ...visible, hub: await withSharedEntries({ ...at, hub: visible.hub }) } : visible
    }
    // A local server changes the catalogs itself, whenever it declares an entry.
    if (isLocal) return read()
    const key = visitorKey(bare.environment, visitor.token)
    const known = this.#recent.get(key)
    if (known !== undefined) return known.catch(read)
    const reading = read()
    this.#recent.set(key, reading)
    return reading
  }
}

const invalidWarning = (): string =>
  `plenum.yaml has errors, so this is the hub as of its last apply: run ${plenum('plan')} to see them`

/** The errors in plenum.yaml are not passed on, because they may concern any project. @throws {CommandError} */
function reopened(hub: OpenHub): OpenHub | 'invalid' {
  let current: OpenHub
  try {
    current = reopenHub(hub, 'unchecked')
  } catch (error) {
    if (error instanceof ProblemsError) return 'invalid'
    throw error
  }
  // After a git checkout, the file may describe another Vault than the one that issued the token.
  if (isDeepStrictEqual(vaultOf(current), vaultOf(hub))) return current
  throw new CommandError(
    'ui-hub-changed',
    `the Vault address, hub name, prefix or mount of ${hub.environment} has changed in plenum.yaml`,
    { hint: `restart ${plenum('ui')}` },
  )
}

function vaultOf({ hub, target, run }: OpenHub): unknown[] {
  const place =
    target.kind !== 'remote'
      ? [run.home]
      : [target.address, target.otherAddresses, target.namespace, target.caCert, target.clientCert, target.clientKey]
  return [hub.name, hub.vault.mount, ...place]
}

async function seesAll(hub: Hub, { client }: Admitted, signal: AbortSignal): Promise<boolean> {
  const names = hub.projects.length === 0 ? [WHOLE_HUB] : hub.projects.map(({ name }) => vaultNameOf(hub, name))
  const paths = names.map((name) => `${hub.vault.mount}/data/${catalogPath(hub.name, name)}`)
  const may = await capabilitiesOn(client, paths, signal)
  return paths.every((path) => may(path, 'read') === true)
}
