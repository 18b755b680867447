/**
 * Isolates a temporary server with bubblewrap, so that it cannot reach other ports or Unix sockets on this machine. The
 * server gets a private network. It sees only its working folder, the seal's files, system libraries and CA
 * certificates.
 *
 * Two Unix sockets in the working folder are the only ways in and out. Plenum sends requests through the first. The
 * second always connects to the transit seal's address, no matter which address the server asks for.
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
  /** Absolute paths of the files that the server may read. */
  readonly files: readonly string[]
  /** The URL of a transit seal. */
  readonly address?: string | undefined
}

export interface SandboxOptions extends SealAccess {
  readonly program: string
  readonly folder: string
  /** The server's port inside the sandbox's network. The next two ports are also used. */
  readonly port: number
  readonly processEnv: NodeJS.ProcessEnv
  readonly signal: AbortSignal
}

export interface Sandbox {
  /** The command line that runs the program inside the sandbox. */
  readonly command: readonly [string, ...string[]]
  /** Environment variables that the server needs. */
  readonly env: Readonly<Record<string, string>>
  /** A Unix socket that forwards to the server's port. */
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

/** Sets up a sandbox. If the program cannot be sandboxed on this machine, returns the reason as a string. */
export async function openSandbox(options: SandboxOptions): Promise<Sandbox | string> {
  const { folder, port, address, processEnv, signal } = options
  if (process.platform !== 'linux') return 'sandboxing needs Linux'
  const args = bubblewrapArguments(options)
  const env = { PATH: processEnv['PATH'], HOME: folder }
  const tried = await run('bwrap', [...args, 'version'], { env, stderr: 'pipe', timeoutMs: 60_000, signal })
  if (tried.startError?.code === 'ENOENT') return 'bubblewrap (`bwrap`) is not installed'
  if (tried.failure !== undefined)
    return `${options.program} does not run in bubblewrap (${/^(?:bwrap|\w*Error): .*/m.exec(tried.stderr)?.[0] ?? tried.failure})`
  // A socket path is limited to 107 bytes, which a long TMPDIR could exceed. Use a short path through /proc/self/fd.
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
    // When Plenum runs as root, the key files may belong to another user. Keep the capability that lets root read them.
    process.getuid?.() === 0 ? ['--cap-add', 'CAP_DAC_OVERRIDE'] : [],
    ['--proc', '/proc', '--dev', '/dev'],
    [...SYSTEM_PATHS, join(dirname(node), '..', 'lib')].flatMap((path) => ['--ro-bind-try', path, path]),
    [node, ...files].flatMap((path) => ['--ro-bind', path, path]),
    ['--ro-bind', program, inside, '--bind', folder, folder, '--chdir', folder],
    ['--', node, '-e', BRIDGE, String(port), inside],
  ].flat()
}

/**
 * Relays a connection to the seal. Acts as a SOCKS5 proxy, so that the server still uses the seal's real hostname for
 * TLS and the Host header.
 */
function relayTo(seal: URL, client: Socket): void {
  const port = Number(seal.port || (seal.protocol === 'https:' ? 443 : 80))
  // No need to report the error, because the server logs broken connections itself.
  client.on('error', () => client.destroy())
  client.once('data', () => {
    client.write(Buffer.from([5, 0]))
    client.once('data', () => {
      client.write(Buffer.from([5, 0, 0, 1, 0, 0, 0, 0, 0, 0]))
      pipeline(client, connect({ host: hostOf(seal.href), port, noDelay: true }), client, () => client.destroy())
    })
  })
}
