import { describe, expect, it } from 'vitest'
import { vaultError } from './memory-vault.helper.ts'
import { inSync, type Stage } from './stage.helper.ts'
import { restoreDeletedEntry, type DeletedObject, findDeleted, groupByPass, lastBulkDeletion } from './undelete.ts'

const find = ({ vault }: Stage): Promise<readonly DeletedObject[]> =>
  findDeleted([...vault.secrets.keys()], { vault, pathOf: (address) => address, concurrency: 2 })

async function undelete(stage: Stage): Promise<void> {
  const { vault } = stage
  for (const one of await find(stage))
    await restoreDeletedEntry(one, vault, (path, version) => vault.undelete(path, version))
}

describe('an entry that sync deleted', () => {
  it('is found with its deletion time, unlike live entries and those that users deleted in Vault', async () => {
    const stage = await inSync('a', 'b', 'c')
    stage.vault.now = 5000
    stage.rows.delete('a')
    await stage.passes.full()
    await stage.vault.deleteVersion('b', 1)
    stage.rows.delete('b')
    await stage.passes.full()
    expect(await find(stage)).toEqual([{ address: 'a', path: 'a', version: 1, at: 5000, isSettled: true }])
  })

  it('is restored unchanged, and no later pass deletes it again although its row is still missing', async () => {
    const stage = await inSync('a', 'b')
    const before = structuredClone(stage.vault.secrets.get('a')?.versions)
    stage.rows.delete('a')
    await stage.passes.full()
    await undelete(stage)
    expect(stage.vault.secrets.get('a')?.versions).toMatchObject(before ?? [])
    for (const passes of [stage.passes, stage.process({})]) await passes.full()
    expect(stage.vault.value('a')).toBe('a one')
    expect(await find(stage)).toEqual([])
  })

  it('stays restored even if sync was killed before it recorded the deletion', async () => {
    const stage = await inSync('a', 'b')
    stage.rows.delete('a')
    let patches = 0
    stage.vault.fault = (request) => {
      patches += request === 'patch a' ? 1 : 0
      if (patches === 2) throw vaultError('vault-unreachable')
    }
    await expect(stage.passes.full()).rejects.toMatchObject({ code: 'vault-unreachable' })
    stage.vault.fault = () => undefined
    expect(await find(stage)).toMatchObject([{ address: 'a', isSettled: false }])
    await undelete(stage)
    await stage.process({}).full()
    expect(stage.vault.value('a')).toBe('a one')
  })
})

/** Returns `count` deleted entries, all deleted within one second. */
function deletedAt(seconds: number, count = 1): DeletedObject[] {
  return Array.from({ length: count }, (_, index) => {
    const address = `${seconds}:${index}`
    return { address, path: address, version: 1, at: seconds * 1000 + index, isSettled: true }
  })
}

describe('passes', () => {
  it('are distinguished by the time between deletions', () => {
    const deleted = [...deletedAt(0, 3), ...deletedAt(9), ...deletedAt(30), ...deletedAt(3600, 2)]
    expect(groupByPass(deleted).map(({ length }) => length)).toEqual([4, 1, 2])
    expect(groupByPass([])).toEqual([])
  })

  it.each([
    ['the large deletion, despite later manual deletions', [400, 2, 1], 400],
    ['the later of two', [7, 400, 1, 8], 8],
    ['the last deletion of several entries in a small hub', [1, 3, 1], 3],
    ['a single deletion, if there is no larger one', [1, 1], 1],
  ])('the last bulk deletion is %s', (_, sizes, expected) => {
    const passes = groupByPass(sizes.flatMap((size, index) => deletedAt(index * 100, size)))
    const mass = lastBulkDeletion(passes)
    expect(mass?.length).toBe(expected)
    expect(mass).toBe(passes.findLast(({ length }) => length === expected))
  })

  it('include no bulk deletion if nothing was deleted', () => {
    expect(lastBulkDeletion([])).toBeUndefined()
  })
})
