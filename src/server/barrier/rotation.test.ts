import { randomBytes } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { createMemoryStorage, type Storage } from '../storage/index.ts'
import { encryptSealed } from './cipher.ts'
import { code, dump, makeBarrier, options, put, rootKey, textAt } from './fixture.helper.ts'
import { createBarrier, MAX_ENCRYPTIONS } from './index.ts'
import { decodeKeyring, encodeKeyring, isNewerKeyring, newKeyring } from './keyring.ts'

const HOUR = 3_600_000

/** Encodes a keyring in format 1, which has no rotation settings, independently of the code under test. */
function formatOne(keys: readonly Buffer[]): Buffer {
  const [nameMacKey, nameKey, ...rest] = keys
  const count = Buffer.alloc(2)
  count.writeUInt16BE(rest.length)
  const terms = rest.map((key, index) => {
    const head = Buffer.alloc(20)
    head.writeUInt32BE(index + 1)
    head.writeBigUInt64BE(BigInt(1_700_000_000_000 + index), 4)
    head.writeBigUInt64BE(BigInt(1000 + index), 12)
    return Buffer.concat([head, key])
  })
  return Buffer.concat([Buffer.from([1]), nameMacKey ?? Buffer.alloc(0), nameKey ?? Buffer.alloc(0), count, ...terms])
}

async function storeAsKeyring(lower: Storage, plain: Buffer): Promise<void> {
  const value = encryptSealed(plain, { term: 0, key: rootKey, nonce: randomBytes(12), context: 'core/keyring' })
  await lower.commit([{ kind: 'put', key: 'core/keyring', value }])
}

describe('the stored keyring', () => {
  const four = Array.from({ length: 4 }, () => randomBytes(32))

  it('is read from format 1 with the default rotation settings', () => {
    expect(decodeKeyring(formatOne(four))).toEqual({
      rotation: { enabled: true, maxOperations: MAX_ENCRYPTIONS, interval: 0 },
      nameMacKey: four[0],
      nameKey: four[1],
      terms: [
        { term: 1, installed: 1_700_000_000_000, reserved: 1000, key: four[2] },
        { term: 2, installed: 1_700_000_000_001, reserved: 1001, key: four[3] },
      ],
    })
  })

  it('round-trips, and is rejected if its length is wrong', () => {
    const keyring = {
      ...newKeyring(randomBytes, 5),
      rotation: { enabled: false, maxOperations: 2_000_000, interval: HOUR },
    }
    const bytes = encodeKeyring(keyring)
    expect(bytes[0]).toBe(2)
    expect(decodeKeyring(bytes)).toEqual(keyring)
    for (const wrong of [bytes.subarray(0, -1), Buffer.concat([bytes, Buffer.alloc(1)]), bytes.subarray(0, 70)])
      expect(decodeKeyring(wrong)).toBeUndefined()
    for (const wrong of [formatOne(four).subarray(0, -1), Buffer.from([1]), Buffer.alloc(0), Buffer.from([0])])
      expect(decodeKeyring(wrong)).toBeUndefined()
    expect([isNewerKeyring(bytes), isNewerKeyring(Buffer.from([3]))]).toEqual([false, true])
  })

  it('unseals from format 1, and is upgraded to format 2 on the next change with all its keys', async () => {
    const lower = createMemoryStorage()
    await storeAsKeyring(lower, formatOne(four))
    const barrier = createBarrier({ lower, ...options })
    barrier.unseal(rootKey)
    await barrier.view('a/').commit([put('x')])
    await barrier.setRotation({ enabled: true, maxOperations: 1_000_000, interval: 0 })
    const fresh = createBarrier({ lower, ...options })
    fresh.unseal(rootKey)
    expect(textAt(fresh.view('a/'), 'x')).toBe('x')
    expect([fresh.activeKey.term, fresh.rotation.maxOperations]).toEqual([2, 1_000_000])
  })

  it('is reported as unsupported, not corrupt, if its format is newer', async () => {
    const lower = createMemoryStorage()
    const later = encodeKeyring(newKeyring(randomBytes, 0))
    later[0] = 3
    await storeAsKeyring(lower, later)
    expect(() => createBarrier({ lower, ...options }).unseal(rootKey)).toThrow(code('barrier-version'))
    later[0] = 0
    await storeAsKeyring(lower, later)
    expect(() => createBarrier({ lower, ...options }).unseal(rootKey)).toThrow(code('barrier-corrupt'))
  })
})

