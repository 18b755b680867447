/**
 * Gets a root token from the file that `init` wrote. If that token has been revoked, generates a new one from a quorum
 * of key shares.
 */
import { unlessDenied } from '../../../core/apply/index.ts'
import type { Identities } from '../../../base/encryption/index.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import {
  generateRoot,
  lookupSelf,
  noToken,
  revokeSelf,
  staticToken,
  type TokenInfo,
  type TokenProvider,
  VaultError,
} from '../../../vault/index.ts'
import { plural } from '../../../base/text/plural.ts'
import { requestVault } from '../../../vault/typed-request.ts'
import { openClient } from '../../../core/runtime/endpoint.ts'
import { CommandError, ProblemsError } from '../../../base/findings/failure.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { distinctShares, openKeyFiles } from './key-files.ts'
import {
  type NodesOptions,
  findOwnCluster,
  type FoundCluster,
  readNodeStates,
  openNode,
  problemsOfNodes,
} from '../../../core/cluster/nodes.ts'
import { explainWrongShares, type ShareOptions, sharesFrom } from './unseal.ts'
import { loginSource, tokensFor } from '../../../core/runtime/connect.ts'
import { isLoginExpired } from '../../../core/runtime/session-tokens.ts'
import { withClient } from '../../../vault/with-client.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/** @throws {CommandError | VaultError} */
export async function firstRootToken(
  hub: OpenHub,
  options: NodesOptions & { readonly identities: Identities },
): Promise<Sensitive<string>> {
  const cluster = await findOwnCluster(hub, options)
  const [token] = await openKeyFiles(cluster.keys, 'root-token', options.identities)
  if ((await lookupClusterToken(cluster, staticToken(token))) !== undefined) return token
  throw new CommandError('cluster-root-refused', 'the initial root token is no longer valid', {
    hint: `run ${plenum('login --admin')} to log in as the administrator, or pass --generate to create a new root token from key shares`,
  })
}

/** @throws {CommandError | ProblemsError | VaultError} */
export function newRootToken(hub: OpenHub, options: ShareOptions): Promise<Sensitive<string>> {
  return withRootGeneration(hub, options, generateRoot)
}

/**
 * Checks key shares against an unsealed Vault. The only way to do that is to generate a root token, which is revoked at once.
 * @throws {CommandError | ProblemsError | VaultError}
 */
export async function requireWorkingShares(hub: OpenHub, options: ShareOptions): Promise<void> {
  const { endpoint } = await findOwnCluster(hub, options)
  const token = await newRootToken(hub, options)
  await withClient(openClient(endpoint, staticToken(token)), (client) => revokeSelf(client))
}

/**
 * Returns the change that `newRootToken` would make. The shares are counted but not submitted, so wrong shares are not
 * detected.
 * @throws {CommandError | ProblemsError | VaultError}
 */
export function previewNewRootToken(hub: OpenHub, options: ShareOptions): Promise<string[]> {
  return withRootGeneration(hub, options, async (client, api, shares, threshold) => {
    // Read the status to check that the caller may use the endpoint. This does not start generating a token.
    await requestVault(client, 'GET', `sys/${api}/attempt`)
    if (shares.length < threshold) return undefined
    return [`generate a root token at ${client.address} from ${plural(threshold, 'key share')}, and print it`]
  })
}

/**
 * Calls `generate` with `sys/generate-root-token`, or with `sys/generate-root` if the first endpoint is not available.
 * `generate` returns undefined if it needs more shares.
 */
async function withRootGeneration<T>(
  hub: OpenHub,
  options: ShareOptions,
  generate: (...call: [...Parameters<typeof generateRoot>, threshold: number]) => Promise<T | undefined>,
): Promise<T> {
  const cluster = await findOwnCluster(hub, options)
  const nodes = await readNodeStates(cluster)
  const node = nodes.find(({ state }) => state === 'active') ?? nodes.find(({ state }) => state === 'standby')
  if (node?.seal === undefined) throw new ProblemsError(problemsOfNodes(nodes))
  const { threshold } = node.seal
  const shares = distinctShares(await sharesFrom(cluster, options)(threshold))
  // If the user's session has expired, continue without a token. Vault may be configured to accept key shares without
  // one.
  const current = currentTokens(cluster)
  const isExpired =
    loginSource(hub, cluster.endpoint) === 'session' && (await lookupClusterToken(cluster, current)) === undefined
  const tokens = isExpired ? noToken : current
  for (const api of ['generate-root-token', 'generate-root'] as const) {
    try {
      const result = await withClient(openNode(cluster, node.address, tokens), (client) =>
        generate(client, api, shares, threshold),
      )
      if (result !== undefined) return result
    } catch (error) {
      if (error instanceof VaultError && [403, 404, 405].includes(error.status ?? 0)) continue
      explainWrongShares(error)
    }
    throw new CommandError(
      'unseal-shares',
      `${threshold} different key shares are needed, but ${shares.length} were provided`,
      {
        hint: 'provide all the shares in a single command',
      },
    )
  }
  throw new CommandError(
    'cluster-root-refused',
    'this cluster allows only a logged-in administrator to generate a root token',
    {
      hint: `run ${plenum('login --admin')}. If no one can log in, restart the nodes with ${generateRootSetting(cluster)} (docs/reference/servers.md#cluster-keys-and-administrators)`,
    },
  )
}

/**
 * Describes the server setting that lets key holders generate a root token without logging in. Vault and OpenBao each
 * have their own setting, and ignore the other's.
 */
function generateRootSetting({ described }: FoundCluster): string {
  const settings = {
    vault: '`enable_unauthenticated_access = ["generate-root"]` at the top level of their configuration',
    openbao: '`disable_unauthed_generate_root_endpoints = false` in their listener',
  }
  return described === undefined
    ? `${settings.vault} on HashiCorp Vault, or ${settings.openbao} on OpenBao`
    : settings[described.server]
}

/** Returns the token provider that other commands would use, or `noToken` if no credentials are available. */
export function currentTokens({ hub, endpoint }: FoundCluster, as: 'operator' | 'renew' = 'operator'): TokenProvider {
  try {
    return tokensFor(hub, { as, endpoint })
  } catch (error) {
    if (error instanceof CommandError && (error.code === 'token-missing' || error.code === 'environment-auth'))
      return noToken
    throw error
  }
}

/** Looks up a token. Returns undefined if it is not valid. */
export async function lookupClusterToken(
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
