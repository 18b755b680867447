/**
 * A fake company OIDC provider on 127.0.0.1. It shows no login form: every visitor is treated as the user set by
 * `signInAs`, and is immediately redirected back with a single-use code.
 */
import assert from 'node:assert/strict'
import { createPublicKey, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import type { Target } from '../support/target.helper.ts'
import { makeIssuer } from './platform.helper.ts'

const CLIENT = 'vault'

export interface OidcIssuer {
  readonly address: string
  /** Sets the user who signs in. Until this is called, every sign-in fails with `access_denied`. */
  signInAs(email: string, groups: readonly string[]): void
  close(): Promise<void>
}

export async function startOidcIssuer(): Promise<OidcIssuer> {
  const signer = makeIssuer()
  const server = createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const documents: Readonly<Record<string, object>> = {
    '/.well-known/openid-configuration': {
      issuer: address,
      authorization_endpoint: `${address}/authorize`,
      token_endpoint: `${address}/token`,
      jwks_uri: `${address}/keys`,
      id_token_signing_alg_values_supported: ['RS256'],
    },
    '/keys': { keys: [{ ...createPublicKey(signer.publicKey).export({ format: 'jwk' }), alg: 'RS256', use: 'sig' }] },
  }
  const codes = new Map<string | null, string>()
  let person: object | undefined

  function authorize(query: URLSearchParams): string {
    const back = new URL(query.get('redirect_uri') ?? '')
    back.searchParams.set('state', query.get('state') ?? '')
    if (person === undefined) return `${back.href}&error=access_denied`
    const code = randomUUID()
    codes.set(code, signer.token({ ...person, iss: address, aud: CLIENT, nonce: query.get('nonce') }))
    return `${back.href}&${query.get('response_type') === 'id_token' ? `id_token=${codes.get(code)}` : `code=${code}`}`
  }

  function redeem(form: string): object | undefined {
    const code = new URLSearchParams(form).get('code')
    const token = codes.get(code)
    return codes.delete(code) ? { access_token: randomUUID(), token_type: 'Bearer', id_token: token } : undefined
  }

  server.on('request', (request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', address)
    void text(request).then((form) => {
      if (searchParams.get('response_mode') === 'form_post')
        return response.writeHead(200, { 'Content-Type': 'text/html' }).end(formPage(new URL(authorize(searchParams))))
      if (pathname === '/authorize') return response.writeHead(302, { Location: authorize(searchParams) }).end()
      const body = pathname === '/token' ? redeem(form) : documents[pathname]
      response.writeHead(body === undefined ? 400 : 200, { 'Content-Type': 'application/json' })
      return response.end(JSON.stringify(body ?? { error: 'invalid_request' }))
    })
  })
  return {
    address,
    signInAs(email, groups) {
      person = { sub: email, email, groups }
    },
    async close() {
      server.close().closeAllConnections()
      await once(server, 'close')
    },
  }
}

function formPage({ origin, pathname, searchParams }: URL): string {
  const fields = Array.from(searchParams, ([name, value]) => `<input name="${name}" value="${value}">`).join('')
  return `<body onload="document.forms[0].submit()"><form method="post" action="${origin}${pathname}">${fields}</form>`
}

/**
 * Enables `auth/oidc` and connects it to the issuer, as a Vault administrator would before Plenum is set up.
 * `changeGroup` then creates the hub's role and grants a group access.
 */
export async function configureOidc(
  target: Pick<Target, 'request'>,
  { address }: OidcIssuer,
  mount = 'oidc',
  config: object = {},
): Promise<void> {
  const writes = {
    [`sys/auth/${mount}`]: { type: 'oidc', config: { listing_visibility: 'unauth' } },
    [`auth/${mount}/config`]: {
      oidc_discovery_url: address,
      oidc_client_id: CLIENT,
      oidc_client_secret: randomUUID(),
      default_role: 'company',
      ...config,
    },
    [`auth/${mount}/role/company`]: {
      user_claim: 'email',
      groups_claim: 'groups',
      allowed_redirect_uris: ['http://localhost:8250/oidc/callback'],
    },
  }
  for (const [path, body] of Object.entries(writes)) {
    const answer = await target.request('POST', path, { body })
    assert(answer.status < 300, `${path}: ${answer.text}`)
  }
}