describe('rotation', () => {
  it('counts encryptions, and starts over with a new key', async () => {
    let now = 1000
    const { barrier, lower } = await makeBarrier(createMemoryStorage(), { now: () => now, reserveAtOnce: 100 })
    await barrier.view('a/').commit([put('x'), put('y')])
    expect(barrier.activeKey).toEqual({ term: 1, installed: 1000, encryptions: 2 })
    now = 2000
    await barrier.rotate()
    expect(barrier.activeKey).toEqual({ term: 2, installed: 2000, encryptions: 0 })
    const fresh = createBarrier({ lower, ...options })
    fresh.unseal(rootKey)
    // Reserved encryptions count as used, even if they may not have been.
    expect(fresh.activeKey).toEqual({ term: 2, installed: 2000, encryptions: 100 })
  })

  it('happens automatically after the configured number of encryptions', async () => {
    const { barrier } = await makeBarrier(createMemoryStorage(), { reserveAtOnce: 10 })
    const view = barrier.view('a/')
    await barrier.setRotation({ enabled: true, maxOperations: 40, interval: 0 })
    for (let i = 0; i < 100; i += 1) await view.commit([put(`k${i}`)])
    expect(barrier.activeKey.term).toBe(3)
    await barrier.setRotation({ enabled: false, maxOperations: 40, interval: 0 })
    for (let i = 0; i < 100; i += 1) await view.commit([put(`k${i}`)])
    expect(barrier.activeKey.term).toBe(3)
  })

  it('enforces the nonce limit even if the configured limit is higher or rotation is off', async () => {
    for (const enabled of [true, false]) {
      const { barrier, lower } = await makeBarrier(createMemoryStorage(), { maxEncryptions: 50, reserveAtOnce: 10 })
      await barrier.setRotation({ enabled, maxOperations: 1_000_000, interval: 0 })
      for (let i = 0; i < 120; i += 1) await barrier.view('a/').commit([put(`k${i}`)])
      const uses = new Map<number, number>()
      for (const [, value] of dump(lower, 'entries/'))
        uses.set(value.readUInt32BE(0), (uses.get(value.readUInt32BE(0)) ?? 0) + 1)
      expect(Math.max(...uses.values())).toBeLessThanOrEqual(50)
      expect(uses.size).toBeGreaterThan(2)
    }
  })

  it('happens once the interval has passed, but not earlier or when disabled', async () => {
    let now = 0
    const { barrier } = await makeBarrier(createMemoryStorage(), { now: () => now })
    await barrier.rotateIfDue()
    await barrier.setRotation({ enabled: true, maxOperations: 1_000_000, interval: 24 * HOUR })
    now = 24 * HOUR - 1
    await barrier.rotateIfDue()
    expect(barrier.activeKey.term).toBe(1)
    now += 1
    await barrier.rotateIfDue()
    await barrier.rotateIfDue()
    expect(barrier.activeKey).toMatchObject({ term: 2, installed: 24 * HOUR })
    await barrier.setRotation({ enabled: false, maxOperations: 1_000_000, interval: 24 * HOUR })
    now += 48 * HOUR
    await barrier.rotateIfDue()
    expect(barrier.activeKey.term).toBe(2)
  })

  it('happens when the limit is lowered to the number of encryptions already done', async () => {
    const { barrier } = await makeBarrier()
    for (let i = 0; i < 5; i += 1) await barrier.view('a/').commit([put(`k${i}`)])
    await barrier.setRotation({ enabled: true, maxOperations: 5, interval: 0 })
    await barrier.rotateIfDue()
    expect(barrier.activeKey.term).toBe(2)
  })
})
