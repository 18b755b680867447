/** Tests initializing a store with the content of another store. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { type EmbeddedServer, startServer } from './index.ts'

interface World {
  readonly server: EmbeddedServer
  readonly key: Buffer
  readonly root: string
}

let worlds: EmbeddedServer[] = []
let old: World

/** Starts a server without listeners. Requests are passed to it in-process. */
async function start(content?: ReturnType<EmbeddedServer['core']['content']>): Promise<World> {
  const server = await startServer({ storage: { kind: 'memory' } })
  worlds.push(server)
  const { keys, rootToken } = await server.core.initialize({ shares: 1, threshold: 1, content })
  const key = keys[0] ?? expect.fail('no key')
  await server.core.unsealWithKey(key)
  return { server, key, root: rootToken }
}

async function ask({ server, root }: World, method: string, path: string, body?: object, token = root) {
  const text = body === undefined ? undefined : JSON.stringify(body)
  const response = await server.answer({ method, path: `/v1/${path}`, headers: { 'x-vault-token': token }, body: text })
  return { status: response.status, json: response.text === '' ? {} : JSON.parse(response.text) }
}

beforeEach(async () => {
  worlds = []
  old = await start()
  await ask(old, 'POST', 'sys/mounts/secret', { type: 'kv', options: { version: '2' } })
  for (const value of ['a', 'b', 'c']) await ask(old, 'POST', 'secret/data/x/y', { data: { value } })
  await ask(old, 'DELETE', 'secret/data/x/y')
  await ask(old, 'POST', 'secret/destroy/x/y', { versions: [1] })
})
afterEach(() => Promise.all(worlds.map((server) => server.close())))

describe('a store initialised with the content of another', () => {
  it('has every version, with its number, timestamps and deletion state', async () => {
    const next = await start(old.server.core.content())
    const metadata = async (world: World) => (await ask(world, 'GET', 'secret/metadata/x/y')).json.data
    expect((await metadata(old)).versions['3'].deletion_time).not.toBe('')
    expect(await metadata(next)).toEqual(await metadata(old))
    expect((await ask(next, 'GET', 'secret/data/x/y?version=2')).json.data.data).toEqual({ value: 'b' })
    expect((await ask(next, 'POST', 'secret/data/x/y', { data: { value: 'd' } })).json.data.version).toBe(4)
    expect((await metadata(old)).current_version).toBe(3)
  })

  it('unseals only with its own key, and accepts no token from the source server', async () => {
    const token = async (type: string): Promise<string> =>
      (await ask(old, 'POST', 'auth/token/create', { type, policies: ['default'], no_parent: true })).json.auth
        .client_token
    const tokens = [old.root, await token('service'), await token('batch')]
    const next = await start(old.server.core.content())
    for (const one of tokens) {
      expect((await ask(old, 'GET', 'auth/token/lookup-self', undefined, one)).status).toBe(200)
      expect((await ask(next, 'GET', 'auth/token/lookup-self', undefined, one)).status).toBe(403)
    }
    expect(next.server.core.storeId).not.toBe(old.server.core.storeId)
    await next.server.core.seal()
    await expect(next.server.core.unsealWithKey(old.key)).rejects.toMatchObject({ code: 'invalid-request' })
  })

  it('stays uninitialised if the content stream fails', async () => {
    const server = await startServer({ storage: { kind: 'memory' } })
    worlds.push(server)
    const { rotation, batches } = old.server.core.content()
    const broken = async function* () {
      yield* batches
      throw new Error('broke off')
    }
    const content = { rotation, batches: broken() }
    await expect(server.core.initialize({ shares: 1, threshold: 1, content })).rejects.toThrow('broke off')
    expect([server.core.initialized, server.core.storeId]).toEqual([false, ''])
  })
})
