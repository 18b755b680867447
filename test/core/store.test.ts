/**
 * Contract tests for core/store, with the built-in policies for an operator and for a user. They run against the
 * embedded server, or any Vault or OpenBao, behind a proxy that can drop responses.
 */
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { parseExactJson, sensitive } from '../../src/base/sensitive/index.ts'
import * as store from '../../src/core/store/index.ts'
import { readChangeRecord, withoutRecords } from '../../src/hub/formats/change-records.ts'
import { accessOf, copyMarks, isCopy, grantPolicies } from '../../src/hub/index.ts'
import { loaded } from '../../src/hub/hub-text.helper.ts'
import { staticToken, VaultClient, writePolicy } from '../../src/vault/index.ts'
import { kvMount } from '../../src/vault/kv2-mount.ts'
import { startBetween } from '../support/between.helper.ts'
import { field, openTarget } from '../support/target.helper.ts'

const target = await openTarget()
const HUB = target.unique('store')
const root = kvMount(target.client, HUB)
/** Called after Vault executes a request. If it throws, the proxy drops the response. */
let onDone
const proxy = await startBetween(target.address, (request) => onDone?.(request))
const mounts = {}
const clients = []

beforeAll(async () => {
  const hub = loaded(`version: 1
hub: ${HUB}
airflow: { version: "3.3", provider: "4.8" }
vault: { mount: ${HUB} }
environments: { dev: { vault: embedded } }
projects: { shop: {} }`)
  const policies = new Map([...accessOf(hub, hub.environments.get('dev')).policies, ...grantPolicies(hub)])
  await target.client.request('POST', `sys/mounts/${HUB}`, { body: { type: 'kv', options: { version: '2' } } })
  await target.client.request('POST', `${HUB}/config`, { body: { cas_required: true } })

  for (const role of ['operator', 'edit', 'replace']) {
    const name = `plenum-${HUB}-${role}`
    await writePolicy(target.client, name, policies.get(name))
    const created = await target.request('POST', 'auth/token/create', { body: { policies: [name] } })
    const token = field(created, 'auth', 'client_token')
    const client = new VaultClient({ address: proxy.address, tokens: staticToken(sensitive(token)), maxRetries: 0 })
    clients.push(client)
    mounts[role] = kvMount(client, HUB, {
      patchesMarks: role !== 'operator',
      author: async () => ({ via: 'set' }),
    })
  }
})
beforeEach(() => {
  onDone = undefined
})
afterAll(async () => {
  await Promise.all(clients.map((client) => client.close()))
  await proxy.close()
  await target.close()
})

let paths = 0
const newPath = () => `airflow/variables/v${(paths += 1)}`
const data = (value) => sensitive({ value })
const put = (value) => ({ kind: 'put', data: data(value) })
const SETTINGS = { maxVersions: 20, casRequired: true, deleteVersionAfter: '720h0m0s' }

/** Writes one version per letter as the administrator, and returns the secret's state. */
async function seed(letters, { path = newPath(), marks, settings } = {}) {
  if (settings) await root.putSettings(path, settings)
  let { version } = await root.readState(path)
  for (const letter of letters) ({ version } = await root.putData(path, data(letter), version))
  if (marks) await root.putMarks(path, marks)
  return root.readState(path)
}

/** Returns the letters stored in the readable versions, as one string. */
async function lettersAt(path) {
  const { liveVersions } = await root.readState(path)
  const values = await Promise.all(liveVersions.map((version) => root.readValue(path, version)))
  return values.map((one) => one.data.reveal().value).join('')
}

const marksAt = async (path) => withoutRecords((await root.readState(path)).marks)
const copyOf = ({ path }, letters, version = letters.length) => seed(letters, { marks: copyMarks(HUB, path, version) })
const failureOf = (kv, work) =>
  work.then(
    () => 'none',
    (error) => kv.failureOf(error) ?? error,
  )

/**
 * Runs a scenario once per request that it makes. In each run, Vault executes that request but the response is dropped.
 * In an `outage`, all later responses are dropped too. Returns the number of interrupted runs.
 */
async function interruptEach(kv, kind, scenario) {
  for (let at = 1; ; at += 1) {
    const { run, check } = await scenario()
    let count = 0
    onDone = () => {
      count += 1
      if (kind === 'outage' ? count >= at : count === at) throw new Error('lost')
    }
    const failure = await failureOf(kv, run())
    onDone = undefined
    expect(failure).toBeOneOf(['none', 'lost', 'other'])
    await check(failure === 'none')
    if (count < at) return at - 1
  }
}

