/**
 * Tests `plenum sync` on a database that is reset, restored, being migrated or replaced. In these cases sync must not
 * delete its entries until a user confirms, and a single command must restore them. Rows that users delete by hand are
 * deleted from Vault without confirmation.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { type AirflowTables, endWriters, postgresTables, sqliteTables } from '../../support/airflow-edits.helper.ts'
import { createTables } from '../../support/airflow-tables.helper.ts'
import type { RunningDatabase } from '../../support/database-process.helper.ts'
import { startPostgres } from '../../support/postgres.helper.ts'
import { endAll, isAbout, outcomesIn, type Ran, SyncHub, type SyncLine } from '../../support/sync-place.helper.ts'
import { openTarget, type Target } from '../../support/target.helper.ts'

const folder = mkdtempSync(join(tmpdir(), 'plenum-sync-gone-'))
const KEYS = ['a', 'b', 'c', 'd', 'e', 'f', 'g']
const hubs: SyncHub[] = []
let target: Target
let postgres: RunningDatabase

beforeAll(async () => {
  ;[target, postgres] = await Promise.all([openTarget(), startPostgres()])
})
afterAll(async () => {
  endAll()
  endWriters()
  for (const hub of hubs) hub.remove()
  rmSync(folder, { recursive: true, force: true })
  await Promise.all([target.close(), postgres.stop()])
})

const isStop = ({ event, trouble }: SyncLine): boolean => event === 'trouble' && trouble?.code === 'sync-rows-gone'
const setIn = (text: string): string => /--keep-gone ([\da-f]{8})/.exec(text)?.[1] ?? 'none'

describe.each(['sqlite', 'postgres'] as const)('on %s', (engine) => {
  let hub: SyncHub
  let airflow: AirflowTables

  beforeEach(async () => {
    hub = new SyncHub({ target })
    hubs.push(hub)
    ;[airflow] = await Promise.all([
      engine === 'sqlite' ? sqliteTables(folder) : postgresTables(postgres, folder),
      hub.apply(),
    ])
    await fill()
    await hub.once(airflow)
  })

  async function fill(keys = KEYS): Promise<void> {
    for (const key of keys) await airflow.setVariable(key, `planted-${key}`)
  }

  const dropTables = (): Promise<unknown> =>
    airflow.run('DROP TABLE connection; DROP TABLE variable; DROP TABLE alembic_version')

  /** Resets the database like `airflow db reset`. */
  async function reset(): Promise<void> {
    await dropTables()
    await airflow.run(createTables(engine, '3.3'))
  }

  const values = (keys = KEYS): Promise<unknown[]> => Promise.all(keys.map((key) => hub.value(`variable:${key}`)))
  const asBefore = (keys = KEYS): unknown[] => keys.map((key) => ({ value: `planted-${key}` }))
  const operator = (...args: readonly string[]): Promise<Ran> =>
    hub.plenum(['sync', ...args], { VAULT_TOKEN: target.token })

  it('changes nothing after a reset while watching, and resumes when the rows are restored', async () => {
    const both = [hub.start(airflow), hub.start(airflow, '--listen', '127.0.0.1:0')] as const
    const [, url = ''] = await both[1].untilSaid(/http:\/\/(\S+)\/healthz/)
    await Promise.all(both.map((sync) => sync.untilSaid(/; watching for changes, /)))
    expect(await operator('status', '--listen', url)).toMatchObject({ status: 0, errors: '' })
    await reset()
    await airflow.setVariable('new', 'of another hub')
    await Promise.all(both.map((sync) => sync.until(isStop)))
    expect(await values()).toEqual(asBefore())
    expect(await hub.versions('variable:new')).toEqual([])
    const told = await operator('status', '--listen', url)
    expect(told.status).toBe(1)
    expect(told.out).toMatch(
      /^failing: .*\n.*: 7 of 7 synced entries have disappeared from the database; no values in Vault were changed\n/,
    )
    // Restore the rows one by one, as a user would. Sync must not delete the entries of the few rows that are still
    // missing.
    for (const key of KEYS) {
      await fill([key])
      expect(await values()).toEqual(asBefore())
    }
    await Promise.all(both.map((sync) => sync.until(({ event }) => event === 'recovered')))
    expect(await Promise.all(both.map((sync) => sync.end()))).toEqual([0, 0])
    expect(await hub.value('variable:new')).toEqual({ value: 'of another hub' })
    expect(await Promise.all(KEYS.map((key) => hub.values(`variable:${key}`)))).toEqual(
      KEYS.map((key) => [`planted-${key}`]),
    )
    expect(both.map((sync) => sync.errors()).join('')).not.toContain('planted')
  })

  it('a single pass exits with status 1 and a hint; --keep-gone keeps the entries and syncs the rest', async () => {
    await reset()
    const stopped = await hub.once(airflow)
    expect(stopped.status).toBe(1)
    expect(stopped.lines.at(-1)).toMatchObject({ event: 'failed', errors: [{ code: 'sync-rows-gone' }] })
    const answer = ['--keep-gone', setIn(stopped.errors)]
    await airflow.setVariable('new', 'one')
    const kept = await hub.once(airflow, ...answer)
    expect(kept.status, kept.errors).toBe(0)
    await airflow.deleteVariable('new')
    const after = await hub.once(airflow)
    expect([after.status, outcomesIn(after.lines)['variable:new']]).toEqual([0, 'deleted'])
    expect(await values()).toEqual(asBefore())
  })

  it('one command restores all entries after --delete-gone, and they remain without their rows', async () => {
    const metadata = await hub.metadata('variable:a')
    await reset()
    const answer = ['--delete-gone', setIn((await hub.once(airflow)).errors)]
    expect((await hub.once(airflow, ...answer)).status).toBe(0)
    expect(await values()).toEqual(KEYS.map(() => undefined))

    const foreseen = await operator('undelete', '--dry-run', '--trust')
    expect([foreseen.status, foreseen.out.split('\n').length - 1]).toEqual([0, 7])
    expect(foreseen.errors).toContain('would restore 7 entries that sync deleted at ')
    expect(await operator('undelete')).toMatchObject({ status: 2, errors: expect.stringContaining('pass --yes') })
    expect(await values()).toEqual(KEYS.map(() => undefined))

    const back = await operator('undelete', '--yes', '--json')
    expect(back.status, back.errors).toBe(0)
    expect(JSON.parse(back.out)).toMatchObject({ isDone: true, entries: { length: 7 }, passes: [{ entries: 7 }] })
    expect(await values()).toEqual(asBefore())
    expect(await hub.versions('variable:a')).toHaveLength(1)
    expect(await hub.metadata('variable:a')).toMatchObject({ project: metadata['project'], 'plenum-version': '1' })
    const later = await hub.once(airflow)
    expect([later.status, outcomesIn(later.lines)['variable:a']]).toEqual([0, 'left'])
    expect(await values()).toEqual(asBefore())
    // With the rows restored, Airflow and Vault match, so no new version is written.
    await fill()
    expect((await hub.once(airflow)).status).toBe(0)
    expect(await hub.versions('variable:a')).toHaveLength(1)
  })

  it('restores the other entries, but not one that was revoked', async () => {
    await reset()
    await hub.once(airflow, '--delete-gone', setIn((await hub.once(airflow)).errors))
    const revoked = await hub.plenum(['revoke', 'variable:a', '--yes'], { VAULT_TOKEN: target.token })
    expect(revoked.status, revoked.errors).toBe(0)
    expect(await operator('undelete', '--yes')).toMatchObject({
      status: 1,
      errors: expect.stringContaining('[value-revoked]'),
    })
    expect(await values()).toEqual([undefined, ...asBefore().slice(1)])
  })

  it('missing tables do not count as an empty source', async () => {
    for (const table of ['variable', 'connection']) {
      await airflow.run(`ALTER TABLE ${table} RENAME TO away`)
      const ran = await hub.once(airflow)
      expect(ran.lines.at(-1)).toMatchObject({ event: 'failed', errors: [{ code: 'import-database-tables' }] })
      await airflow.run(`ALTER TABLE away RENAME TO ${table}`)
    }
    await dropTables()
    expect((await hub.once(airflow)).status).toBe(1)
    expect(await values()).toEqual(asBefore())
  })

  it('syncs manual deletions without confirmation, even five in a row', async () => {
    const sync = hub.start(airflow)
    await sync.untilSaid(/; watching for changes, /)
    for (const key of KEYS.slice(0, 5)) await airflow.deleteVariable(key)
    for (const key of KEYS.slice(0, 5)) await sync.until(isAbout(`variable:${key}`, 'deleted'))
    expect(sync.events.filter(isStop)).toEqual([])
    expect(await values(KEYS.slice(5))).toEqual(asBefore(KEYS.slice(5)))
    expect(await sync.end()).toBe(0)
  })

  it('the trigger reports a bulk deletion immediately, and nothing is deleted', async ({ skip }) => {
    skip(engine !== 'postgres', 'only PostgreSQL has the trigger')
    await airflow.run((await hub.plenum(['sync', 'trigger'])).out)
    const sync = hub.start(airflow, '--interval', '1h')
    await sync.untilSaid(/; watching for changes, /)
    await airflow.run('DELETE FROM variable')
    await sync.until(isStop)
    expect(await values()).toEqual(asBefore())
    await sync.end('SIGKILL')
    const again = hub.start(airflow, '--interval', '1h')
    await again.until(isStop)
    expect(await values()).toEqual(asBefore())
    expect(await again.end()).toBe(0)
  })
})
