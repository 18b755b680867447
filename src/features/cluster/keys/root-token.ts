/** The two ways to a root token: the file that `init` wrote, and a quorum of shares once that token has ended. */
import { unlessDenied } from '../../../core/apply/index.ts'
import type { Identities } from '../../../base/encryption/index.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import {
  generateRoot,
  lookupSelf,
  noToken,
  staticToken,
  type TokenInfo,
  type TokenProvider,
  VaultError,
} from '../../../vault/index.ts'
import { openClient } from '../../../core/runtime/endpoint.ts'
import { CommandError, ProblemsError } from '../../../base/findings/failure.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { openKeyFiles } from './key-files.ts'
import {
  type NodesOptions,
  findOwnCluster,
  type FoundCluster,
  readNodeStates,
  openNode,
  problemsOfNodes,
} from './nodes.ts'
import { explainWrongShares, type ShareOptions, sharesFrom } from './unseal.ts'
import { loginSource, tokensFor } from '../../../core/runtime/connect.ts'
import { isLoginExpired } from '../../../core/runtime/session-tokens.ts'
import { withClient } from '../../../vault/with-client.ts'

/** @throws {CommandError | VaultError} */
export async function firstRootToken(
  hub: OpenHub,
  options: NodesOptions & { readonly identities: Identities },
): Promise<Sensitive<string>> {
  const cluster = await findOwnCluster(hub, options)
  const [token] = await openKeyFiles(cluster.keys, 'root-token', options.identities)
  if ((await lookUp(cluster, staticToken(token))) !== undefined) return token
  throw new CommandError('cluster-root-refused', 'the first root token has ended', {
    hint: '`plenum login --admin` signs the administrator in; --generate makes a new root token from shares',
  })
}

/** @throws {CommandError | ProblemsError | VaultError} */
export async function newRootToken(hub: OpenHub, options: ShareOptions): Promise<Sensitive<string>> {
  const cluster = await findOwnCluster(hub, options)
  const nodes = await readNodeStates(cluster)
  const node = nodes.find(({ state }) => state === 'active') ?? nodes.find(({ state }) => state === 'standby')
  if (node?.seal === undefined) throw new ProblemsError(problemsOfNodes(nodes))
  const { threshold } = node.seal
  const given = await sharesFrom(cluster, options)(threshold)
  const shares = [...new Map(given.map((share) => [share.reveal(), share])).values()]
  // Shares alone may do, so an expired login must not stop this.
  const atHand = tokensAtHand(cluster)
  const isExpired = loginSource(hub, cluster.endpoint) === 'session' && (await lookUp(cluster, atHand)) === undefined
  const tokens = isExpired ? noToken : atHand
  for (const api of ['generate-root-token', 'generate-root'] as const) {
    try {
      const token = await withClient(openNode(cluster, node.address, tokens), (client) =>
        generateRoot(client, api, shares),
      )
      if (token !== undefined) return token
    } catch (error) {
      if (error instanceof VaultError && [403, 404, 405].includes(error.status ?? 0)) continue
      explainWrongShares(error)
    }
    throw new CommandError(
      'unseal-shares',
      `${threshold} different shares are needed, and ${shares.length} were given`,
      {
        hint: 'give all of them in one call',
      },
    )
  }
  throw new CommandError('cluster-root-refused', 'this cluster makes a root token only for an administrator', {
    hint: `run \`plenum login --admin\`. If nobody can, restart the nodes with ${openingFor(cluster)} (docs/cluster-keys.md)`,
  })
}

/** The setting that lets shares alone generate a root token. Each server ignores the other's. */
function openingFor({ described }: FoundCluster): string {
  const settings = {
    vault: '`enable_unauthenticated_access = ["generate-root"]` at the top level of their configuration',
    openbao: '`disable_unauthed_generate_root_endpoints = false` in their listener',
  }
  return described === undefined
    ? `${settings.vault} on HashiCorp Vault, or ${settings.openbao} on OpenBao`
    : settings[described.server]
}

/** The token that other commands would use, which may be none. */
export function tokensAtHand({ hub, endpoint }: FoundCluster, as: 'operator' | 'renew' = 'operator'): TokenProvider {
  try {
    return tokensFor(hub, { as, endpoint })
  } catch (error) {
    if (error instanceof CommandError && (error.code === 'token-missing' || error.code === 'environment-auth'))
      return noToken
    throw error
  }
}

/** Undefined for a token that is not valid. */
export async function lookUp(
  { endpoint, signal }: FoundCluster,
  tokens: TokenProvider,
): Promise<TokenInfo | undefined> {
  const info = await withClient(openClient(endpoint, tokens), (client) =>
    unlessDenied(() => lookupSelf(client, signal)),
  ).catch((error: unknown) => {
    if (isLoginExpired(error)) return undefined
    throw error
  })
  return info === 'hidden' ? undefined : info
}