describe.each(['operator', 'edit'])('%s', (who) => {
  let kv
  beforeAll(() => {
    kv = mounts[who]
  })

  it("writes, patches and marks versions, and preserves numbers and other tools' metadata", async () => {
    const exact = '{"rate":1.0,"value":"a"}'
    const path = newPath()
    const change = { kind: 'put', data: sensitive(parseExactJson(exact)) }
    await store.writeMarks(kv, await store.writeVersion(kv, await kv.readState(path), change), () => ({
      a: '1',
      b: '1',
    }))
    // OpenBao itself turns 1.0 into 1, so compare with the result of sending the same JSON in a direct request.
    const plain = `${HUB}/data/${newPath()}`
    await target.request('POST', plain, { body: `{"data":${exact},"options":{"cas":0}}` })
    const [, stored] = /"data":(\{"rate".*?\})/.exec((await target.request('GET', plain)).text)
    expect(JSON.stringify((await kv.readValue(path)).data.reveal())).toBe(stored)
    const patched = await store.writeVersion(kv, await kv.readState(path), { kind: 'patch', data: data('b') })
    await store.writeMarks(kv, patched, ({ a }) => ({ a, c: '2' }))
    expect(await kv.readState(path)).toEqual(await root.readState(path))
    expect(await marksAt(path)).toEqual({ a: '1', c: '2' })
    expect(await lettersAt(path)).toBe('ab')
  })

  it('changes nothing that another user has written or deleted in the meantime', async () => {
    const [written, deleted] = [await seed('a'), await seed('a')]
    await seed('b', written)
    await root.deleteVersions(deleted.path, [1])
    const patch = { kind: 'patch', data: data('x') }
    const failures = []
    for (const seen of [written, deleted])
      failures.push(
        await failureOf(kv, store.writeVersion(kv, seen, patch)),
        await failureOf(kv, store.writeHistory(kv, seen, { versions: [data('x')] })),
        await failureOf(kv, store.remove(kv, seen)),
        await failureOf(kv, store.undelete(kv, seen)),
      )
    failures.push(await failureOf(kv, store.writeVersion(kv, written, put('x'))))
    expect(failures).toEqual(Array(9).fill('conflict'))
    expect([await lettersAt(written.path), await lettersAt(deleted.path)]).toEqual(['ab', ''])
  })

  it('deletes the newest version or all, and undeletes', async () => {
    const { path } = await seed('abc')
    await store.remove(kv, await kv.readState(path))
    expect(await lettersAt(path)).toBe('ab')
    await store.remove(kv, await kv.readState(path), 'all')
    expect(await lettersAt(path)).toBe('')
    await store.undelete(kv, await kv.readState(path))
    expect(await lettersAt(path)).toBe('c')
  })

  it('copies the readable versions and the settings, or reports what is lost', async () => {
    const source = await seed('abcdefghijklmno', { settings: SETTINGS })
    await root.deleteVersions(source.path, [2])
    await target.client.request('POST', `${HUB}/destroy/${source.path}`, { body: { versions: [3] } })
    const history = await store.readHistory(kv, await kv.readValue(source.path))
    const path = newPath()
    const { loss } = await store.writeHistory(kv, await kv.readState(path), history)
    const lost = `not copied to ${path}: 3 older versions, max_versions, cas_required, delete_version_after`
    expect([await lettersAt(path), (await root.readState(path)).settings, loss]).toEqual(
      who === 'operator' ? ['adefghijklmno', SETTINGS, undefined] : ['fghijklmno', {}, lost],
    )
  })

  it('writes only the newest value to copies, and keeps what other users have written', async () => {
    const original = await seed('ab', { settings: SETTINGS })
    const [stale, equal, changed] = [
      await copyOf(original, 'a'),
      await copyOf(original, 'ab', 1),
      await copyOf(original, 'ax', 1),
    ]
    const foreign = await seed('x', { marks: copyMarks('other-hub', original.path, 1) })
    const copies = [newPath(), stale.path, equal.path, changed.path, foreign.path]
    const sync = () => store.syncCopies(kv, HUB, { path: original.path, copies })
    expect(await sync()).toEqual([changed.path, foreign.path])
    expect(await Promise.all(copies.map(lettersAt))).toEqual(['b', 'ab', 'ab', 'ax', 'x'])
    expect(await Promise.all(copies.slice(0, 3).map(marksAt))).toEqual(
      [1, 2, 2].map((version) => copyMarks(HUB, original.path, version)),
    )
    expect((await root.readState(copies[0])).settings).toEqual({})
    await root.deleteVersions(original.path, [2])
    expect(await sync()).toEqual([changed.path, foreign.path])
    expect(await Promise.all(copies.map(lettersAt))).toEqual(['', '', '', 'ax', 'x'])
  })

  it("leaves another team's original alone, and still writes the other copies", async () => {
    const original = await seed('a')
    const copies = [newPath(), (await seed('x')).path]
    expect(await store.syncCopies(kv, HUB, { path: original.path, copies })).toEqual([copies[1]])
    expect(await Promise.all(copies.map(lettersAt))).toEqual(['a', 'x'])
  })

  it('deletes no copy when the original has moved to the path of another', async () => {
    const [original, copy, moved] = [await seed('a'), newPath(), (await seed('x')).path]
    await store.syncCopies(kv, HUB, { path: original.path, copies: [copy] })
    await store.remove(kv, original)
    expect(await store.syncCopies(kv, HUB, { path: original.path, copies: [copy, moved] })).toEqual([moved])
    expect(await lettersAt(copy)).toBe('a')
  })

  it("recognises its own write after a lost response, but not another user's", async () => {
    const [own, raced] = [await seed('a'), await seed('a')]
    await seed('x', raced)
    onDone = ({ method }) => {
      if (method === 'POST') throw new Error('lost')
    }
    expect(await store.writeVersion(kv, own, put('b'))).toMatchObject({ version: 2 })
    expect(await failureOf(kv, store.writeVersion(kv, raced, put('b')))).toBe('conflict')
    expect([await lettersAt(own.path), await lettersAt(raced.path)]).toEqual(['ab', 'ax'])
  })

  it('records its own version after a lost response, and never the one that follows', async () => {
    const recorded = async (path) => {
      const { marks, versions } = await root.readState(path)
      const values = await Promise.all(versions.map((version) => root.readValue(path, version)))
      return values.map(
        ({ version, createdAt: at }) => readChangeRecord(marks, { action: 'write', version, at })?.fields,
      )
    }
    const [lost, raced] = [await seed('a'), await seed('a')]
    const change = { ...put('b'), fields: ['value'] }
    const overtaken = await store.writeVersion(kv, raced, change)
    await seed('x', raced)
    await store.writeMarks(kv, overtaken, () => ({ at: '2' }))
    expect(await recorded(raced.path)).toEqual([undefined, ['value'], undefined])

    onDone = ({ method }) => {
      if (method === 'POST') throw new Error('lost')
    }
    const written = await store.writeVersion(kv, lost, change)
    onDone = undefined
    await root.putMarks(lost.path, { meanwhile: 'added' })
    await store.saveRecords(kv, written)
    expect([await recorded(lost.path), await marksAt(lost.path)]).toEqual([
      [undefined, ['value']],
      { meanwhile: 'added' },
    ])
  })

  describe.each(['response', 'outage'])('interrupted after each request by a lost %s', (kind) => {
    it('never marks a version that does not exist, and reports success only for a complete write', async () => {
      const runs = await interruptEach(kv, kind, async () => {
        const seen = await seed('a', { marks: { at: '1' } })
        return {
          run: async () => store.writeMarks(kv, await store.writeVersion(kv, seen, put('b')), () => ({ at: '2' })),
          async check(isDone) {
            const state = `${await lettersAt(seen.path)} ${(await marksAt(seen.path)).at}`
            expect(state).toBeOneOf(isDone ? ['ab 2'] : ['ab 1', 'ab 2'])
          },
        }
      })
      expect(runs).toBe(2)
    })

    it('deletes only the version that it read', async () => {
      const runs = await interruptEach(kv, kind, async () => {
        const seen = await seed('ab')
        return {
          run: () => store.remove(kv, seen),
          check: async (isDone) => expect(await lettersAt(seen.path)).toBeOneOf(isDone ? ['a'] : ['a', 'ab']),
        }
      })
      // Three of the requests store the change record.
      expect(runs).toBe(5)
    })

    it('finishes a copy in the next run, and writes its value once', async () => {
      const original = await seed('ab')
      const runs = await interruptEach(kv, kind, async () => {
        const { path } = await copyOf(original, 'a')
        const run = () => store.syncCopies(kv, HUB, { path: original.path, copies: [path] })
        return {
          run,
          async check(isDone) {
            expect(isDone ? [] : await run()).toEqual([])
            expect([await lettersAt(path), await marksAt(path)]).toEqual(['ab', copyMarks(HUB, original.path, 2)])
          },
        }
      })
      expect(runs).toBeGreaterThanOrEqual(4)
    })
  })
})

