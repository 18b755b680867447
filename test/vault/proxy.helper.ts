/** Proxies that require a login. They connect to 127.0.0.1 whatever host is asked for. */
import { once } from 'node:events'
import { createServer as createHttpServer, request as forward } from 'node:http'
import { createServer as createHttpsServer } from 'node:https'
import { type AddressInfo, connect, createServer, type Server } from 'node:net'
import { type Duplex, pipeline } from 'node:stream'
import { onTestFinished } from 'vitest'
import type { TestCertificate } from '../support/certificate.helper.ts'

export const PROXY_PASSWORD = 'planted@proxy'
const AUTHORIZATION = `Basic ${btoa(`ada:${PROXY_PASSWORD}`)}`

export interface TestProxy {
  /** With credentials. */
  readonly url: string
  /** The accepted requests, each as `METHOD target`. */
  readonly seen: string[]
}

export async function startProxy(scheme: string, tls?: TestCertificate): Promise<TestProxy> {
  const seen: string[] = []
  const server =
    scheme === 'socks5'
      ? createServer((client) => void serveSocks(client, seen))
      : httpProxy(seen, scheme === 'https' ? tls : undefined)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const { port } = server.address() as AddressInfo
  return { url: `${scheme}://ada:${encodeURIComponent(PROXY_PASSWORD)}@127.0.0.1:${port}`, seen }
}

function httpProxy(seen: string[], tls: TestCertificate | undefined): Server {
  const server = tls ? createHttpsServer({ cert: tls.certificate, key: tls.key }) : createHttpServer()
  server.on('connect', ({ url = '', headers }, client) => {
    if (headers['proxy-authorization'] !== AUTHORIZATION) return void client.end('HTTP/1.1 407 No\r\n\r\n')
    seen.push(`CONNECT ${url}`)
    client.write('HTTP/1.1 200 OK\r\n\r\n')
    link(client, Number(url.split(':')[1]))
  })
  return server.on('request', (request, response) => {
    const { method, url = '', headers } = request
    if (headers['proxy-authorization'] !== AUTHORIZATION) return void response.writeHead(407).end()
    seen.push(`${method} ${url}`)
    request.pipe(
      forward(url, { hostname: '127.0.0.1', method, headers }, (answer) =>
        answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
      ),
    )
  })
}

async function serveSocks(client: Duplex, seen: string[]): Promise<void> {
  const after = async (...reply: number[]): Promise<Buffer> => {
    client.write(Buffer.from(reply))
    return (await once(client, 'data'))[0]
  }
  await after()
  if ((await after(5, 2)).toString() !== `\u0001\u0003ada\r${PROXY_PASSWORD}`)
    return void client.end(Buffer.from([1, 1]))
  const target = await after(1, 0)
  const port = target.readUInt16BE(target.length - 2)
  seen.push(`SOCKS ${target[3] === 1 ? target.subarray(4, -2).join('.') : target.subarray(5, -2).toString()}:${port}`)
  client.write(Buffer.from([5, 0, 0, 1, 0, 0, 0, 0, 0, 0]))
  link(client, port)
}

function link(client: Duplex, port: number): void {
  pipeline(client, connect(port, '127.0.0.1'), client, () => client.destroy())
}
