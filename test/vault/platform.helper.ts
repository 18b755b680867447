/**
 * A fake of the platform that gives Airflow an identity. It signs JWTs with its own key, and serves the Kubernetes
 * TokenReview API that Vault's auth method calls to identify a token.
 */
import { generateKeyPairSync, sign } from 'node:crypto'
import { createServer } from 'node:https'
import type { TestCertificate } from '../support/certificate.helper.ts'

export interface Issuer {
  /** The public key, in PEM format. */
  readonly publicKey: string
  /** Signs a token with these claims, valid for one hour. */
  token(claims: Readonly<Record<string, unknown>>): string
}

export function makeIssuer(): Issuer {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  const part = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url')
  return {
    publicKey: publicKey.export({ type: 'spki', format: 'pem' }),
    token(claims) {
      const now = Math.floor(Date.now() / 1000)
      const text = `${part({ alg: 'RS256', typ: 'JWT' })}.${part({ iat: now, nbf: now, exp: now + 3600, ...claims })}`
      return `${text}.${sign('sha256', Buffer.from(text), privateKey).toString('base64url')}`
    },
  }
}

/** Returns the claims of a pod's service account token. */
export function podClaims(namespace: string, account: string): Readonly<Record<string, unknown>> {
  const uid = `uid-of-${account}`
  return {
    iss: 'https://kubernetes.default.svc.cluster.local',
    aud: ['https://kubernetes.default.svc.cluster.local'],
    sub: `system:serviceaccount:${namespace}:${account}`,
    'kubernetes.io': { namespace, serviceaccount: { name: account, uid } },
  }
}

export interface Cluster {
  readonly address: string
  close(): Promise<void>
}

/**
 * Serves TokenReview, the only Kubernetes API that Vault calls. It accepts any token that claims to belong to a pod.
 */
export async function startTokenReviews({ certificate, key }: TestCertificate): Promise<Cluster> {
  const server = createServer({ cert: certificate, key }, (request, response) => {
    const chunks: Buffer[] = []
    request.on('data', (chunk: Buffer) => chunks.push(chunk))
    request.on('end', () => {
      const review = JSON.parse(Buffer.concat(chunks).toString()) as { readonly spec: { readonly token: string } }
      const claims = JSON.parse(Buffer.from(review.spec.token.split('.')[1] ?? '', 'base64url').toString()) as {
        readonly sub: string
        readonly aud: readonly string[]
        readonly 'kubernetes.io': { readonly serviceaccount: { readonly uid: string } }
      }
      const user = { username: claims.sub, uid: claims['kubernetes.io'].serviceaccount.uid, groups: [] }
      const status = { authenticated: true, user, audiences: claims.aud }
      response.writeHead(201, { 'Content-Type': 'application/json' })
      response.end(JSON.stringify({ apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', status }))
    })
  })
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve)
  })
  const address = server.address()
  return {
    address: `https://127.0.0.1:${address !== null && typeof address === 'object' ? address.port : 0}`,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        server.closeAllConnections()
      }),
  }
}
