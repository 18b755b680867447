/**
 * Determines the author that Plenum records with each change: who owns the token, which command is running, and where
 * it runs.
 */
import { hostname, userInfo } from 'node:os'
import type { Author } from '../../hub/formats/change-records.ts'
import type { EnvSource } from '../../hub/index.ts'
import { operatorName } from '../../hub/access/confinement.ts'
import { lookupSelf, type TokenInfo, type VaultClient, VaultError } from '../../vault/index.ts'
import type { KvMount } from '../../vault/kv-mount.ts'
import { kvMount, type KvMountOptions, type Recording } from '../../vault/kv2-mount.ts'
import { locate, entryFoldersOf } from '../apply/locate.ts'
import { revocationCheck } from '../replaced/write-check.ts'
import { holderOf } from './identity.ts'
import type { OpenHub } from './open-hub.ts'
import { addWritten } from './written.ts'
import { hasCheckout } from './visitor.ts'

const tokens = new WeakMap<VaultClient, Promise<TokenInfo | undefined>>()

/** Returns the hub's KV mount, set up so that every write refuses revoked values and records its author. */
export function authoredMount(hub: OpenHub, client: VaultClient, options: KvMountOptions = {}): KvMount {
  return kvMount(client, hub.hub.vault.mount, { ...recordingOf(hub, client), ...options })
}

export function recordingOf(hub: OpenHub, client: VaultClient): Recording {
  const places = entryFoldersOf(hub.hub)
  return {
    author: authorOf(hub, client),
    isConnection: (path) => locate(places, path)?.kind === 'connection',
    onChange: (path) => addWritten(client, path),
    revocations: revocationCheck(hub.hub, client),
  }
}

/** Returns a function that determines the author. The token is looked up on first use, once per client. */
export function authorOf(hub: OpenHub, client: VaultClient): () => Promise<Author> {
  let author: Author | undefined
  return async () => {
    if (author !== undefined) return author
    const token = await tokenOf(client)
    const identity = token === undefined ? {} : identityOf(hub, token)
    const place = pipelineOf(hub.env) ?? (identity.person === undefined && hasCheckout(hub) ? localUser() : {})
    const found = { via: hub.commandName ?? 'library', ...identity, ...place }
    if (token !== undefined) author = found
    return found
  }
}

/**
 * Looks up the client's token. Returns undefined on failure, because a failed lookup must not block a write. A
 * permission denial is cached, but other failures are not.
 */
function tokenOf(client: VaultClient): Promise<TokenInfo | undefined> {
  const token =
    tokens.get(client) ??
    lookupSelf(client).catch((error: unknown) => {
      if (!(error instanceof VaultError)) throw error
      if (error.code !== 'vault-denied') tokens.delete(client)
      return undefined
    })
  tokens.set(client, token)
  return token
}

function identityOf({ hub, target, env, visitor }: OpenHub, token: TokenInfo): Author {
  const { kind, name } = holderOf(hub, token)
  if (kind === 'person') return { person: name }
  if (kind === 'role') return { role: token.metadata['role_name'] ?? token.metadata['role'] }
  // A command that starts the embedded server uses the root token on behalf of the operator.
  const isOperator = name === 'root' && target.kind === 'embedded' && !(visitor ?? env.get('VAULT_TOKEN'))
  return isOperator ? { role: operatorName(hub) } : { token: name }
}

function pipelineOf(env: EnvSource): Author | undefined {
  if (env.get('GITHUB_ACTIONS') === 'true') {
    const actor = env.get('GITHUB_TRIGGERING_ACTOR') || env.get('GITHUB_ACTOR')
    return { pipeline: 'GitHub Actions', actor, run: env.get('GITHUB_RUN_ID') }
  }
  if (env.get('GITLAB_CI') !== 'true') return undefined
  return { pipeline: 'GitLab CI', actor: env.get('GITLAB_USER_LOGIN'), run: env.get('CI_PIPELINE_ID') }
}

export function localUser(): Author {
  const machine = hostname()
  try {
    return { user: userInfo().username, machine }
  } catch {
    // A container may run with a user ID that has no name.
    return { user: process.getuid?.().toString(), machine }
  }
}