describe('replace, who may not read values,', () => {
  const update = (original, path, change) =>
    store.copyUpdate(mounts.replace, { hub: HUB, path: original.path }, path, change)
  const patch = { kind: 'patch', data: data('b') }

  it('repeats each change on a copy', async () => {
    const [original, path] = [await seed('a'), newPath()]
    const states = []
    for (const change of [put('a'), patch, { kind: 'delete' }, { kind: 'undelete' }])
      states.push([await update(original, path, change)(), await lettersAt(path)])
    expect(states).toEqual(['a', 'ab', '', 'b'].map((letters) => [true, letters]))
    expect(await marksAt(path)).toEqual(copyMarks(HUB, original.path, 2))
  })

  it('skips secrets that are not its copies, and does not patch a missing or unfinished copy', async () => {
    const original = await seed('a')
    const foreign = [
      await seed('x'),
      await copyOf(original, 'ax', 1),
      await seed('x', { marks: copyMarks('other-hub', original.path, 1) }),
    ]
    const unfinished = await seed('x', { marks: copyMarks(HUB, original.path) })
    const results = [await update(original, newPath(), patch)(), await update(original, unfinished.path, patch)()]
    for (const { path } of foreign)
      for (const change of [put('b'), patch, { kind: 'delete' }, { kind: 'undelete' }])
        results.push(await update(original, path, change)())
    expect(results).toEqual(Array(14).fill(false))
    expect(await Promise.all([...foreign, unfinished].map(({ path }) => lettersAt(path)))).toEqual([
      'x',
      'ax',
      'x',
      'x',
    ])
  })

  it('retries only the metadata write after that write fails', async () => {
    const original = await seed('a')
    const { path } = await copyOf(original, 'a')
    const kv = mounts.replace
    const patchMarks = vi.fn(kv.patchMarks).mockRejectedValueOnce(new Error('cut off'))
    const step = store.copyUpdate({ ...kv, patchMarks }, { hub: HUB, path: original.path }, path, patch)
    await expect(step()).rejects.toThrow('cut off')
    expect([await step(), await lettersAt(path), await marksAt(path)]).toEqual([
      true,
      'ab',
      copyMarks(HUB, original.path, 2),
    ])
  })

  it('reports that it cannot confirm a write whose response was lost', async () => {
    const seen = await seed('a')
    onDone = ({ method }) => {
      if (method === 'POST') throw new Error('lost')
    }
    expect(await failureOf(mounts.replace, store.writeVersion(mounts.replace, seen, put('b')))).toBe('lost')
    expect(await lettersAt(seen.path)).toBe('ab')
  })
})

