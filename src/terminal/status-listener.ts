/**
 * Serves `GET /healthz` and `GET /metrics` for `plenum monitor`. All other paths and methods are
 * rejected, and request bodies are ignored.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { HostAndPort } from './arguments.ts'
import { CommandError } from '../base/findings/failure.ts'

interface Status {
  health(): object
  metrics(): string
}

export interface StatusListener {
  readonly url: string
  close(): Promise<void>
}

/**
 * Starts serving /healthz and /metrics.
 * @throws {CommandError} 'listen-port-taken' or 'listen-refused'
 */
export async function listenForStatus({ host, port }: HostAndPort, status: Status): Promise<StatusListener> {
  const server = createServer((request, response) => answer(request, response, status))
  // An idle client must not hold a connection forever.
  server.requestTimeout = 10_000
  server.maxConnections = 64
  await listening(server, host, port)
  const address = server.address() as AddressInfo
  return {
    url: urlOf({ host, port: address.port }),
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        server.closeAllConnections()
      }),
  }
}

function urlOf({ host, port }: HostAndPort): string {
  return `http://${host.includes(':') ? `[${host}]` : host}:${port}`
}

function listening(server: Server, host: string, port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', (cause) => {
      const isTaken = 'code' in cause && cause.code === 'EADDRINUSE'
      const message = `cannot listen on ${host}:${port} for /healthz and /metrics: ${isTaken ? 'the port is in use' : cause.message}`
      const hint =
        'choose another address, such as `--listen 127.0.0.1:9465`, or pass `--listen none` to disable the listener'
      reject(new CommandError(isTaken ? 'listen-port-taken' : 'listen-refused', message, { hint, cause }))
    })
    server.listen(port, host, resolve)
  })
}

function answer(request: IncomingMessage, response: ServerResponse, status: Status): void {
  const path = (request.url ?? '').split('?', 1)[0]
  request.resume()
  if (request.method !== 'GET' && request.method !== 'HEAD') {
    return send(response, 405, 'text/plain; charset=utf-8', 'method not allowed: use GET\n', { Allow: 'GET, HEAD' })
  }
  if (path === '/healthz') return send(response, 200, 'application/json', `${JSON.stringify(status.health())}\n`)
  if (path === '/metrics') return send(response, 200, 'text/plain; version=0.0.4; charset=utf-8', status.metrics())
  return send(response, 404, 'text/plain; charset=utf-8', 'not found: use /healthz or /metrics\n')
}

function send(
  response: ServerResponse,
  status: number,
  type: string,
  body: string,
  headers: Readonly<Record<string, string>> = {},
): void {
  response.writeHead(status, { 'Content-Type': type, 'Cache-Control': 'no-store', ...headers })
  response.end(body)
}
