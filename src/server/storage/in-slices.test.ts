/** Tests that long lists of keys are read and sorted in slices, so that other requests are answered in between. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { createMemoryStorage } from './memory.ts'
import { compareKeys, sortKeys, type Storage, type Write } from './storage.ts'
import { listInSlices, sortInSlices } from './in-slices.ts'
import { turnsDuring } from '../turns.helper.ts'

const put = (key: string): Write => ({ kind: 'put', key, value: new Uint8Array() })

async function filled(names: readonly string[]): Promise<Storage> {
  const storage = createMemoryStorage()
  await storage.commit(names.map((name) => put(`f/${name}`)))
  return storage
}

describe('a list that is read in slices', () => {
  it('equals the list that is read at once', async () => {
    const name = fc.stringMatching(/^[a-c\-0é\u{10000}\uff00]{1,3}$/u)
    await fc.assert(
      fc.property(
        fc.array(
          fc.oneof(
            name,
            fc.tuple(name, name).map((both) => both.join('/')),
          ),
        ),
        async (names) => {
          const storage = await filled(names)
          expect(await listInSlices(storage, 'f/')).toEqual(storage.list('f/'))
        },
      ),
    )
    expect(await listInSlices(createMemoryStorage(), 'none/')).toEqual([])
  })

  it('yields to the event loop in proportion to its length, and not at all when short', async () => {
    const names = Array.from({ length: 5000 }, (_, n) => `n${n}`)
    const storage = await filled(names)
    expect(await turnsDuring(() => listInSlices(storage, 'f/'))).toBeGreaterThanOrEqual(5000 / 250 - 1)
    const short = await filled(names.slice(0, 20))
    expect(await turnsDuring(() => listInSlices(short, 'f/'))).toBe(0)
  })

  it('contains each name once, even one that is deleted and recreated meanwhile', async () => {
    const storage = await filled(Array.from({ length: 1000 }, (_, n) => `n${n}`))
    const list = listInSlices(storage, 'f/')
    await storage.commit([{ kind: 'delete', key: 'f/n0' }])
    await storage.commit([put('f/n0')])
    const names = await list
    expect(new Set(names).size).toBe(names.length)
    expect(names).toContain('n999')
  })
})

it('keys are sorted in byte order, with or without surrogate pairs', async () => {
  const text = fc.oneof(fc.string(), fc.stringMatching(/^[a\ue000\uffee\u{1f600}]{0,4}$/u))
  await fc.assert(
    fc.property(fc.array(text), (keys) => {
      expect(sortKeys([...keys])).toEqual([...keys].sort(compareKeys))
    }),
  )
})

describe('sorting a long list in slices', () => {
  it('produces the same order as a plain sort for any keys', async () => {
    const text = fc.oneof(fc.string(), fc.stringMatching(/^[a\ue000\uffee\u{1f600}]{0,4}$/u))
    await fc.assert(
      fc.property(fc.array(text, { minLength: 1, maxLength: 50 }), fc.nat(9000), async (few, length) => {
        const keys = Array.from({ length }, (_, n) => `${few[n % few.length] ?? ''}${(n * 7919) % 1000}`)
        expect(await sortInSlices([...keys])).toEqual([...keys].sort(compareKeys))
      }),
      { numRuns: 30 },
    )
  })

  it('yields to the event loop', async () => {
    const keys = Array.from({ length: 20_000 }, (_, n) => `${(n * 7919) % 20_000}`)
    expect(await turnsDuring(() => sortInSlices(keys))).toBeGreaterThanOrEqual(10 + 4 * 10 - 5)
  })
})
