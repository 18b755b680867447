import { once } from 'node:events'
import { createServer } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { parseProxy, proxySettings } from './proxy.ts'
import { openTunnel } from './tunnel.ts'

it.each(['proxy:3128', 'ftp://proxy', 'socks5://', 'http://ada:12/34@proxy', 'http://ada:100%@proxy'])(
  'rejects the URL %s',
  (url) => {
    expect(() => parseProxy(url)).toThrow('invalid proxy URL')
  },
)

it('names a general proxy variable in a hint, without using it', () => {
  const env = { https_proxy: 'http://proxy' }
  expect(proxySettings('https://vault.example.com', env)).toEqual({
    unreachableHint: expect.stringContaining('"$https_proxy"'),
  })
  expect(proxySettings('https://localhost', env)).toEqual({})
})

it.each([
  ['http', '', 'closed the connection'],
  ['http', 'HTTP/1.1 200', 'closed the connection'],
  ['http', 'HTTP/1.1 403 Forbidden\r\n\r\n', 'status 403'],
  ['http', 'x'.repeat(20_000), 'not an HTTP proxy'],
  ['http', undefined, 'did not respond in time'],
  ['socks5', 'HTTP/1.1 400', 'not a SOCKS5 proxy'],
  ['socks5', '\u0005\u0000\u0005\u0004\u0000\u0001', 'SOCKS reply 4'],
])('reports a failing proxy (%s, case %#)', async (scheme, reply, message) => {
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy()).once('data', () => reply === undefined || socket.end(reply))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const proxy = parseProxy(`${scheme}://127.0.0.1:${server.address().port}`)
  await expect(openTunnel(proxy, proxy, {}, reply === undefined ? 50 : 60_000)).rejects.toThrow(message)
})
