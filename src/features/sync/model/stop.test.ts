/** Sync stops when the database was reset, restored, or is another one. */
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

/** The pass of the process that runs, and that of a new one. */
const PROCESSES: readonly [string, (stage: Stage) => Promise<unknown>][] = [
  ['the process that runs', ({ passes }) => passes.changes(false)],
  ['a new process', (stage) => stage.process({}).full()],
]

describe.each(PROCESSES)('in %s', (_, pass) => {
  it('a reset database deletes, writes and creates nothing', async () => {
    const stage = await inSync(...IDS)
    stage.rows.clear()
    // The new database has a default of its own, and one id with another value.
    stage.rows.set('airflow_db', 'default').set('a', 'other')
    const stop = await stopOf(pass(stage))
    expect(stop.message).toContain('a database: the rows of 7 of 8 synced entries are missing')
    expect(values(stage)).toEqual(asBefore())
    expect(writes(stage.since().asked)).toEqual([])
    expect(stage.vault.secrets.has('airflow_db')).toBe(false)
  })

  it('five rows that somebody deletes one after another are followed without a question', async () => {
    const stage = await inSync(...IDS)
    for (const id of IDS.slice(0, 5)) stage.rows.delete(id)
    await pass(stage)
    expect(values(stage)).toEqual([...Array<undefined>(5), ...asBefore(IDS.slice(5))])
  })

  it.each([
    [3, 1],
    [3, 2],
    [1, 1],
  ])('of %d objects %d may be deleted', async (all, gone) => {
    const ids = IDS.slice(0, all)
    const stage = await inSync(...ids)
    for (const id of ids.slice(0, gone)) stage.rows.delete(id)
    await pass(stage)
    expect(values(stage, ids)).toEqual([...Array<undefined>(gone), ...asBefore(ids.slice(gone))])
  })

  it('a small hub whose rows are all gone is held too', async () => {
    const stage = await inSync('a', 'b')
    stage.rows.clear()
    await stopOf(pass(stage))
    expect(values(stage, ['a', 'b'])).toEqual(asBefore(['a', 'b']))
  })
})

describe('a stop', () => {
  async function stopped(): Promise<{ readonly stage: Stage; readonly set: string }> {
    const stage = await inSync(...IDS)
    stage.rows.clear()
    const { set } = await stopOf(stage.passes.changes(false))
    return { stage, set }
  }
  const next = (stage: Stage, options: Parameters<Stage['process']>[0] = {}): Passes => stage.process(options)

  it('holds for a new process too, and while rows come back one by one; then all goes on', async () => {
    const { stage } = await stopped()
    for (const id of IDS.slice(0, 7)) {
      stage.rows.set(id, `${id} one`)
      await stopOf(next(stage).full())
      expect(values(stage)).toEqual(asBefore())
    }
    stage.rows.set('h', 'h two')
    await next(stage).full()
    expect(values(stage)).toEqual([...asBefore(IDS.slice(0, 7)), 'h two'])
    // The stop is over: a single row that is deleted is followed again.
    stage.rows.delete('a')
    await next(stage).full()
    expect(stage.vault.value('a')).toBeUndefined()
  })

  it('is confirmed by the name of its set, and the next one is not', async () => {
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

  it('that is answered with `keep` leaves all objects as they are, and sync follows the rest from then on', async () => {
    const { stage, set } = await stopped()
    stage.rows.set('new', '1').set('other', '1')
    await next(stage, { answer: { set, meant: 'keep' } }).full()
    stage.rows.delete('new')
    for (const rule of ['report', 'airflow-wins', 'vault-wins'] as const) await next(stage, { rule }).full()
    expect(values(stage)).toEqual(asBefore())
    expect(['new', 'other'].map((id) => stage.vault.value(id))).toEqual([undefined, '1'])
    // A row that comes back as it was makes no version.
    stage.rows.set('a', 'a one').set('b', 'b two')
    await next(stage).full()
    expect(['a', 'b'].map((id) => stage.vault.secrets.get(id)?.versions.length)).toEqual([1, 2])
  })

  it('in a dry run is only reported', async () => {
    const stage = await inSync(...IDS)
    stage.rows.clear()
    await stopOf(next(stage, { isDryRun: true }).full())
    const { asked, told } = stage.since()
    expect(asked.filter((request) => request.startsWith('patch'))).toEqual([])
    expect(told.toSorted()).toEqual(IDS.map((id) => `${id} held`))
  })

  it('holds although Vault refuses to note it for one object', async () => {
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
