import { afterEach, describe, expect, it } from 'vitest'
import { Cluster } from './cluster.ts'
import { type Answer, type Asked, type FakeVault, failure, refused, startFakeVault } from './fake-vault.helper.ts'
import type { VaultClient } from './client.ts'

const running: FakeVault[] = []
afterEach(async () => {
  await Promise.all(running.splice(0).map((node) => node.close()))
})

type Health = 200 | 429 | 472 | 473 | 474 | 501 | 503 | 530

interface Node extends FakeVault {
  /** The status that `sys/health` returns. Tests can change it. */
  health: Health
  /** The node's response to all other requests. */
  answer: Answer
  served(): string[]
}

const SEALED = refused(503, 'Vault is sealed')
const silence: Answer = () => undefined

async function startNode(health: Health): Promise<Node> {
  const respond = ({ url }: Asked): Answer =>
    url.startsWith('/v1/sys/health') ? { status: node.health, json: {} } : node.answer
  const fake = await startFakeVault(respond)
  running.push(fake)
  const served = (): string[] => fake.asked.map(({ url }) => url).filter((url) => !url.startsWith('/v1/sys/health'))
  const node: Node = Object.assign(fake, { health, answer: { status: 200, json: { data: {} } }, served })
  return node
}

async function startNodes(...healths: Health[]): Promise<{ nodes: Node[]; client: VaultClient }> {
  const nodes = await Promise.all(healths.map(startNode))
  return { nodes, client: connectTo(nodes) }
}

function connectTo([first, ...others]: readonly Node[], cluster = new Cluster()): VaultClient {
  if (first === undefined) throw new Error('no node')
  return first.connect({ otherAddresses: others.map(({ address }) => address), cluster })
}

const served = (nodes: readonly Node[]): number[] => nodes.map((node) => node.served().length)

describe('with several addresses', () => {
  it.each<[string, Health[], number]>([
    ['the active node is chosen, wherever it is in the list', [429, 200, 429], 1],
    ['a standby is chosen when no node is active', [503, 429, 429], 1],
    ['a performance standby is chosen when no node is active', [501, 503, 473], 2],
    ['a node that was removed, or cannot reach its peers, is skipped', [530, 474, 429], 2],
    ['a disaster-recovery secondary is skipped', [472, 200], 1],
  ])('%s', async (_, healths, chosen) => {
    const { nodes, client } = await startNodes(...healths)
    await client.request('GET', 'a')
    await client.request('GET', 'a')
    expect(served(nodes)).toEqual(healths.map((__, index) => (index === chosen ? 2 : 0)))
    expect(nodes[chosen]?.asked.find(({ url }) => url.endsWith('health'))?.headers['x-vault-token']).toBeUndefined()
  })

  it('when a node goes down, the next node is used immediately', async () => {
    const { nodes } = await startNodes(200, 429)
    const [active, standby] = nodes
    const client = standby?.connect({ address: active?.address ?? '', otherAddresses: [standby.address] })
    await client?.request('GET', 'a')
    await active?.close()
    await client?.request('GET', 'b')
    expect([active?.served(), standby?.served(), standby?.slept]).toEqual([['/v1/a'], ['/v1/b'], []])
  })

  it('a write whose connection broke is not sent to another node', async () => {
    const { nodes, client } = await startNodes(200, 429)
    const [active, standby] = nodes
    if (active !== undefined) active.answer = (response) => void response.destroy()
    expect(await failure(client.request('POST', 'a', { body: {} }))).toMatchObject({ effect: 'unknown' })
    expect(standby?.served()).toEqual([])
  })

  it('when a node is sealed, another node is used, even for a write', async () => {
    const { nodes, client } = await startNodes(200, 429)
    const [active, standby] = nodes
    await client.request('GET', 'a')
    if (active !== undefined) Object.assign(active, { answer: SEALED, health: 503 })
    await client.request('POST', 'a', { body: {}, retry: false })
    expect(standby?.served()).toEqual(['/v1/a'])
  })

  it('when all nodes are sealed, each is tried and the error reports the seal', async () => {
    const { nodes, client } = await startNodes(503, 503)
    for (const node of nodes) node.answer = SEALED
    expect(await failure(client.request('GET', 'a'))).toMatchObject({ code: 'vault-sealed' })
    expect(Math.min(...served(nodes))).toBeGreaterThan(0)
  })

  it('clients that share a cluster discover its active node only once', async () => {
    const { nodes } = await startNodes(429, 200)
    const cluster = new Cluster()
    const clients = [connectTo(nodes, cluster), connectTo(nodes, cluster)]
    await Promise.all(clients.map((client) => client.request('GET', 'a')))
    expect(nodes.map(({ asked }) => asked.filter(({ url }) => url.endsWith('health')).length)).toEqual([1, 1])
  })

  it('the client does not wait for an unresponsive node', async () => {
    const { nodes } = await startNodes(200, 429)
    const frozen = await startFakeVault(() => silence)
    running.push(frozen)
    const client = frozen.connect({ otherAddresses: nodes.map(({ address }) => address) })
    await client.request('GET', 'a')
    expect(served(nodes)).toEqual([1, 0])
  })
})
