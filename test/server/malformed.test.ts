/**
 * Malformed requests are rejected before they reach the API, so no audit device sees them. The server reports them
 * itself, saying what was wrong without including any of their content.
 */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect as connectHttp2 } from 'node:http2'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect as connectTls } from 'node:tls'
import { promisify } from 'node:util'
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import { logEventOf } from '../../src/terminal/server-events.ts'
import { type EmbeddedServer, type Listener, type ServerEvent, startServer } from '../../src/server/index.ts'
import { certify, type TestCertificate } from '../support/certificate.helper.ts'
import { exchange } from '../support/wire.helper.ts'

const execute = promisify(execFile)
const folder = mkdtempSync(join(tmpdir(), 'plenum-malformed-'))
const running: EmbeddedServer[] = []
let own: TestCertificate
beforeAll(() => {
  own = certify(folder, 'own')
})
afterEach(async () => {
  await Promise.all(running.splice(0).map((server) => server.close()))
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

type Malformed = Extract<ServerEvent, { kind: 'request-malformed' }>

async function start(rest: Partial<Extract<Listener, { kind: 'tcp' }>> = {}) {
  const told: Malformed[] = []
  const server = await startServer({
    storage: { kind: 'memory' },
    listeners: [{ kind: 'tcp', host: '127.0.0.1', port: 0, ...rest }],
    report: (event) => {
      if (event.kind === 'request-malformed') told.push(event)
    },
    stopWithinMs: 1000,
  })
  running.push(server)
  await server.core.initialize({ shares: 1, threshold: 1 })
  return { address: server.address, port: Number(new URL(server.address).port), told }
}

const told = (flaw: Malformed['flaw'], status: number, code = ''): Malformed => ({
  kind: 'request-malformed',
  flaw,
  status,
  code,
  address: '127.0.0.1',
  untold: 0,
})
/** A marker placed in every request, wherever it fits. No report may contain it. */
const SENT = 'planted-7c1f'

/** A timeout that is long enough for a busy machine. */
const SOON = { timeout: 20_000 }

describe('S10: malformed requests', () => {
  const CASES: Readonly<Record<string, readonly [request: string, event: Malformed]>> = {
    'an invalid request line': [`${SENT} / x\r\n\r\n`, told('framing', 400, 'HPE_INVALID_METHOD')],
    'two lengths': [
      `POST /v1/secret/data/${SENT} HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\nTransfer-Encoding: chunked\r\n\r\n{}`,
      told('framing', 400, expect.stringMatching(/^HPE_INVALID_/) as string),
    ],
    'an oversized header': [
      `GET /v1/sys/health HTTP/1.1\r\nX-A: ${SENT.repeat(100_000)}\r\n\r\n`,
      told('framing', 431, 'HPE_HEADER_OVERFLOW'),
    ],
    'an unsupported method': [`PROPFIND /v1/${SENT} HTTP/1.1\r\nHost: x\r\n\r\n`, told('method', 405)],
    'a path with dot segments': [`GET /v1/secret/../${SENT} HTTP/1.1\r\nHost: x\r\n\r\n`, told('path', 400)],
    'a path with invalid UTF-8': [`GET /v1/${SENT}%ff HTTP/1.1\r\nHost: x\r\n\r\n`, told('path', 400)],
    'a path that is too long': [`GET /v1/${SENT.repeat(1000)} HTTP/1.1\r\nHost: x\r\n\r\n`, told('path', 414)],
    'a token with invalid characters': [
      `GET /v1/sys/mounts HTTP/1.1\r\nHost: x\r\nX-Vault-Token: ${SENT}\u00e9\r\n\r\n`,
      told('token', 400),
    ],
    'a query with conflicting parameters': [
      `GET /v1/${SENT}?list=true&scan=true HTTP/1.1\r\nHost: x\r\n\r\n`,
      told('query', 400),
    ],
    'a body with invalid JSON': [
      `POST /v1/sys/unseal HTTP/1.1\r\nHost: x\r\nContent-Length: 13\r\n\r\n{${SENT}`,
      told('body', 400),
    ],
    'a body that is too large': [
      `POST /v1/sys/unseal HTTP/1.1\r\nHost: x\r\nContent-Length: 99999999999\r\n\r\n${SENT}`,
      told('body', 413),
    ],
  }

  it.each(Object.entries(CASES))('%s is reported without its content', async (_, [request, event]) => {
    const { address, told: events } = await start()
    const [answer] = await exchange(address, [request])
    expect(answer?.status).toBe(event.status)
    expect(events).toEqual([event])
    expect(JSON.stringify(events.map(logEventOf))).not.toContain(SENT.slice(0, 7))
  })

  it('a missing or untrusted forwarding header is reported with the socket address', async () => {
    const forwardedFor = { trusted: ['10.9.8.7/32'], skipHops: 0, untrusted: 'reject', absent: 'reject' } as const
    const { address, told: events } = await start({ forwardedFor })
    await exchange(address, ['GET /v1/sys/health HTTP/1.1\r\nHost: x\r\nX-Forwarded-For: 203.0.113.9\r\n\r\n'])
    await exchange(address, ['GET /v1/sys/health HTTP/1.1\r\nHost: x\r\n\r\n'])
    expect(events).toEqual([told('source', 400), told('source', 400)])
  })

  it('a request that does not arrive in time is reported as late', async () => {
    const { address, told: events } = await start({ requestTimeoutMs: 100 })
    const [answer] = await exchange(address, ['POST /v1/sys/unseal HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\n{'])
    expect(answer?.status).toBe(408)
    expect(events).toEqual([told('late', 408, 'ERR_HTTP_REQUEST_TIMEOUT')])
    expect(events.map(logEventOf)).toMatchObject([{ level: 'debug' }])
  })

  it('a request that is denied or for an unknown path is not reported', async () => {
    const { address, told: events } = await start()
    for (const path of ['/', '/ui/', '/v1/none', '/v1/sys/mounts', '/v1/sys/health']) {
      await exchange(address, [`GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`])
    }
    expect(events).toEqual([])
  })
})

describe('over TLS', () => {
  it('a failed handshake is reported once with the OpenSSL code, and a port scan is not reported', async () => {
    const { port, told: events } = await start({ tls: own })
    await closed(
      connect(port, '127.0.0.1', function hello(this: Socket) {
        this.end('GET /v1/sys/health HTTP/1.1\r\n\r\n')
      }),
    )
    await closed(
      connect(port, '127.0.0.1', function leave(this: Socket) {
        this.end()
      }),
    )
    await vi.waitFor(() => expect(events).toHaveLength(1), SOON)
    expect(events[0]).toMatchObject({ flaw: 'tls', status: 0, code: 'ERR_SSL_HTTP_REQUEST' })
    // A client that does not trust the certificate. This is the first problem that users ask about.
    await expect(
      execute('openssl', ['s_client', '-verify_return_error', '-connect', `127.0.0.1:${port}`]),
    ).rejects.toThrow(/verify error|Command failed/)
    await vi.waitFor(() => expect(events).toHaveLength(2), SOON)
    expect(events[1]).toMatchObject({ flaw: 'tls', status: 0, address: '127.0.0.1' })
    expect(events[1]?.code).toMatch(/^ERR_SSL_.*ALERT_UNKNOWN_CA$/)
  })

  it('the same errors are reported over HTTP/2, as are invalid frames', async () => {
    const { address, port, told: events } = await start({ tls: own })
    const client = connectHttp2(address, { ca: own.certificate })
    const stream = client.request({ ':path': `/v1/secret/../${SENT}` })
    const status = await new Promise((resolve) => stream.on('response', (head) => resolve(head[':status'])))
    expect(status).toBe(400)
    client.destroy()
    expect(events).toEqual([told('path', 400)])
    const socket = connectTls({ port, host: '127.0.0.1', ca: own.certificate, ALPNProtocols: ['h2'] }, () =>
      socket.write(`${SENT} is no preface of HTTP/2`),
    )
    await closed(socket)
    await vi.waitFor(() => expect(events).toHaveLength(2), SOON)
    expect(events[1]).toMatchObject({ flaw: 'framing', status: 0, code: 'ERR_HTTP2_ERROR' })
    expect(JSON.stringify(events)).not.toContain(SENT)
  })
})

function closed(socket: Socket): Promise<void> {
  socket.on('error', () => undefined)
  socket.resume()
  return new Promise((resolve) => socket.once('close', () => resolve()))
}
