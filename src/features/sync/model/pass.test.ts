import { describe, expect, it } from 'vitest'
import { vaultError } from './memory-vault.helper.ts'
import type { Outcome } from './outcome.ts'
import { inSync, Stage } from './stage.helper.ts'

describe('a full pass', () => {
  it('writes every row to Vault, and only once', async () => {
    const stage = new Stage()
    stage.rows.set('a', '1').set('b', '2').set('unusable', undefined)
    expect(await stage.passes.full()).toEqual({ kind: 'full', looked: 3, findings: [] })
    expect(stage.outcomes()).toEqual({ a: 'created', b: 'created', unusable: 'nothing' })
    expect([stage.vault.value('a'), stage.vault.value('b'), stage.vault.value('unusable')]).toEqual([
      '1',
      '2',
      undefined,
    ])
    stage.since()
    await stage.passes.full()
    expect(stage.since()).toEqual({
      asked: ['list', 'look a', 'look b', 'read content'],
      told: ['a in-step', 'b in-step', 'unusable nothing'],
    })
  })

  it('ignores an entry in Vault that never had a row', async () => {
    const stage = new Stage()
    stage.vault.put('theirs', 'x')
    await stage.passes.full()
    expect(stage.since().asked).toEqual(['list', 'look theirs', 'read content'])
    expect(stage.outcomes()).toEqual({})
  })

  it('finds changes made before the process started, including deleted rows', async () => {
    const stage = await inSync('a', 'b')
    stage.rows.delete('a')
    stage.rows.set('b', 'two')
    stage.passes = stage.process({})
    await stage.passes.full()
    expect(stage.outcomes()).toEqual({ a: 'deleted', b: 'updated' })
    expect([stage.vault.value('a'), stage.vault.value('b')]).toEqual([undefined, 'two'])
  })

  it('forgets an entry that no longer exists in Airflow or Vault', async () => {
    const stage = await inSync('a')
    stage.rows.delete('a')
    stage.vault.secrets.delete('a')
    await stage.passes.full()
    expect(stage.outcomes()).toEqual({})
  })

  it('checks Vault before it reads the rows to write', async () => {
    const stage = await inSync('a')
    stage.rows.set('a', 'two')
    await stage.passes.full()
    const { asked } = stage.since()
    expect(asked.indexOf('look a')).toBeLessThan(asked.indexOf('read content'))
    expect(asked.indexOf('read content')).toBeLessThan(asked.indexOf('write a over 1'))
  })
})

