/** Tests that a token's cubbyhole is deleted with the token, however the token is removed. */
import { describe, expect, it } from 'vitest'
import type { TokenEntry } from '../logical/index.ts'
import { commitAsked, family, make } from './family.helper.ts'
import { createTokenWorld, type TokenWorld } from './shelf.helper.ts'
import type { TokenStore } from './token-store.ts'

const PATHS = ['secret/a', 'mark/a', 'secret/b/c', 'mark/b/c']
const keep = (world: TokenWorld, owner: TokenEntry, tokens: TokenStore = world.tokens): Promise<void> =>
  tokens.changeIfActive(owner, () =>
    world.shelf.commit(
      PATHS.map((path) => ({ kind: 'put', key: `cubbyhole/${owner.id}/${path}`, value: Buffer.from('planted') })),
    ),
  )
const kept = (world: TokenWorld): string[] => world.shelf.keys().filter((key) => key.startsWith('cubbyhole/'))

describe('a token’s cubbyhole', () => {
  it('S40: is deleted for a revoked token and its descendants, but not for other tokens', async () => {
    const world = await createTokenWorld()
    const { grandparent, parent, child, orphan } = await family(world.tokens)
    for (const { entry } of [grandparent, parent, child, orphan]) await keep(world, entry)
    await world.tokens.revoke(grandparent.entry)
    expect(kept(world)).toEqual(PATHS.map((path) => `cubbyhole/${orphan.entry.id}/${path}`).sort())
    await world.tokens.revokeOrphan(orphan.entry)
    expect(kept(world)).toEqual([])
  })

  it.each([1, 2, 3])(
    'S40: is deleted after a crash following commit %i of a revocation and a restart',
    async (commits) => {
      const world = await createTokenWorld()
      const { grandparent, parent, child } = await family(world.tokens)
      for (const { entry } of [grandparent, parent, child]) await keep(world, entry)
      world.shelf.cutPowerAfter(commits)
      await Promise.allSettled([world.tokens.revoke(grandparent.entry)])
      world.shelf.restorePower()
      expect(kept(world).filter((key) => key.includes(grandparent.entry.id))).toEqual([])
      await world.reopen()
      expect(kept(world)).toEqual([])
    },
  )

  it('is deleted when the token expires or runs out of uses', async () => {
    const world = await createTokenWorld()
    const short = await make(world.tokens, { ttl: 10 })
    const limited = await make(world.tokens, { numUses: 1 })
    await keep(world, short.entry)
    const last = await world.tokens.useOnce(limited.entry)
    // The request that consumes the last use can still write to the cubbyhole while it runs.
    await keep(world, last ?? limited.entry)
    expect(kept(world)).toHaveLength(2 * PATHS.length)
    await world.tokens.revoke(last ?? limited.entry)
    expect(kept(world)).toHaveLength(PATHS.length)
    world.now += 10_000
    await world.tokens.sweep(world.now)
    expect(kept(world)).toEqual([])
  })

  it('S40: rejects a write if the token is revoked before or during the write', async () => {
    const world = await createTokenWorld()
    const { grandparent, parent, child } = await family(world.tokens)
    const all = [grandparent, parent, child]
    const writes = all.map(({ entry }) => keep(world, entry))
    await commitAsked()
    const [revoked, ...results] = await Promise.allSettled([world.tokens.revoke(grandparent.entry), ...writes])
    expect([revoked.status, ...results.map(({ status }) => status)]).toEqual([
      'fulfilled',
      'rejected',
      'rejected',
      'rejected',
    ])
    for (const { entry } of all) await expect(keep(world, entry)).rejects.toThrow('permission denied')
    expect(kept(world)).toEqual([])
  })

  it('S40: is deleted again if a write completes after the token was revoked with its parent', async () => {
    const world = await createTokenWorld()
    const { parent, child } = await family(world.tokens)
    const late = world.tokens.changeIfActive(child.entry, async () => {
      await world.tokens.revoke(parent.entry)
      await world.shelf.commit([{ kind: 'put', key: `cubbyhole/${child.entry.id}/secret/a`, value: Buffer.from('x') }])
    })
    await expect(late).rejects.toThrow('permission denied')
    expect(kept(world)).toEqual([])
  })

  it('is deleted by tidy if its token record was lost', async () => {
    const world = await createTokenWorld()
    const { entry } = await make(world.tokens)
    const living = await make(world.tokens)
    await keep(world, entry)
    await keep(world, living.entry)
    await world.shelf.commit([{ kind: 'delete', key: `id/${entry.id}` }])
    await (await world.reopen()).tidy()
    expect(kept(world)).toHaveLength(PATHS.length)
    expect(kept(world).every((key) => key.includes(living.entry.id))).toBe(true)
  })
})
