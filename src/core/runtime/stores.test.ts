import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { decideStores, endSharing, findStores, ensureStoresFile } from './stores.ts'

let run: string
beforeEach(() => {
  run = mkdtempSync(join(tmpdir(), 'plenum-stores-'))
})
afterEach(() => rmSync(run, { recursive: true, force: true }))

function makeStore(): void {
  mkdirSync(join(run, 'vault'), { recursive: true })
  writeFileSync(join(run, 'vault/store.json'), '{}')
}

describe('an existing store', () => {
  it.each([
    [['dev', 'staging'], 'dev', ['staging']],
    [['staging', 'dev', 'qa'], 'dev', ['staging', 'qa']],
    [['local', 'other'], 'local', ['other']],
    [['local'], 'local', []],
    [[], 'dev', []],
  ])('in a hub with the environments %j belongs to %s, and %j start with a copy', (embedded, first, copies) => {
    expect(decideStores(embedded, true)).toEqual({ first, copies })
    expect(decideStores(embedded, false)).toEqual({ first, copies: [] })
  })

  it('is treated as shared if stores.json is missing', () => {
    expect(findStores(run, ['dev', 'staging'])).toEqual({ first: 'dev', copies: [] })
    makeStore()
    expect(findStores(run, ['dev', 'staging'])).toEqual({ first: 'dev', copies: ['staging'] })
    expect(readdirSync(run)).toEqual(['vault'])
  })

  it('stays with its environment if others are added or the order changes', () => {
    ensureStoresFile(run, findStores(run, ['local']))
    makeStore()
    const kept = { first: 'local', copies: [] }
    for (const embedded of [['dev', 'local'], ['other', 'local'], []]) {
      expect(findStores(run, embedded)).toEqual(kept)
      ensureStoresFile(run, decideStores(embedded, true))
    }
    expect(findStores(run, ['dev', 'local'])).toEqual(kept)
  })

  it('is copied once for each environment', () => {
    makeStore()
    endSharing(run, 'staging')
    expect(existsSync(join(run, 'stores.json'))).toBe(false)
    ensureStoresFile(run, findStores(run, ['dev', 'staging', 'qa']))
    endSharing(run, 'staging')
    endSharing(run, 'dev')
    expect(findStores(run, ['dev', 'staging', 'qa'])).toEqual({ first: 'dev', copies: ['qa'] })
    expect(readFileSync(join(run, 'stores.json'), 'utf8')).toBe(
      '{"format":"plenum-stores","version":1,"first":"dev","copies":["qa"]}\n',
    )
  })

  it.each(['', '{', '[]', 'null', '{"format":"plenum-stores","version":2,"first":"dev","copies":[]}'])(
    'is not assigned to any environment if stores.json contains %j',
    (text) => {
      writeFileSync(join(run, 'stores.json'), text)
      expect(() => findStores(run, ['dev'])).toThrow(expect.objectContaining({ code: 'stores-unreadable' }))
    },
  )
})