describe('a pass over changes', () => {
  it('sends no requests to Vault while nothing changes', async () => {
    const stage = await inSync('a', 'b')
    stage.rows.set('c', undefined)
    await stage.passes.changes(false)
    stage.since()
    expect(await stage.passes.changes(true)).toEqual({ kind: 'changes', looked: 0, findings: undefined })
    expect(stage.since()).toEqual({ asked: ['read digest', 'read digests'], told: [] })
    // From now on one digest of all rows is enough.
    await stage.passes.changes(true)
    expect(stage.since()).toEqual({ asked: ['read digest'], told: [] })
  })

  it('checks only rows that were changed, added or deleted', async () => {
    const stage = await inSync('same', 'edited', 'gone')
    stage.rows.set('edited', 'two').set('new', 'one').delete('gone')
    expect(await stage.passes.changes(false)).toEqual({ kind: 'changes', looked: 3, findings: [] })
    const { asked, told } = stage.since()
    expect(told.toSorted()).toEqual(['edited updated', 'gone deleted', 'new created'])
    expect(asked.filter((request) => request.includes('same'))).toEqual([])
    // The next pass checks the entry of the deleted row once more. Later passes do not.
    await stage.passes.changes(false)
    stage.since()
    await stage.passes.changes(false)
    expect(stage.since()).toEqual({ asked: ['read digest'], told: [] })
  })

  it('writes no new version for rows that were only re-encrypted', async () => {
    const stage = await inSync('a', 'b')
    stage.key = 'another'
    await stage.passes.changes(false)
    expect(stage.since()).toEqual({
      asked: ['read digest', 'read digests', 'look a', 'look b', 'read content'],
      told: ['a in-step', 'b in-step'],
    })
    await stage.passes.changes(false)
    expect(stage.since().asked).toEqual(['read digest', 'read digests'])
  })

  it('rechecks a conflict on request, and notices that a user resolved it', async () => {
    const stage = await inSync('a', 'b')
    stage.rows.set('a', 'two').set('b', 'b one')
    stage.vault.put('a', 'theirs')
    stage.vault.put('b', 'theirs')
    await stage.passes.full()
    expect(stage.outcomes()).toEqual({ a: 'conflict', b: 'left' })
    stage.since()
    await stage.passes.changes(false)
    expect(stage.since().asked).toEqual(['read digest', 'read digests'])
    await stage.passes.changes(true)
    expect(stage.since().told).toEqual(['a conflict'])
    stage.vault.put('a', 'two')
    stage.vault.put('b', 'b one')
    await stage.passes.changes(true)
    // Skipped entries are rechecked only in a full pass, because there may be thousands of them.
    expect(stage.outcomes()).toEqual({ a: 'recorded', b: 'left' })
    await stage.passes.full()
    expect(stage.outcomes()).toEqual({ a: 'in-step', b: 'recorded' })
  })

  it('rechecks an entry in the next pass if another client wrote it first', async () => {
    const stage = await inSync('a')
    stage.rows.set('a', 'two')
    stage.vault.fault = (request) => {
      if (request.startsWith('write')) stage.vault.put('a', 'two')
    }
    await stage.passes.changes(false)
    expect(stage.since().told).toEqual(['a raced'])
    stage.vault.fault = () => undefined
    await stage.passes.changes(false)
    expect(stage.since().told).toEqual(['a recorded'])
  })

  it('also rechecks an entry after a race in a full pass, although no row has changed', async () => {
    const stage = await inSync('a')
    stage.vault.put('a', 'a one')
    stage.vault.fault = (request) => {
      if (request.startsWith('patch')) stage.vault.secrets.delete('a')
    }
    await stage.passes.full()
    expect(stage.since().told).toEqual(['a raced'])
    stage.vault.fault = () => undefined
    await stage.passes.changes(false)
    expect(stage.since().told).toEqual(['a created'])
  })

  it('skips entries that plenum.yaml declares', async () => {
    const stage = new Stage()
    stage.declared.add('a')
    stage.rows.set('a', '1')
    await stage.passes.full()
    expect(stage.outcomes()).toEqual({ a: 'left' })
    expect(stage.vault.secrets.size).toBe(0)
  })

  it('sends no request to Vault for an id that is not a valid path', async () => {
    const stage = await inSync('a')
    stage.rows.set('no path', '1')
    await stage.passes.changes(false)
    expect(stage.since().asked).toEqual(['read digest', 'read digests', 'read content'])
    await stage.passes.changes(false)
    expect(stage.since().asked).toEqual(['read digest', 'read digests'])
  })
})