it.each(['response', 'outage'])(
  'a move interrupted by a lost %s always leaves an original, and can be resumed',
  async (kind) => {
    const kv = mounts.operator
    const runs = await interruptEach(kv, kind, async () => {
      // The first and last values are equal, so a partly copied history looks complete.
      const source = await seed('aba', { marks: { 'plenum-version': '3' }, settings: SETTINGS })
      const path = newPath()
      const how = { kind: 'move', hub: HUB, from: source.path, version: 3, path, withHistory: true }
      const run = async () => store.relocate(kv, { ...how, cas: (await root.readState(path)).version })
      return {
        run,
        async check() {
          const [old, now] = [await root.readState(source.path), await root.readState(path)]
          const isMoved = now.isLive && !isCopy(now.marks)
          expect(isMoved ? await lettersAt(path) : !isCopy(old.marks)).toBeOneOf(['aba', true])
          if (!isCopy(old.marks)) await run()
          expect(await lettersAt(path)).toBe('aba')
          expect(await root.readState(path)).toMatchObject({ marks: source.marks, settings: SETTINGS })
          expect(await marksAt(source.path)).toEqual({ ...copyMarks(HUB, path, 3), 'plenum-moved': '1' })
        },
      }
    })
    expect(runs).toBeGreaterThan(12)
  },
)
