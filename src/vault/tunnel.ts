/**
 * Opens connections through a proxy, with HTTP CONNECT or SOCKS5 (RFC 1928 and 1929). The proxy resolves Vault's name.
 * TLS with Vault runs inside the tunnel, and is up to the caller.
 */
import { once } from 'node:events'
import { connect, isIP, isIPv4, type Socket } from 'node:net'
import { type ConnectionOptions, connect as connectTls } from 'node:tls'
import { loginRefused, ProxyError, proxyHeaders, type ProxyServer } from './proxy.ts'

interface Destination {
  readonly host: string
  readonly port: number
}

const MAX_HEAD_BYTES = 16 * 1024

/**
 * Returns a socket that leads to `to`, or without `to` to the proxy itself. As in the Vault CLI, `tls` also applies to
 * an HTTPS proxy.
 * @throws {ProxyError}
 */
export async function openTunnel(
  proxy: ProxyServer,
  to: Destination | undefined,
  tls: ConnectionOptions,
  timeoutMs: number,
): Promise<Socket> {
  const { kind, host, port } = proxy
  const servername = isIP(host) === 0 ? host : undefined
  const socket = kind === 'https' ? connectTls({ ...tls, host, port, servername }) : connect({ host, port })
  const timer = setTimeout(() => socket.destroy(new ProxyError(proxy, 'did not respond in time', true)), timeoutMs)
  const onEnd = (): void => void socket.destroy(new ProxyError(proxy, 'closed the connection', true))
  // An error can arrive between two reads. The next read throws it.
  socket.on('error', () => socket.destroy())
  try {
    await once(socket.once('end', onEnd), kind === 'https' ? 'secureConnect' : 'connect')
    if (to !== undefined) await (kind === 'socks5' ? requestSocks : requestConnect)(socket, proxy, to)
    return socket.setNoDelay(true).setKeepAlive(true, 60_000)
  } catch (error) {
    socket.destroy()
    const { code } = error as NodeJS.ErrnoException
    throw code === undefined ? error : new ProxyError(proxy, `cannot be reached (${code})`, true)
  } finally {
    clearTimeout(timer)
    socket.off('end', onEnd)
  }
}

async function requestConnect(socket: Socket, proxy: ProxyServer, { host, port }: Destination): Promise<void> {
  const target = `${host.includes(':') ? `[${host}]` : host}:${port}`
  const headers = Object.entries({ host: target, 'user-agent': 'plenum', ...proxyHeaders(proxy) })
  socket.write([`CONNECT ${target} HTTP/1.1`, ...headers.map((pair) => pair.join(': ')), '', ''].join('\r\n'))
  let head = ''
  while (!/\n\r?\n$/.test(head.slice(-3)) && head.length < MAX_HEAD_BYTES)
    head += String.fromCodePoint(...(await read(socket, 1)))
  const status = Number(/^HTTP\/1\.\d (\d{3})/.exec(head)?.[1])
  if (Number.isNaN(status) || head.length === MAX_HEAD_BYTES) throw new ProxyError(proxy, 'is not an HTTP proxy', false)
  if (status === 401 || status === 407) throw loginRefused(proxy)
  if (status !== 200) throw new ProxyError(proxy, `did not connect to Vault (status ${status})`, status >= 500)
}

const SOCKS = { version: 5, noLogin: 0, password: 2, loginVersion: 1, connect: 1, ipv4: 1, name: 3 }

async function requestSocks(socket: Socket, proxy: ProxyServer, { host, port }: Destination): Promise<void> {
  const exchange = (bytes: readonly number[], replySize: number): Promise<number[]> => {
    socket.write(Buffer.from(bytes))
    return read(socket, replySize)
  }
  const login = proxy.login?.reveal()
  const methods = login === undefined ? [SOCKS.noLogin] : [SOCKS.noLogin, SOCKS.password]
  const [version, method] = await exchange([SOCKS.version, methods.length, ...methods], 2)
  if (version !== SOCKS.version) throw new ProxyError(proxy, 'is not a SOCKS5 proxy', false)
  if (method !== SOCKS.noLogin) {
    if (method !== SOCKS.password || login === undefined) throw loginRefused(proxy)
    const [, status] = await exchange([SOCKS.loginVersion, ...withLength(login.user), ...withLength(login.password)], 2)
    if (status !== 0) throw loginRefused(proxy)
  }
  const address = isIPv4(host) ? [SOCKS.ipv4, ...host.split('.').map(Number)] : [SOCKS.name, ...withLength(host)]
  const [, reply, , type] = await exchange([SOCKS.version, SOCKS.connect, 0, ...address, port >> 8, port & 0xff], 4)
  if (reply !== 0) throw new ProxyError(proxy, `did not connect to Vault (SOCKS reply ${reply})`, true)
  // The reply ends with the proxy's own address and port.
  const [size = 0] = type === SOCKS.name ? await read(socket, 1) : [type === SOCKS.ipv4 ? 4 : 16]
  await read(socket, size + 2)
}

function withLength(text: string): number[] {
  return [Buffer.byteLength(text), ...Buffer.from(text)]
}

/** Reads exactly `size` bytes, and leaves the rest for whoever uses the tunnel. */
async function read(socket: Socket, size: number): Promise<number[]> {
  const bytes: number[] = []
  while (bytes.length < size) {
    if (socket.errored !== null) throw socket.errored
    const byte = socket.read(1) as Buffer | null
    if (byte === null) await once(socket, 'readable')
    else bytes.push(...byte)
  }
  return bytes
}
