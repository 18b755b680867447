/**
 * Turns an identity provider's form (`form_post`) into the redirect that the web UI can read. Only the tab that
 * started the sign-in has the nonce to finish it. An ID token goes in the fragment, which no server or proxy logs.
 */
import type { IncomingMessage } from 'node:http'
import { readBody } from './proxy.ts'
import type { Reply } from './reply.ts'

const MAX_FORM_BYTES = 256 * 1024

export async function redirectSsoForm(path: string, request: IncomingMessage): Promise<Reply> {
  const body = await readBody(request, MAX_FORM_BYTES)
  if (!Buffer.isBuffer(body)) return body
  const form = new URLSearchParams(body.toString())
  const query = new URLSearchParams({ state: form.get('state') ?? '', code: form.get('code') ?? '' })
  const idToken = form.get('id_token')
  const fragment = idToken ? `#id_token=${encodeURIComponent(idToken)}` : ''
  return { status: 303, body: '', headers: { location: `${path}?${query.toString()}${fragment}` } }
}
