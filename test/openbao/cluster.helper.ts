/**
 * Starts three self-unsealing OpenBao nodes on raft, on loopback, behind a load balancer. The balancer sends each
 * connection to the next node that accepts it, so most clients reach a standby. Everything stops when the parent
 * process exits. Unlike the nodes of `nodes.helper.ts`, these use plain HTTP, so that a balancer can modify their
 * responses.
 */
import { randomBytes } from 'node:crypto'
import { connect, createServer, type Socket } from 'node:net'
import { startNode } from '../../src/features/cluster/node-process.ts'
import { makeServerFolder } from '../support/database-process.helper.ts'
import { freePort } from '../ports.helper.ts'
import { GO_SETTINGS, PROGRAMS } from '../support/real-server.helper.ts'

export interface Cluster {
  /** Address of the balancer. */
  readonly address: string
  /**
   * Address of a second balancer, which makes the nodes respond like OpenBao 2.6: standbys lag behind without
   * indicating it.
   */
  readonly olderAddress: string
  /** Address of each node. */
  readonly nodes: readonly string[]
  /** A token with full permissions. */
  readonly token: string
  /** Kills the active node after clients have sent this many more chunks of data, and then resolves. */
  killLeaderAfter(pieces: number): Promise<void>
  killLeader(): Promise<void>
  /** Restarts the killed nodes, and resolves when the cluster can tolerate the loss of a node again. */
  heal(): Promise<void>
  stop(): Promise<void>
}

interface Node {
  readonly port: number
  readonly folder: string
  /** Stops the node. Undefined while the node is not running. */
  end: (() => Promise<void>) | undefined
}

const NODES = [1, 2, 3]
const PATIENCE_MS = 90_000

export async function startCluster(): Promise<Cluster> {
  const folder = makeServerFolder('openbao-cluster', {})
  const key = folder.write('key', randomBytes(32).toString('hex'))
  const ports = await Promise.all(NODES.flatMap(() => [freePort(), freePort()]))
  const joins = NODES.map((_, index) => `retry_join { leader_api_addr = "http://127.0.0.1:${ports[2 * index]}" }`)
  const nodes = NODES.map((id, index): Node => {
    const [port = 0, clusterPort = 0] = ports.slice(2 * index)
    const config = `
api_addr = "http://127.0.0.1:${port}"
cluster_addr = "https://127.0.0.1:${clusterPort}"
storage "raft" {
  path = "data"
  node_id = "${id}"
  performance_multiplier = 1
  autopilot_reconcile_interval = "500ms"
  autopilot_update_interval = "500ms"
  ${joins.join('\n  ')}
}
listener "tcp" {
  address = "127.0.0.1:${port}"
  cluster_address = "127.0.0.1:${clusterPort}"
  tls_disable = true
}
seal "static" {
  current_key_id = "1"
  current_key = "file://${key}"
}
`
    const home = folder.folder(String(id))
    folder.write(`${id}/server.hcl`, config)
    return { port, folder: home, end: undefined }
  })
  const balancers = await Promise.all(
    [false, true].map((older) =>
      startBalancer(
        nodes.map(({ port }) => port),
        older,
      ),
    ),
  )
  const [balancer, olderBalancer] = balancers
  const stop = async (): Promise<void> => {
    for (const each of balancers) each.close()
    await Promise.all(nodes.map(async ({ end }) => end?.()))
    folder.remove()
  }
  try {
    await Promise.all(nodes.map(run))
    const [first] = nodes
    const made = await ask(first?.port, 'PUT', 'sys/init', { body: { recovery_shares: 0 } })
    const token = String(made['root_token'])
    const settle = { server_stabilization_time: '1s' }
    await until(() => ask(first?.port, 'POST', 'sys/storage/raft/autopilot/configuration', { token, body: settle }))
    await until(() => isWhole(first?.port, token))
    return {
      address: `http://127.0.0.1:${balancer?.port}`,
      olderAddress: `http://127.0.0.1:${olderBalancer?.port}`,
      nodes: nodes.map(({ port }) => `http://127.0.0.1:${port}`),
      token,
      async killLeaderAfter(pieces) {
        await balancer?.pieces(pieces)
        await killLeader(nodes)
      },
      killLeader: () => killLeader(nodes),
      async heal() {
        await Promise.all(nodes.filter(({ end }) => end === undefined).map(run))
        await until(async () => isWhole((await leaderOf(nodes)).port, token))
      },
      stop,
    }
  } catch (error) {
    await stop()
    throw error
  }
}

