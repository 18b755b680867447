import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { createMemoryStorage, openLmdbStorage } from '../storage/index.ts'
import { createCore } from './core.ts'
import type { ServerEvent } from './events.ts'
import type { CoreReply } from './request.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-sealing-'))
afterAll(() => rmSync(work, { recursive: true, force: true }))

/** Creates a core with an audit device whose writes can be paused. */
async function createWorld(storage = createMemoryStorage()) {
  const events: ServerEvent[] = []
  let waiting: (() => void)[] = []
  let isHeld = false
  let sessions = 0
  let onArrival = (): void => undefined
  const core = createCore({
    storage,
    storageType: 'inmem',
    report: (event) => events.push(event),
    auditPlace: {
      // Each session reads this once.
      get keepOut() {
        sessions += 1
        return []
      },
      stdout: () =>
        isHeld
          ? new Promise((resolve) => {
              waiting.push(resolve)
              onArrival()
            })
          : Promise.resolve(),
    },
  })
  const { keys, rootToken } = await core.initialize({ shares: 1, threshold: 1 })
  const key = keys[0] ?? expect.fail('no key')
  const send = async (method: 'GET' | 'POST', path: string, body?: object, upload?: Buffer[]): Promise<CoreReply> =>
    core.handle({
      ...(upload === undefined ? {} : { upload: pieces(upload) }),
      method,
      path,
      query: undefined,
      body: body === undefined ? undefined : { ...body },
      contentType: 'application/json',
      token: rootToken,
      namespace: '',
      wrapTtl: '',
      remoteAddress: '127.0.0.1',
      remotePort: 1,
    })
  return {
    core,
    sessions: () => sessions,
    send,
    unseal: () => core.unsealWithKey(Buffer.from(key)),
    kinds: () => events.map(({ kind }) => kind),
    /** Pauses audit writes, and resolves once an entry is waiting. */
    holdEntries() {
      isHeld = true
      return new Promise<void>((resolve) => {
        onArrival = resolve
      })
    },
    letThrough() {
      isHeld = false
      for (const go of waiting) go()
      waiting = []
    },
  }
}

async function* pieces(chunks: readonly Buffer[]): AsyncGenerator<Buffer> {
  yield* chunks
}

describe('sealing and unsealing during other requests', () => {
  it('concurrent unseal requests open only one session', async () => {
    const { core, unseal, sessions } = await createWorld()
    await Promise.all([unseal(), unseal(), unseal()])
    expect([sessions(), core.sealed]).toEqual([1, false])
  })

  it.each([
    ['sys/mounts/late', { type: 'kv' }],
    ['auth/token/create', {}],
  ])('an in-flight write to %s fails as sealed, not as an internal error', async (path, body) => {
    const { core, send, unseal, kinds, holdEntries, letThrough } = await createWorld()
    await unseal()
    const device = { type: 'file', options: { file_path: 'stdout' } }
    expect((await send('POST', 'sys/audit/out', device)).status).toBe(204)
    const arrived = holdEntries()
    const response = send('POST', path, body)
    await arrived
    await core.seal()
    letThrough()
    expect(await response).toEqual({ status: 503, body: '{"errors":["Vault is sealed"]}\n' })
    expect(kinds()).not.toContain('internal-error')
    await unseal()
    expect((await send('GET', 'sys/internal/ui/mounts/late')).status).toBe(403)
  })

  it.each([
    ['memory', () => createMemoryStorage()],
    ['disk', () => openLmdbStorage({ folder: join(work, 'store') })],
  ])('requests in flight during a restore (%s) either finish first or fail as sealed', async (_, open) => {
    const { core, send, unseal, kinds } = await createWorld(open())
    await unseal()
    await send('POST', 'sys/mounts/kv', { type: 'kv', options: { version: '2' } })
    const snapshot: Buffer[] = []
    const { stream } = await send('GET', 'sys/storage/raft/snapshot')
    for await (const chunk of stream?.chunks ?? []) snapshot.push(Buffer.from(chunk))
    const progress = { restored: false }
    const requests: Promise<CoreReply>[] = []
    const restoring = send('POST', 'sys/storage/raft/snapshot', undefined, snapshot).finally(() => {
      progress.restored = true
    })
    const another = send('POST', 'sys/storage/raft/snapshot-force', undefined, snapshot)
    for (let n = 0; !progress.restored; n += 1) {
      requests.push(
        send('POST', `kv/data/${n}`, { data: { n: String(n) } }),
        send('GET', `kv/data/${n}`),
        send('GET', 'sys/mounts'),
        send('GET', 'sys/seal-status'),
      )
      await new Promise((resolve) => setImmediate(resolve))
    }
    expect([(await restoring).status, (await another).status]).toEqual([204, 400])
    const statuses = new Set((await Promise.all(requests)).map(({ status }) => status))
    expect([...statuses].filter((status) => ![200, 404, 503].includes(status))).toEqual([])
    expect(statuses).toContain(200)
    expect(kinds()).not.toContain('internal-error')
    await unseal()
    expect((await send('GET', 'kv/metadata/', undefined)).status).toBe(404)
    await core.close()
  })
})
