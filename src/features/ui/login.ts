/**
 * Gets a token for the web UI with this process's credentials.
 *
 * Invariant: signing out of the web UI never revokes a token that the person had before. The web UI gets a new login or a
 * child token. Only if Vault allows neither is the person's own token lent, and marked so that it is not revoked.
 */
import { accessOf, roleOf, SESSION } from '../../hub/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { createChildToken, lookupSelf, staticToken, type VaultClient, VaultError } from '../../vault/index.ts'
import { loginSource, tokensFor, usesAppRole } from '../../core/runtime/connect.ts'
import { type Endpoint, endpointOf, openClient } from '../../core/runtime/endpoint.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { withClient } from '../../vault/with-client.ts'
import type { ReachedVault } from './environment-vault.ts'

export interface Login {
  readonly token: Sensitive<string>
  readonly isLent: boolean
}

const LIFE = { ttl: `${SESSION.token_ttl}s`, explicit_max_ttl: `${SESSION.token_max_ttl}s` }

/** `work` gets a client with the login's token. @throws {CommandError | VaultError} if there is no login that works */
export async function withLogin<T>(
  { hub, server }: Pick<ReachedVault, 'hub' | 'server'>,
  signal: AbortSignal,
  work: (login: Login, client: VaultClient) => Promise<T>,
): Promise<T> {
  const endpoint = await endpointOf(hub)
  const login = await logIn(hub, endpoint, signal).catch(async (error: unknown): Promise<Login> => {
    // The operator's secret ID expires, and only `up` and `run` issue one. Commands open a stopped store with its key too.
    const isRefused = error instanceof CommandError || isRefusal(error)
    if (server === undefined || !isRefused || loginSource(hub, endpoint) !== 'embedded') throw error
    const { name, policies } = roleOf(accessOf(hub.hub, hub.target), { kind: 'operator' })
    const settings = { ...LIFE, policies: [...policies], no_parent: true, meta: { role_name: name } }
    return { token: await server.asRoot((root) => createChildToken(root, settings, signal)), isLent: false }
  })
  return withClient(openClient(endpoint, staticToken(login.token)), (client) => work(login, client))
}

/** For a login that the person did not ask for by name. It goes only to their own embedded server, and never prompts. */
export function withoutConsent(hub: OpenHub): OpenHub {
  return { ...hub, consent: { obtain: async () => false, isWithheld: () => true } }
}

async function logIn(hub: OpenHub, endpoint: Endpoint, signal: AbortSignal): Promise<Login> {
  const tokens = tokensFor(hub, { as: 'operator', endpoint })
  return withClient(openClient(endpoint, tokens), async (client) => {
    const own = await tokens.token(client)
    const fresh = usesAppRole(hub, endpoint) ? own : await childOf(client, signal)
    return { token: fresh ?? own, isLent: fresh === undefined }
  })
}

/** Undefined if the token's policies do not allow children, or its type has none. */
async function childOf(client: VaultClient, signal: AbortSignal): Promise<Sensitive<string> | undefined> {
  const { displayName, metadata } = await lookupSelf(client, signal)
  // The audit log names the caller by these, and `plenum revoke` finds a person's invite links there.
  const meta = Object.fromEntries(Object.entries(metadata).filter(([key]) => ['username', 'role_name'].includes(key)))
  try {
    return await createChildToken(client, { ...LIFE, display_name: displayName, meta }, signal)
  } catch (error) {
    if (isRefusal(error)) return undefined
    throw error
  }
}

function isRefusal(error: unknown): boolean {
  return error instanceof VaultError && (error.code === 'vault-denied' || error.code === 'vault-bad-request')
}
