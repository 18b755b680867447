import { describe, expect, it } from 'vitest'
import { make } from './family.helper.ts'
import { TokenRecordError } from './record.ts'
import { createTokenWorld, START, type TokenWorld } from './shelf.helper.ts'
import { WrappingTokens } from './wrapping.ts'

const RESPONSE = {
  status: 200,
  body: '{"data":{"password":"planted"}}\n',
  creationPath: 'secret/data/a',
  creationTtl: 60,
}

async function world(): Promise<TokenWorld & { readonly wrapping: WrappingTokens }> {
  const made = await createTokenWorld()
  const wrapping = new WrappingTokens({ tokens: made.tokens, storage: made.shelf, now: () => made.now })
  return Object.assign(made, { wrapping })
}

describe('a wrapping token', () => {
  it('is a single-use, non-renewable orphan with its own policy', async () => {
    const { wrapping, tokens } = await world()
    const info = await wrapping.wrap(RESPONSE, 'inner')
    expect(info).toMatchObject({
      ttl: 60,
      creationPath: 'secret/data/a',
      creationTime: START,
      wrappedAccessor: 'inner',
    })
    expect(tokens.lookup(info.token)).toMatchObject({
      accessor: info.accessor,
      policies: ['response-wrapping'],
      orphan: true,
      numUses: 1,
      renewable: false,
      creationTtl: 60,
      explicitMaxTtl: 60,
      expireTime: START + 60_000,
      path: 'secret/data/a',
    })
  })

  it('S29: is not used up by a lookup, and looks like an unknown token once expired', async () => {
    const made = await world()
    const { token } = await made.wrapping.wrap(RESPONSE, '')
    for (const _ of [1, 2, 3]) expect(made.wrapping.find(token)).toEqual({ ...RESPONSE, creationTime: START })
    made.now = START + 60_000
    expect(made.wrapping.find(token)).toBeUndefined()
    expect(await made.wrapping.take(token)).toBeUndefined()
    expect(made.wrapping.find('hvs.never')).toBeUndefined()
  })

  it('S28: returns its response once, and leaves nothing in the store', async () => {
    const { wrapping, tokens, shelf } = await world()
    const before = shelf.keys()
    const { token } = await wrapping.wrap(RESPONSE, '')
    expect(shelf.keys().some((key) => key.startsWith('wrapped/'))).toBe(true)
    expect(await wrapping.take(token)).toMatchObject(RESPONSE)
    expect(await wrapping.take(token)).toBeUndefined()
    expect(tokens.lookup(token)).toBeUndefined()
    expect(shelf.keys()).toEqual(before)
  })

  it('S37: returns its response to exactly one of many concurrent callers', async () => {
    const { wrapping } = await world()
    const { token } = await wrapping.wrap(RESPONSE, '')
    const taken = await Promise.all(Array.from({ length: 50 }, () => wrapping.take(token)))
    expect(taken.filter((response) => response !== undefined)).toHaveLength(1)
  })

  it('S28: a token of another kind is neither unwrapped nor used up', async () => {
    const { wrapping, tokens } = await world()
    const { token } = await make(tokens, { numUses: 1 })
    expect(wrapping.find(token)).toBeUndefined()
    expect(await wrapping.take(token)).toBeUndefined()
    expect(tokens.lookup(token)?.numUses).toBe(1)
  })

  it('returns its response only to the caller that used it up', async () => {
    const { wrapping, tokens } = await world()
    const { token } = await wrapping.wrap(RESPONSE, '')
    const entry = tokens.lookup(token)
    if (entry === undefined) throw new Error('the wrapping token is gone')
    expect(wrapping.takeSpent(entry)).toBeUndefined()
    const spent = await tokens.useOnce(entry)
    if (spent === undefined) throw new Error('the use could not be spent')
    expect(wrapping.takeSpent(spent)).toMatchObject(RESPONSE)
    await tokens.revoke(spent)
    expect(wrapping.takeSpent(spent)).toBeUndefined()
  })

  it('leaves nothing behind after expiry, revocation or a power loss partway through', async () => {
    const made = await world()
    const before = made.shelf.keys()
    await made.wrapping.wrap(RESPONSE, '')
    made.now = START + 61_000
    await made.tokens.sweep(made.now)
    expect(made.shelf.keys()).toEqual(before)

    const { token } = await made.wrapping.wrap(RESPONSE, '')
    made.shelf.cutPowerAfter(1)
    await expect(made.wrapping.take(token)).rejects.toThrow('power cut')
    made.shelf.restorePower()
    const again = await made.reopen()
    expect(again.lookup(token)).toBeUndefined()
    expect(made.shelf.keys()).toEqual(before)

    made.shelf.cutPowerAfter(0)
    await expect(made.wrapping.wrap(RESPONSE, '')).rejects.toThrow('power cut')
    made.shelf.restorePower()
    expect(made.shelf.keys()).toEqual(before)
  })

  it('S28: leaves its response with exactly one token if power is lost at any point of a rewrap', async () => {
    for (let commits = 0; ; commits += 1) {
      const made = await world()
      const { token } = await made.wrapping.wrap(RESPONSE, '')
      made.shelf.cutPowerAfter(commits)
      const [rewrapped] = await Promise.allSettled([made.wrapping.rewrap(token, 30)])
      made.shelf.restorePower()
      const wrapping = new WrappingTokens({ tokens: await made.reopen(), storage: made.shelf, now: () => made.now })
      expect(made.shelf.keys().filter((key) => key.startsWith('wrapped/'))).toHaveLength(1)
      if (rewrapped.status === 'rejected') {
        expect(await wrapping.take(token)).toMatchObject(RESPONSE)
        continue
      }
      expect(wrapping.find(token)).toBeUndefined()
      expect(await wrapping.rewrap(token, 0)).toBeUndefined()
      expect(await wrapping.take(rewrapped.value?.token ?? '')).toMatchObject({ ...RESPONSE, creationTtl: 30 })
      expect(commits).toBeGreaterThan(0)
      break
    }
  })

  it('S37: lets exactly one of many concurrent rewraps and unwraps succeed', async () => {
    const { wrapping, shelf } = await world()
    const { token } = await wrapping.wrap(RESPONSE, '')
    const got = await Promise.all(
      Array.from({ length: 40 }, (_, n) => (n % 2 === 0 ? wrapping.rewrap(token, 0) : wrapping.take(token))),
    )
    expect(got.filter((one) => one !== undefined)).toHaveLength(1)
    expect(shelf.keys().filter((key) => key.startsWith('wrapped/'))).toHaveLength(1)
  })

  it('is the same after a restart', async () => {
    const made = await world()
    const { token } = await made.wrapping.wrap(RESPONSE, '')
    const again = new WrappingTokens({ tokens: await made.reopen(), storage: made.shelf, now: () => made.now })
    expect(await again.take(token)).toMatchObject(RESPONSE)
  })

  it('is rejected if it has an unknown format version', async () => {
    const { wrapping, shelf } = await world()
    const { token } = await wrapping.wrap(RESPONSE, '')
    const key = shelf.keys().find((name) => name.startsWith('wrapped/')) ?? ''
    await shelf.commit([{ kind: 'put', key, value: Buffer.from('{"version":2}') }])
    expect(() => wrapping.find(token)).toThrow(TokenRecordError)
  })
})
