/**
 * Creates a root token for in-process code that holds the unseal key. No HTTP request is involved, so there is no
 * calling token or policy check.
 *
 * Invariant: the call is audited like a request. One entry is written before the token is created, and another before
 * it is returned. The second entry contains the token's hash, so later uses of the token can be traced to it.
 */
import { randomUUID } from 'node:crypto'
import type { AuditedRequest } from '../audit/index.ts'
import type { Session } from './session.ts'

const PATH = 'sys/generate-root/update'

/** @throws {AuditWriteError} if no audit device accepts the entry. No token is returned in that case. */
export async function createAuditedRoot({ audit, mounts, tokens, now }: Session): Promise<string> {
  if (!audit.enabled) return (await tokens.createRoot()).token
  const request: AuditedRequest = {
    id: randomUUID(),
    operation: 'update',
    path: PATH,
    data: undefined,
    clientToken: '',
    caller: undefined,
    remoteAddress: '',
    remotePort: 0,
    mount: mounts.get('sys/')?.entry,
    grantedBy: undefined,
    time: now(),
  }
  await audit.request(request, undefined)
  const { token } = await tokens.createRoot()
  const data = { complete: true, root_token: token }
  await audit.response(request, { data, auth: undefined, warnings: [], time: now() }, undefined)
  return token
}
