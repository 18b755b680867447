/** Stand-ins for a broker that takes a bearer token, and for an exchange that takes a key and an HMAC of the query. */
import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:https'
import type { TestCertificate } from '../support/certificate.helper.ts'

export async function startTradingApis({ certificate, key }: TestCertificate, address = '127.0.0.1') {
  const tokens = new Set<string>()
  const secrets = new Map<string, string>()
  const requests: string[] = []
  const server = createServer({ cert: certificate, key }, ({ url, headers }, response) => {
    requests.push(JSON.stringify([url, headers]))
    const [, query, signature] = /^\/api\/v3\/account\?(.*)&signature=(\w+)$/.exec(url) ?? []
    const secret = secrets.get(headers['x-mbx-apikey'])
    const answer = (status: number, body = {}) => response.writeHead(status).end(JSON.stringify(body))
    if (url === '/v1/api/portfolio/accounts')
      answer(tokens.has(headers.authorization?.replace('Bearer ', '')) ? 200 : 401)
    else if (secret === undefined) answer(401, { code: -2015 })
    else if (query && signature === createHmac('sha256', secret).update(query).digest('hex')) answer(200)
    else answer(400, { code: -1022 })
  })
  await once(server.listen(443, address), 'listening')
  return { tokens, secrets, requests, stop: () => server.close().closeAllConnections() }
}
