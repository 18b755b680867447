import { once } from 'node:events'
import { createServer } from 'node:http'
import { brotliCompressSync } from 'node:zlib'
import { expect, it, onTestFinished } from 'vitest'
import { HttpError, sendRequest } from './http.ts'

async function served(handle) {
  const server = createServer(handle)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${server.address().port}/`
}

const { signal } = new AbortController()

it('leaves a compressed response as it is, and follows no redirect', async () => {
  const bytes = brotliCompressSync('text')
  const url = await served((_, response) =>
    response.writeHead(307, { 'content-encoding': 'br', location: '/next' }).end(bytes),
  )
  expect(await sendRequest(url, { signal })).toMatchObject({ status: 307, ok: false, body: bytes })
})

it('gives no body beyond the limit', async () => {
  const url = await served((_, response) => response.end('12345'))
  expect(String((await sendRequest(url, { signal, maxBytes: 5 })).body)).toBe('12345')
  expect((await sendRequest(url, { signal, maxBytes: 4 })).body).toBeUndefined()
})

it('fails if the response is cut off or late', async () => {
  const cut = await served((_, response) =>
    response.writeHead(200, { 'content-length': 9 }).write('1', () => response.destroy()),
  )
  await expect(sendRequest(cut, { signal })).rejects.toThrow(HttpError)
  const late = await served((_, response) => response.write('1'))
  await expect(sendRequest(late, { signal: AbortSignal.timeout(50) })).rejects.toThrow(HttpError)
})
