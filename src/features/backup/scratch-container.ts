/**
 * Runs a temporary server in a container of the service's image.
 *
 * Invariant: the container has no network and no folder of the host, and ends with this process. Its key and data are
 * in memory. Requests arrive through `docker exec`, because Docker Desktop cannot share a Unix socket with the host.
 */
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { Agent, createServer, request } from 'node:http'
import { join } from 'node:path'
import { Duplex } from 'node:stream'
import { CommandError } from '../../base/findings/failure.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { waitUntil } from '../../base/system/wait-until.ts'
import { scratchConfig } from '../../core/cluster/server-config.ts'
import type { Docker } from '../../core/docker/run.ts'
import { SERVE_UNTIL_EOF } from '../../core/runtime/service/definition.ts'
import { SEAL_KEY_ID } from '../../core/runtime/service/names.ts'
import { START_MS } from '../../core/runtime/service/running.ts'
import { OPENBAO_IMAGE } from '../../vault/server-hcl.ts'
import { inScratchFolder } from './scratch-folder.ts'

export interface ScratchContainer {
  readonly name: string
  /** The server's address inside the container. */
  readonly address: string
  /** A Unix socket in a private folder, which forwards to that address. */
  readonly socketPath: string
  readonly log: () => string
}

const PORT = 8200
const STARTED = 'server started!'

const ISOLATION = [
  '--network=none',
  '--read-only',
  '--tmpfs=/tmp:mode=1777',
  '--user=65534:65534',
  '--cap-drop=ALL',
  '--security-opt=no-new-privileges:true',
  '--ulimit=core=0',
  '--log-driver=none',
]

/** Takes the key from the first line of standard input, and the configuration from the first argument. */
const SERVE = `set -e; cd /tmp; mkdir data; read -r key; printf %s "$key" >seal.key; printf %s "$1" >server.hcl
${SERVE_UNTIL_EOF}`

/** Connects the standard streams to the server. Alpine has `nc` but no bash; other base images are the reverse. */
const RELAY = `command -v nc >/dev/null && exec nc 127.0.0.1 ${PORT}
exec bash -c 'exec 3<>/dev/tcp/127.0.0.1/${PORT}; cat <&3 & cat >&3; kill $!'`

/** @throws {CommandError} 'backup-no-program' if the container does not start */
export async function withScratchContainer<T>(
  docker: Docker,
  sealKey: Sensitive<string>,
  work: (container: ScratchContainer) => Promise<T>,
): Promise<T> {
  const { program, env, signal } = docker
  const name = `plenum-scratch-${randomUUID()}`
  const config = scratchConfig('openbao', PORT, { kind: 'static', keyId: SEAL_KEY_ID, keyFile: 'seal.key' })
  const options = ['--rm', '--interactive', '--init', `--name=${name}`, ...ISOLATION, '--entrypoint=sh']
  const child = spawn(program, ['run', ...options, OPENBAO_IMAGE, '-c', SERVE, 'sh', config], { env, detached: true })
  let log = ''
  const note = (text: Buffer | Error): void => void (log += text.toString())
  for (const stream of [child.stdout, child.stderr]) stream.on('data', note)
  for (const source of [child, child.stdin]) source.on('error', note)
  const closed = new Promise((resolve) => child.once('close', resolve))
  child.stdin.write(`${sealKey.reveal()}\n`)
  try {
    await waitUntil(
      { waitMs: START_MS, intervalMs: 50, signal },
      async () => log.includes(STARTED) || child.exitCode !== null,
    )
    if (!log.includes(STARTED))
      throw new CommandError(
        'backup-no-program',
        `the temporary server's container did not start: ${/.*error.*/i.exec(log)?.[0] ?? (log.trim() || 'timed out')}`,
        { hint: `check that \`docker run --rm ${OPENBAO_IMAGE} version\` works on this machine` },
      )
    return await withRelay(new ExecAgent(docker, name), (socketPath) =>
      work({ name, address: `http://127.0.0.1:${PORT}`, socketPath, log: () => log }),
    )
  } finally {
    child.stdin.destroy()
    await closed
  }
}

/** Keeps its connections open for later clients, because each costs a `docker exec`. */
class ExecAgent extends Agent {
  readonly #docker: Docker
  readonly #container: string

  constructor(docker: Docker, container: string) {
    super({ keepAlive: true, maxSockets: 4 })
    this.#docker = docker
    this.#container = container
  }

  override createConnection(): Duplex {
    const { program, env } = this.#docker
    const args = ['exec', '--interactive', this.#container, 'sh', '-c', RELAY]
    const exec = spawn(program, args, { env, stdio: ['pipe', 'pipe', 'ignore'] })
    // Node documents this pair of streams, but its types allow only web streams.
    const connection = Duplex.from({ readable: exec.stdout, writable: exec.stdin } as never)
    exec.on('error', (error) => connection.destroy(error))
    // The agent calls these methods of a TCP socket on the connections that it keeps.
    const ignore = (): Duplex => connection
    return Object.assign(connection, { setKeepAlive: ignore, setTimeout: ignore, ref: ignore, unref: ignore })
  }
}

function withRelay<T>(agent: Agent, work: (socketPath: string) => Promise<T>): Promise<T> {
  const relay = createServer((incoming, outgoing) => {
    // The Vault client reports the broken connection.
    const hangUp = (): void => void outgoing.destroy()
    const { method, url: path, headers } = incoming
    const forwarded = request({ agent, method, path, headers }, (response) => {
      outgoing.writeHead(response.statusCode ?? 502, response.headers)
      // Read to the end even if the client has left, so that the connection can be used again.
      response
        .on('data', (chunk) => outgoing.write(chunk))
        .on('end', () => outgoing.end())
        .on('error', hangUp)
    })
    incoming.pipe(forwarded.on('error', hangUp))
  })
  const serve = async (folder: string): Promise<T> => {
    const socketPath = join(folder, 'api.sock')
    await once(relay.listen(socketPath), 'listening')
    try {
      return await work(socketPath)
    } finally {
      relay.close()
      agent.destroy()
    }
  }
  // A socket's path is limited to about 100 bytes, which TMPDIR could exceed.
  return inScratchFolder(serve, '/tmp')
}
