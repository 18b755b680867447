/** Tests the server's listener on real sockets: its address, its limits and its shutdown. */
import { request as plainRequest } from 'node:http'
import { connect, type Socket } from 'node:net'
import { afterEach, describe, expect, it } from 'vitest'
import { type EmbeddedServer, type ServerOptions, startServer } from '../../src/server/index.ts'

const running: EmbeddedServer[] = []
afterEach(async () => {
  await Promise.all(running.splice(0).map((server) => server.close()))
})

interface Started extends EmbeddedServer {
  readonly token: string
}

async function start(limits: ServerOptions['limits'] = {}): Promise<Started> {
  const server = await startServer({ storage: { kind: 'memory' }, port: 0, limits })
  running.push(server)
  const { keys, rootToken } = await server.core.initialize({ shares: 1, threshold: 1 })
  for (const key of keys) await server.core.unsealWithKey(key)
  return { ...server, token: rootToken }
}

interface Ask {
  readonly method?: string
  readonly headers?: Record<string, string>
  readonly body?: string
}

interface Answer {
  readonly status: number
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
  readonly text: string
}

function ask(address: string, path: string, { method = 'GET', headers = {}, body }: Ask = {}) {
  return new Promise<Answer>((resolve, reject) => {
    const request = plainRequest(`${address}/v1/${path}`, { method, headers, agent: false })
    request.on('error', reject)
    request.on('response', (response) => {
      let text = ''
      response.setEncoding('utf8')
      response.on('data', (chunk: string) => (text += chunk))
      response.on('end', () => resolve({ status: response.statusCode ?? 0, headers: response.headers, text }))
    })
    request.end(body)
  })
}

it('listens only on loopback, and reports a port that is in use', async () => {
  const { address } = await start()
  expect(address).toMatch(/^http:\/\/127\.0\.0\.1:\d+$/)
  const port = Number(new URL(address).port)
  // Linux routes all of 127.0.0.0/8 to a listener that is bound to every address.
  if (process.platform === 'linux')
    await expect(ask(`http://127.0.0.2:${port}`, 'sys/init')).rejects.toMatchObject({ code: 'ECONNREFUSED' })
  await expect(startServer({ storage: { kind: 'memory' }, port })).rejects.toMatchObject({ code: 'listen-port-taken' })
})

describe('listener limits', () => {
  it('a body over the size limit gets a 413', async () => {
    const { address, token } = await start({ maxBodyBytes: 200 })
    const put = (policy: string): Promise<Answer> =>
      ask(address, 'sys/policies/acl/p', {
        method: 'PUT',
        headers: { 'X-Vault-Token': token },
        body: JSON.stringify({ policy }),
      })
    expect((await put('path "a" {}')).status).toBe(204)
    expect((await put(`path "${'a'.repeat(300)}" {}`)).status).toBe(413)
  })

  it('a request that does not arrive in time gets a 408, and its connection is closed', async () => {
    const { address } = await start({ requestTimeoutMs: 200 })
    const socket = connect(Number(new URL(address).port), '127.0.0.1')
    const text = await exchange(socket, 'POST /v1/sys/init HTTP/1.1\r\nHost: x\r\nContent-Length: 10\r\n\r\n{')
    expect(statuses(text)).toEqual(['408'])
  })

  it('timeouts still apply after a LIST, and restart with each request', async () => {
    const { address, token } = await start({ requestTimeoutMs: 1000 })
    const { address: impatient, token: second } = await start({ idleTimeoutMs: 200 })
    const socket = connect(Number(new URL(address).port), '127.0.0.1')
    const line = (verb: string, more = ''): string =>
      `${verb} /v1/sys/policies/acl HTTP/1.1\r\nHost: x\r\nX-Vault-Token: ${token}\r\n${more}\r\n`
    expect(statuses(await exchange(socket, line('LIST')))).toEqual(['200'])
    // Wait longer than the request timeout. The parser that encountered the LIST must no longer close the connection.
    await new Promise((later) => setTimeout(later, 1500))
    expect(statuses(await exchange(socket, line('GET')))).toEqual(['200'])
    expect(statuses(await exchange(socket, line('LIST', 'Content-Length: 9\r\n')))).toEqual(['200'])
    expect(statuses(await exchange(socket, ''))).toEqual(['408'])
    const idle = connect(Number(new URL(impatient).port), '127.0.0.1')
    expect(statuses(await exchange(idle, line('LIST').replace(token, second)))).toEqual(['200'])
    await new Promise((ended) => idle.once('close', ended))
  })

  it('a request that is not handled in time gets a 504', async () => {
    const server = await start({ requestTimeoutMs: 150 })
    server.core.handle = () => new Promise(() => undefined)
    expect(await ask(server.address, 'sys/mounts')).toMatchObject({ status: 504 })
  })
})

describe('shutdown', () => {
  it('finishes in-flight requests, closes idle connections and accepts no new ones', async () => {
    const server = await start()
    const { handle } = server.core
    let finish: () => void = () => undefined
    const arrived = new Promise<void>((begun) => {
      server.core.handle = async (request) => {
        await new Promise<void>((resolve) => {
          finish = resolve
          begun()
        })
        return handle.call(server.core, request)
      }
    })
    const headers = { Connection: 'keep-alive' }
    const slow = ask(server.address, 'sys/init', { headers })
    await arrived
    const closing = running.pop()?.close()
    await expect(ask(server.address, 'sys/init')).rejects.toMatchObject({ code: 'ECONNREFUSED' })
    finish()
    const answer = await slow
    expect([answer.status, answer.headers['connection']]).toEqual([200, 'close'])
    await closing
  })

  it('does not wait forever for a client that never finishes its request', async () => {
    const server = await startServer({
      storage: { kind: 'memory' },
      port: 0,
      limits: { stopWithinMs: 100 },
    })
    const socket = connect(Number(new URL(server.address).port), '127.0.0.1')
    const cut = new Promise<string>((resolve) => {
      socket.on('error', () => undefined)
      socket.on('close', () => resolve('cut'))
    })
    socket.write('POST /v1/sys/init HTTP/1.1\r\nHost: x\r\nContent-Length: 10\r\n\r\n{')
    await ask(server.address, 'sys/init')
    await server.close()
    expect(await cut).toBe('cut')
  })
})

const statuses = (text: string): string[] => [...text.matchAll(/HTTP\/1\.1 (\d{3})/g)].map(([, status]) => status ?? '')

/** Sends raw bytes. Returns the data received once a response is complete or the peer closes the connection. */
function exchange(socket: Socket, bytes: string): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = ''
    const done = (): void => {
      socket.off('data', onData)
      resolve(text)
    }
    const onData = (chunk: Buffer): void => {
      text += chunk.toString('latin1')
      const [head = '', body = ''] = text.split('\r\n\r\n')
      const length = /content-length: (\d+)/i.exec(head)?.[1]
      if (length !== undefined && body.length >= Number(length)) done()
    }
    socket.on('data', onData)
    socket.once('close', done)
    socket.once('error', reject)
    socket.write(bytes)
  })
}
