/**
 * A proxy between a command and its Vault. It reports each request once Vault has executed it, so that a test can kill
 * the command at exactly that point. The command gets its response only after `onDone` has finished.
 */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'

export interface Between {
  readonly address: string
  close(): Promise<void>
}

/** `refusal` returns a status with which to respond in Vault's place, or undefined to pass the request on. */
export async function startBetween(
  address: string,
  onDone: (request: { readonly method: string; readonly url: string; readonly status: number }) => void | Promise<void>,
  refusal?: (method: string, url: string) => number | undefined,
): Promise<Between> {
  const handOn = async (request: IncomingMessage, body: Buffer, response: ServerResponse): Promise<void> => {
    const { method = '', url = '', headers } = request
    const status = refusal?.(method, url)
    if (status !== undefined)
      return void response.writeHead(status, { 'content-type': 'application/json' }).end('{"errors":[]}')
    const answer = await fetch(`${address}${url}`, {
      method,
      headers: {
        'x-vault-token': String(headers['x-vault-token'] ?? ''),
        'content-type': headers['content-type'] ?? 'application/json',
      },
      ...(body.length === 0 ? {} : { body }),
    })
    const text = await answer.text()
    await onDone({ method, url, status: answer.status })
    response.writeHead(answer.status, { 'content-type': 'application/json' })
    response.end(text)
  }
  const server = createServer((request, response) => {
    const chunks: Buffer[] = []
    request.on('data', (chunk: Buffer) => chunks.push(chunk))
    request.on('end', () => {
      handOn(request, Buffer.concat(chunks), response).catch(() => response.destroy())
    })
  })
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve)
  })
  return {
    address: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        server.closeAllConnections()
      }),
  }
}