describe('an error from Vault', () => {
  it.each([
    ['look', 'vault-denied'],
    ['write', 'vault-too-large'],
    ['patch', 'vault-bad-request'],
  ] as const)('for one entry during a %s fails only that entry, which is retried', async (at, code) => {
    const stage = await inSync('a', 'b', 'c')
    for (const id of ['a', 'b', 'c']) stage.rows.set(id, 'two')
    stage.vault.fault = (request) => {
      if (request.startsWith(`${at} b`)) throw vaultError(code)
    }
    await stage.passes.changes(false)
    expect(stage.outcomes()).toEqual({ a: 'updated', b: 'failed', c: 'updated' })
    expect([...stage.passes.outcomes()]).toContainEqual(['b', { kind: 'failed', code, text: `${code}: told` }])
    expect(stage.since().told.toSorted()).toEqual(['a updated', 'b failed', 'c updated'])
    await stage.passes.changes(false)
    expect(stage.since().told).toEqual(['b failed'])
    stage.vault.fault = () => undefined
    await stage.passes.changes(false)
    expect(stage.since().told).toEqual(['b updated'])
    expect(stage.vault.value('b')).toBe('two')
  })

  it('for all requests stops the pass, keeps completed writes, and leaves the rest to the next pass', async () => {
    const stage = new Stage()
    for (const id of ['a', 'b', 'c', 'd', 'e', 'f']) stage.rows.set(id, '1')
    stage.vault.fault = (request) => {
      if (request.startsWith('write c')) throw vaultError('vault-sealed')
    }
    await expect(stage.passes.full()).rejects.toMatchObject({ code: 'vault-sealed' })
    expect(stage.vault.value('a')).toBe('1')
    expect(stage.vault.value('f')).toBeUndefined()
    stage.vault.fault = () => undefined
    await stage.passes.full()
    expect(['a', 'b', 'c', 'd', 'e', 'f'].map((id) => stage.vault.value(id))).toEqual(Array(6).fill('1'))
    expect([...stage.vault.secrets.values()].map(({ versions }) => versions.length)).toEqual(Array(6).fill(1))
  })

  it('on the first request stops the pass before any row is read or written', async () => {
    const stage = await inSync('a', 'b')
    stage.rows.set('a', 'two').set('b', 'two')
    stage.vault.fault = () => {
      throw vaultError('vault-unreachable')
    }
    await expect(stage.passes.changes(false)).rejects.toMatchObject({ code: 'vault-unreachable' })
    expect(stage.since().asked).toEqual(['read digest', 'read digests', 'look a', 'look b'])
  })
})

describe('a pass', () => {
  it('does not hide a bug', async () => {
    const stage = await inSync('a')
    stage.rows.set('a', 'two')
    const bug = new TypeError('a bug')
    stage.vault.fault = () => {
      throw bug
    }
    await expect(stage.passes.changes(false)).rejects.toBe(bug)
  })

  it('starts no more entries once it is interrupted', async () => {
    const stage = new Stage()
    for (const id of ['a', 'b', 'c', 'd', 'e', 'f']) stage.rows.set(id, '1')
    stage.vault.fault = (request) => {
      if (request.startsWith('write')) stage.stop.abort(new Error('interrupted'))
    }
    await expect(stage.passes.full()).rejects.toThrow('interrupted')
    expect(stage.since().asked.filter((request) => /^create [c-f]/.test(request))).toEqual([])
  })

  it.each<[Outcome, (stage: Stage) => void]>([
    [{ kind: 'created', version: 1, project: 'trading' }, ({ rows }) => rows.set('b', '1')],
    [{ kind: 'updated', version: 2, conflict: undefined }, ({ rows }) => rows.set('a', 'two')],
    [{ kind: 'deleted', version: 1, conflict: undefined }, ({ rows }) => rows.delete('a')],
    [{ kind: 'in-step' }, () => undefined],
    [{ kind: 'recorded', conflict: undefined }, ({ vault }) => vault.put('a', 'a one')],
    [{ kind: 'left', why: 'vault-ahead' }, ({ vault }) => vault.put('a', 'theirs')],
    [
      { kind: 'conflict', what: 'both-changed' },
      ({ rows, vault }) => {
        rows.set('a', 'two')
        vault.put('a', 'theirs')
      },
    ],
    [
      { kind: 'described' },
      ({ vault }) => {
        const secret = vault.secrets.get('a')
        if (secret !== undefined) secret.custom['description'] = 'of a row that has none'
      },
    ],
  ])('in a dry run predicts %o and writes nothing', async (outcome, change) => {
    const stage = await inSync('a')
    change(stage)
    const before = JSON.stringify([...stage.vault.secrets])
    stage.passes = stage.process({ isDryRun: true })
    await stage.passes.full()
    expect([...stage.passes.outcomes()].map(([, one]) => one)).toContainEqual(outcome)
    expect(JSON.stringify([...stage.vault.secrets])).toBe(before)
    expect(stage.since().asked.filter((request) => /^(?:create|patch|write|delete)/.test(request))).toEqual([])
    // A real pass then has the same outcome.
    stage.passes = stage.process({})
    await stage.passes.full()
    expect([...stage.passes.outcomes()].map(([, one]) => one)).toContainEqual(outcome)
  })
})