async function run(node: Node): Promise<void> {
  const started = await startNode({ program: PROGRAMS.openbao, folder: node.folder, env: GO_SETTINGS })
  node.end = () => started.kill()
}

/** Throws unless all nodes are voters and the cluster can tolerate the loss of one. */
async function isWhole(port: number | undefined, token: string): Promise<void> {
  const { data } = await ask(port, 'GET', 'sys/storage/raft/autopilot/state', { token })
  const {
    healthy,
    voters,
    failure_tolerance: mayGo,
  } = data as {
    healthy: boolean
    voters: string[]
    failure_tolerance: number
  }
  if (!healthy || voters.length < NODES.length || mayGo < 1) throw new Error(`not whole: ${JSON.stringify(data)}`)
}

async function killLeader(nodes: readonly Node[]): Promise<void> {
  const leader = await leaderOf(nodes)
  await leader.end?.()
  leader.end = undefined
}

async function leaderOf(nodes: readonly Node[]): Promise<Node> {
  for (const node of nodes.filter(({ end }) => end !== undefined))
    if ((await ask(node.port, 'GET', 'sys/leader'))['is_self'] === true) return node
  throw new Error('no node is active')
}

async function ask(
  port: number | undefined,
  method: string,
  path: string,
  { token, body }: { readonly token?: string; readonly body?: object } = {},
): Promise<Readonly<Record<string, unknown>>> {
  const answer = await fetch(`http://127.0.0.1:${port}/v1/${path}`, {
    method,
    headers: token === undefined ? {} : { 'X-Vault-Token': token },
    signal: AbortSignal.timeout(30_000),
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  })
  const text = await answer.text()
  if (!answer.ok) throw new Error(`${method} ${path}: ${answer.status} ${text}`)
  return text === '' ? {} : (JSON.parse(text) as Record<string, unknown>)
}

async function until(done: () => Promise<unknown>): Promise<void> {
  const giveUpAt = Date.now() + PATIENCE_MS
  for (;;) {
    try {
      await done()
      return
    } catch (error) {
      if (Date.now() > giveUpAt) throw error
      await new Promise((resolve) => setTimeout(resolve, 200))
    }
  }
}

interface Balancer {
  readonly port: number
  /** Resolves when clients have sent this many more chunks of data. With plain HTTP, a chunk is roughly one request. */
  pieces(count: number): Promise<void>
  close(): void
}

/**
 * Rewrites a response chunk to look like it came from OpenBao 2.6, which sends no X-Vault-Index header. The chunk's
 * length is unchanged, so the Content-Length stays correct.
 */
function aged(piece: Buffer): Buffer {
  const text = piece.toString('latin1')
  return Buffer.from(
    text.replace(/X-Vault-Index/gi, 'X-Other-Index').replace(/"version":"2\.7\./g, '"version":"2.6.'),
    'latin1',
  )
}

async function startBalancer(nodes: readonly number[], older: boolean): Promise<Balancer> {
  const sockets = new Set<Socket>()
  let next = 0
  let awaited = { left: 0, resolve: (): void => undefined }
  const onPiece = (): void => {
    awaited.left -= 1
    if (awaited.left === 0) awaited.resolve()
  }
  const handOn = (client: Socket, tries: number): void => {
    next += 1
    const node = connect(nodes[next % nodes.length] ?? 0, '127.0.0.1')
    sockets.add(node)
    let isOpen = false
    node.once('connect', () => {
      isOpen = true
      // Add the listener only now, because it starts the flow of data, and data that arrived before the pipe exists
      // would be lost.
      client.on('data', onPiece)
      client.pipe(node)
      node.on('data', (piece: Buffer) => void client.write(older ? aged(piece) : piece))
    })
    node.on('error', () => (isOpen || tries >= nodes.length ? client.destroy() : handOn(client, tries + 1)))
    node.on('close', () => {
      sockets.delete(node)
      if (isOpen) client.destroy()
    })
    client.on('close', () => node.destroy())
  }
  const server = createServer((client) => {
    sockets.add(client)
    client.on('error', () => client.destroy())
    client.on('close', () => sockets.delete(client))
    handOn(client, 1)
  })
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve)
  })
  const address = server.address()
  return {
    port: address !== null && typeof address === 'object' ? address.port : 0,
    pieces: (count) =>
      new Promise((resolve) => {
        awaited = { left: count, resolve }
      }),
    close() {
      server.close()
      for (const socket of sockets) socket.destroy()
    },
  }
}
