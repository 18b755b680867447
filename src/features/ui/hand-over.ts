/**
 * Signs the person who started `plenum ui` in to the page: a token is wrapped, and the wrapping token stands in the
 * fragment of a link that works once, for a minute. The browser is given a private file that leads there, because every
 * user of the machine can read command lines.
 *
 * Invariant: signing out of the page never ends a token that the person had before. The page gets a fresh login or a
 * child token. Only where Vault allows neither is the person's own token lent, and `serve.ts` keeps it from being revoked.
 */
import { createHash, timingSafeEqual } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SESSION } from '../../hub/index.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { createChildToken, lookupSelf, type VaultClient, VaultError, wrapData } from '../../vault/index.ts'
import { endpointOf, openClient } from '../../core/runtime/endpoint.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { writePrivateFile } from '../../base/system/private-files.ts'
import { tokensFor, usesAppRole } from '../../core/runtime/connect.ts'
import { withClient } from '../../vault/with-client.ts'

const VALID_SECONDS = 60

export interface HandOver {
  readonly link: Sensitive<string>
  /** An HTML file of mode 0600 that redirects to the link. It is removed when the link has expired. */
  readonly file: string
}

export interface OpenHandOver extends HandOver {
  hasLent(token: string): boolean
  removeFile(): void
}

/** @throws {CommandError | VaultError} if there is no token, or Vault does not take it */
export async function handOver(hub: OpenHub, origin: string, signal: AbortSignal): Promise<OpenHandOver> {
  const endpoint = await endpointOf(hub)
  const tokens = tokensFor(hub, { as: 'operator', endpoint })
  return withClient(openClient(endpoint, tokens), async (client) => {
    const own = await tokens.token(client)
    const fresh = usesAppRole(hub, endpoint) ? own : await childOf(client, signal)
    const wrapped = await wrapData(
      client,
      sensitive({ token: (fresh ?? own).reveal(), isLent: fresh === undefined }),
      VALID_SECONDS,
      signal,
    )
    const link = sensitive(`${origin}/ui/sign-in#wrap=${encodeURIComponent(wrapped.token.reveal())}`)
    const lent = fresh === undefined ? digest(own.reveal()) : undefined
    return {
      link,
      ...writeRedirect(link),
      hasLent: (token) => lent !== undefined && timingSafeEqual(lent, digest(token)),
    }
  })
}

/** Undefined if the token's policies do not allow children, or its type has none. */
async function childOf(client: VaultClient, signal: AbortSignal): Promise<Sensitive<string> | undefined> {
  const { displayName } = await lookupSelf(client, signal)
  const life = { ttl: `${SESSION.token_ttl}s`, explicit_max_ttl: `${SESSION.token_max_ttl}s` }
  try {
    return await createChildToken(client, { ...life, display_name: displayName }, signal)
  } catch (error) {
    if (error instanceof VaultError && (error.code === 'vault-denied' || error.code === 'vault-bad-request'))
      return undefined
    throw error
  }
}

function writeRedirect(link: Sensitive<string>): Pick<OpenHandOver, 'file' | 'removeFile'> {
  const folder = mkdtempSync(join(tmpdir(), 'plenum-ui-'))
  const file = join(folder, 'sign-in.html')
  const refresh = `<meta http-equiv="refresh" content="0; url=${link.reveal()}">`
  writePrivateFile(file, `<!doctype html>\n<meta charset="utf-8">\n<title>Plenum</title>\n${refresh}\n`)
  const removeFile = (): void => rmSync(folder, { recursive: true, force: true })
  setTimeout(removeFile, VALID_SECONDS * 1000).unref()
  return { file, removeFile }
}

function digest(token: string): Buffer {
  return createHash('sha256').update(token).digest()
}
