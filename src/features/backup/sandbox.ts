/**
 * Isolates a scratch server with bubblewrap. It gets a network of its own, and a file system that has only its folder,
 * its seal's files, libraries and CA certificates: a socket elsewhere on this machine is as unreachable as a port.
 *
 * Two Unix sockets in its folder cross that boundary. Plenum sends requests through one. The other leads to the transit
 * seal's address, whatever address the server asks for.
 */
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { basename, dirname, join } from 'node:path'
import { pipeline } from 'node:stream'
import { run } from '../../base/system/run.ts'
import { hostOf } from '../../core/cluster/description.ts'
import { BRIDGE } from './sandbox-bridge.ts'

export interface SealAccess {
  /** Absolute paths, which the server may read. */
  readonly files: readonly string[]
  /** The URL of a transit seal. */
  readonly address?: string | undefined
}

export interface SandboxOptions extends SealAccess {
  readonly program: string
  readonly folder: string
  /** The server's port in its own network. It also takes the next two. */
  readonly port: number
  readonly processEnv: NodeJS.ProcessEnv
  readonly signal: AbortSignal
}

export interface Sandbox {
  /** The words that run the program inside. */
  readonly command: readonly [string, ...string[]]
  /** Variables that the server needs. */
  readonly env: Readonly<Record<string, string>>
  /** Leads to the server's port. */
  readonly socketPath: string
  close(): void
}

const SYSTEM_PATHS = [
  '/lib',
  '/lib64',
  '/usr/lib',
  '/usr/lib64',
  '/usr/share/nodejs',
  '/nix/store',
  '/etc/ld.so.cache',
  '/etc/ssl',
  '/etc/pki',
  '/etc/ca-certificates',
  '/usr/share/ca-certificates',
  '/usr/local/share/ca-certificates',
]

/** Returns the reason, as a string, if the program cannot run in a sandbox here. */
export async function openSandbox(options: SandboxOptions): Promise<Sandbox | string> {
  const { folder, port, address, processEnv, signal } = options
  if (process.platform !== 'linux') return 'isolation needs Linux'
  const args = bubblewrapArguments(options)
  const env = { PATH: processEnv['PATH'], HOME: folder }
  const tried = await run('bwrap', [...args, 'version'], { env, stderr: 'pipe', timeoutMs: 60_000, signal })
  if (tried.startError?.code === 'ENOENT') return 'bubblewrap (`bwrap`) is not installed'
  if (tried.failure !== undefined)
    return `${options.program} does not run in bubblewrap (${/^(?:bwrap|\w*Error): .*/m.exec(tried.stderr)?.[0] ?? tried.failure})`
  // The path of a socket may have only 107 bytes, and TMPDIR can be longer.
  const descriptor = openSync(folder, 'r')
  const shortPath = (name: string): string => `/proc/self/fd/${descriptor}/${name}`
  const relay = address === undefined ? undefined : createServer((client) => relayTo(new URL(address), client))
  if (relay !== undefined) await once(relay.listen(shortPath('seal.sock')), 'listening')
  return {
    command: ['bwrap', ...args],
    env: relay === undefined ? {} : { VAULT_PROXY_ADDR: `socks5://127.0.0.1:${port + 2}` },
    socketPath: shortPath('api.sock'),
    close() {
      relay?.close()
      closeSync(descriptor)
    },
  }
}

function bubblewrapArguments({ program, folder, port, files }: SandboxOptions): string[] {
  const node = process.execPath
  const inside = join('/server', basename(program))
  return [
    ['--unshare-net', '--unshare-pid', '--unshare-ipc', '--die-with-parent', '--cap-drop', 'ALL'],
    // Root may be using the key files of another user.
    process.getuid?.() === 0 ? ['--cap-add', 'CAP_DAC_OVERRIDE'] : [],
    ['--proc', '/proc', '--dev', '/dev'],
    [...SYSTEM_PATHS, join(dirname(node), '..', 'lib')].flatMap((path) => ['--ro-bind-try', path, path]),
    [node, ...files].flatMap((path) => ['--ro-bind', path, path]),
    ['--ro-bind', program, inside, '--bind', folder, folder, '--chdir', folder],
    ['--', node, '-e', BRIDGE, String(port), inside],
  ].flat()
}

/** Answers as a SOCKS5 proxy, so that the server keeps the seal's own name for TLS and for the Host header. */
function relayTo(seal: URL, client: Socket): void {
  const port = Number(seal.port || (seal.protocol === 'https:' ? 443 : 80))
  // The server logs a connection that breaks.
  client.on('error', () => client.destroy())
  client.once('data', () => {
    client.write(Buffer.from([5, 0]))
    client.once('data', () => {
      client.write(Buffer.from([5, 0, 0, 1, 0, 0, 0, 0, 0, 0]))
      pipeline(client, connect({ host: hostOf(seal.href), port, noDelay: true }), client, () => client.destroy())
    })
  })
}
