/** Tests that sync stops when the database was reset, restored or replaced by a different one. */
import { describe, expect, it } from 'vitest'
import { RowsGoneError } from './bulk-deletion.ts'
import { vaultError } from './memory-vault.helper.ts'
import type { Passes } from './pass.ts'
import { inSync, type Stage } from './stage.helper.ts'

const IDS = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']

async function stopOf(pass: Promise<unknown>): Promise<RowsGoneError> {
  const error = await pass.then(
    () => undefined,
    (reason: unknown) => reason,
  )
  if (error instanceof RowsGoneError) return error
  throw new Error('it did not stop', { cause: error })
}

const values = ({ vault }: Stage, ids: readonly string[] = IDS): unknown[] => ids.map((id) => vault.value(id))
const asBefore = (ids: readonly string[] = IDS): string[] => ids.map((id) => `${id} one`)
const writes = (asked: readonly string[]): string[] => asked.filter((one) => /^(?:create|write|delete) /.test(one))

/** Each test runs twice: with a pass of the running process, and with a pass of a new process. */
const PROCESSES: readonly [string, (stage: Stage) => Promise<unknown>][] = [
  ['the running process', ({ passes }) => passes.changes(false)],
  ['a new process', (stage) => stage.process({}).full()],
]

describe.each(PROCESSES)('in %s', (_, pass) => {
  it('a database reset causes nothing to be deleted, written or created', async () => {
    const stage = await inSync(...IDS)
    stage.rows.clear()
    // The new database has a default entry of its own, and one existing id with a different value.
    stage.rows.set('airflow_db', 'default').set('a', 'other')
    const stop = await stopOf(pass(stage))
    expect(stop.message).toContain('a database: 7 of 8 synced entries have disappeared')
    expect(values(stage)).toEqual(asBefore())
    expect(writes(stage.since().asked)).toEqual([])
    expect(stage.vault.secrets.has('airflow_db')).toBe(false)
  })

  it('five rows deleted one after another are synced without confirmation', async () => {
    const stage = await inSync(...IDS)
    for (const id of IDS.slice(0, 5)) stage.rows.delete(id)
    await pass(stage)
    expect(values(stage)).toEqual([...Array<undefined>(5), ...asBefore(IDS.slice(5))])
  })

  it.each([
    [3, 1],
    [3, 2],
    [1, 1],
  ])('with %d entries, deleting %d needs no confirmation', async (all, gone) => {
    const ids = IDS.slice(0, all)
    const stage = await inSync(...ids)
    for (const id of ids.slice(0, gone)) stage.rows.delete(id)
    await pass(stage)
    expect(values(stage, ids)).toEqual([...Array<undefined>(gone), ...asBefore(ids.slice(gone))])
  })

  it('sync also stops if all rows of a small hub are deleted', async () => {
    const stage = await inSync('a', 'b')
    stage.rows.clear()
    await stopOf(pass(stage))
    expect(values(stage, ['a', 'b'])).toEqual(asBefore(['a', 'b']))
  })
})

describe('a stop after a bulk deletion', () => {
  async function stopped(): Promise<{ readonly stage: Stage; readonly set: string }> {
    const stage = await inSync(...IDS)
    stage.rows.clear()
    const { set } = await stopOf(stage.passes.changes(false))
    return { stage, set }
  }
  const next = (stage: Stage, options: Parameters<Stage['process']>[0] = {}): Passes => stage.process(options)

  it('persists across restarts and while rows are restored one by one, then sync resumes', async () => {
    const { stage } = await stopped()
    for (const id of IDS.slice(0, 7)) {
      stage.rows.set(id, `${id} one`)
      await stopOf(next(stage).full())
      expect(values(stage)).toEqual(asBefore())
    }
    stage.rows.set('h', 'h two')
    await next(stage).full()
    expect(values(stage)).toEqual([...asBefore(IDS.slice(0, 7)), 'h two'])
    // Sync has resumed, so the deletion of a single row is synced again.
    stage.rows.delete('a')
    await next(stage).full()
    expect(stage.vault.value('a')).toBeUndefined()
  })

  it('is confirmed by the ID of its set, which does not confirm the next stop', async () => {
    const { stage, set } = await stopped()
    const answer = { set, meant: 'delete' } as const
    stage.rows.set('new', '1')
    await next(stage, { answer }).full()
    expect(values(stage)).toEqual(IDS.map(() => undefined))
    expect(stage.vault.value('new')).toBe('1')
    for (const id of IDS) stage.rows.set(id, 'again')
    await next(stage).full()
    stage.rows.clear()
    await stopOf(next(stage, { answer }).full())
    expect(values(stage)).toEqual(IDS.map(() => 'again'))
  })

  it('that is answered with `keep` leaves its entries unchanged, and sync resumes for the rest', async () => {
    const { stage, set } = await stopped()
    stage.rows.set('new', '1').set('other', '1')
    await next(stage, { answer: { set, meant: 'keep' } }).full()
    stage.rows.delete('new')
    for (const rule of ['report', 'airflow-wins', 'vault-wins'] as const) await next(stage, { rule }).full()
    expect(values(stage)).toEqual(asBefore())
    expect(['new', 'other'].map((id) => stage.vault.value(id))).toEqual([undefined, '1'])
    // A row that is restored with the same value creates no new version.
    stage.rows.set('a', 'a one').set('b', 'b two')
    await next(stage).full()
    expect(['a', 'b'].map((id) => stage.vault.secrets.get(id)?.versions.length)).toEqual([1, 2])
  })

  it('is only reported in a dry run', async () => {
    const stage = await inSync(...IDS)
    stage.rows.clear()
    await stopOf(next(stage, { isDryRun: true }).full())
    const { asked, told } = stage.since()
    expect(asked.filter((request) => request.startsWith('patch'))).toEqual([])
    expect(told.toSorted()).toEqual(IDS.map((id) => `${id} held`))
  })

  it('stays in effect even if Vault denies recording it for one entry', async () => {
    const stage = await inSync(...IDS)
    stage.rows.clear()
    stage.vault.fault = (request) => {
      if (request === 'patch a') throw vaultError('vault-denied')
    }
    await stopOf(stage.passes.changes(false))
    await stopOf(stage.passes.changes(false))
    expect(values(stage)).toEqual(asBefore())
  })
})
