/**
 * Tests `plenum sync` against a real Airflow. Connections and variables are entered through its REST API and CLI. Its
 * VaultBackend must return what was entered, with one version per edit, and nothing for deleted entries. The tests for
 * each Airflow run in order and share state. The latency of edits is printed but not asserted.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { AirflowLine } from './airflow.helper.ts'
import { startApiServer } from './api-server.helper.ts'
import { type DatabaseKind, type DatabaseServer, STARTERS } from './database.helper.ts'
import type { Editor, Entered } from './entered.helper.ts'
import { type Followed, followed } from './followed.helper.ts'
import {
  archive,
  broker,
  broker2,
  connection,
  DATABASE,
  desk,
  desk2,
  desk2Described,
  feed,
  feed2,
  followByTrigger,
  hasTrigger,
  limits,
  limits2,
  notes,
  notes2,
  OFTEN,
  sayTimes,
  variable,
} from './sync-story.helper.ts'

interface Case {
  readonly line: AirflowLine
  readonly kind: DatabaseKind
}

/** Covers each Airflow version once. sync-databases.test.ts covers other combinations of version and database. */
const CASES: readonly Case[] = [
  { line: '3.4', kind: 'postgres' },
  { line: '2.11', kind: 'sqlite' },
]

const work = mkdtempSync(join(tmpdir(), 'plenum-sync-'))
afterAll(() => rmSync(work, { recursive: true, force: true }))

describe.each(CASES)('Airflow $line on $kind', ({ line, kind }) => {
  let airflow: Followed
  let rest: Editor
  let commands: Editor
  let server: DatabaseServer

  beforeAll(async () => {
    const started = await STARTERS[kind]()
    if (started === undefined) throw new Error(`no ${kind} on this machine`)
    server = started
    airflow = await followed(line, server, { folder: join(work, `${line}-${kind}`), name: DATABASE })
    commands = airflow.commands
    rest = await airflow.through(startApiServer(line, airflow.home, { apps: 'core' }))
    airflow.follow(...OFTEN)
  })
  afterAll(async () => {
    await airflow?.stop()
    await server?.stop()
  })

  /** Resolves once a sync pass that started after this call has finished. */
  async function aWholePass(): Promise<void> {
    for (const value of [new Date().toISOString(), 'done']) {
      const mark = variable('mark', value)
      await commands.edit(mark)
      await airflow.arrive(mark)
    }
  }

  it('syncs new entries', async () => {
    for (const one of [broker, feed, archive, limits]) await rest.create(one)
    for (const one of [desk, notes]) await commands.create(one)
    await airflow.arrive(broker, feed, archive, limits, desk, notes)
    expect(await airflow.versions(broker, feed, archive, limits, desk, notes)).toEqual([1, 1, 1, 1, 1, 1])
    expect((await airflow.metadata(broker))?.customMetadata).toMatchObject({ 'managed-by': 'plenum', source: 'sync' })
  })

  it('syncs edits, with one version per edit', async () => {
    for (const one of [broker2, desk2, notes2]) await rest.edit(one)
    for (const one of [feed2, limits2]) await commands.edit(one)
    await airflow.arrive(broker2, desk2, notes2, feed2, limits2, archive)
    expect(await airflow.versions(broker, desk, notes, feed, limits, archive)).toEqual([2, 2, 2, 2, 2, 1])
  })

  it('creates no new version when a row changes but its value does not', async () => {
    // Re-encrypt the same content, and change a description, which is not part of a variable's value.
    await rest.edit(broker2)
    await commands.edit(feed2)
    await rest.edit({ ...limits2, description: 'of another desk' })
    await aWholePass()
    await airflow.arrive(broker2, feed2, limits2)
    expect(await airflow.versions(broker, feed, limits)).toEqual([2, 2, 2])
    expect((await airflow.metadata(limits))?.customMetadata).toMatchObject({ description: 'of another desk' })
  })

  it("syncs a connection's description, which Airflow also reads, and keeps its other fields", async () => {
    await rest.edit(desk2Described)
    await airflow.arrive(desk2Described)
    expect(await airflow.versions(desk)).toEqual([3])
  })

  it('deletes what Airflow deleted, and nothing else', async () => {
    await commands.remove(archive)
    await commands.remove(limits)
    await rest.remove(notes)
    await airflow.leave(archive, limits, notes)
    await airflow.arrive(broker2, feed2)
    expect(await airflow.versions(archive, limits, notes)).toEqual([1, 2, 2])
  })

  it('syncs entries that are recreated', async () => {
    const again = { ...archive, password: 'archive-password-again' }
    await rest.create(again)
    await commands.create(notes)
    await airflow.arrive(again, notes)
    expect(await airflow.versions(archive, notes)).toEqual([2, 3])
  })

  it('warns about IDs that differ only in case, skips them, and resumes once one is deleted', async () => {
    const [upper, upper2] = ['first', 'second'].map((password) => connection('Orders_API', { password }))
    const lower = connection('orders_api', { password: 'third' })
    if (upper === undefined || upper2 === undefined) throw new Error('two are made')
    await rest.create(upper)
    await airflow.arrive(upper)
    await commands.create(lower)
    expect(await airflow.says('differs only in case')).toBe(true)
    await rest.edit(upper2)
    await aWholePass()
    await airflow.arrive(upper)
    await commands.remove(lower)
    await airflow.arrive(upper2)
    expect(await airflow.versions(upper, lower)).toEqual([2, 0])
  })

  it('exits with status 0 on SIGTERM, and has printed no secret', async () => {
    sayTimes(`Airflow ${line} on ${kind}, by polling`, airflow.takeTimes())
    expect(await airflow.unfollow()).toBe(0)
    const secrets = [broker, broker2, feed, archive, desk, desk2, limits, limits2, notes].map(secretOf)
    expect(secrets.filter((secret) => airflow.said().includes(secret)).length).toBe(0)
  })

  it('catches up in one pass on edits made while it was stopped, and writes nothing with --dry-run', async () => {
    const late = variable('late', 'entered while nobody followed')
    await commands.create(late)
    await rest.edit(broker)
    await rest.remove(notes)
    const asked = await airflow.sync('--once', '--dry-run', '--trust')
    expect(asked.status, asked.errors).toBe(0)
    expect(await airflow.versions(late, broker)).toEqual([0, 2])
    for (const _ of ['brings', 'finds nothing more']) {
      const { status, errors } = await airflow.sync('--once')
      expect(status, errors).toBe(0)
      await airflow.arrive(late, broker)
      await airflow.leave(notes)
      expect(await airflow.versions(late, broker, notes)).toEqual([1, 3, 3])
    }
  })

  it.each([kind].filter(hasTrigger))(
    'syncs changes immediately with the trigger in %s, an hour before the next pass',
    async () => {
      await followByTrigger(airflow, server, [rest, commands])
      sayTimes(`Airflow ${line} on ${kind}, by the trigger`, airflow.takeTimes())
      expect(await airflow.unfollow()).toBe(0)
    },
  )

  it('deletes nothing after a reset until --delete-gone is passed, and undelete restores the entries', async () => {
    const one = connection('before_reset', { password: 'password-before-reset' })
    await commands.create(one)
    airflow.follow(...OFTEN)
    await airflow.arrive(one, broker, desk2Described, feed2)
    await airflow.commands.run('db', 'reset', '--yes')
    expect(
      await airflow.says('synced entries have disappeared from the database; no values in Vault were changed'),
    ).toBe(true)
    await airflow.arrive(one, broker, desk2Described, feed2)
    expect(await airflow.unfollow()).toBe(0)

    const stopped = await airflow.sync('--once')
    const set = /--delete-gone ([\da-f]{8})/.exec(stopped.errors)?.[1] ?? ''
    expect([stopped.status, set]).toEqual([1, expect.stringMatching(/^[\da-f]{8}$/)])
    expect((await airflow.sync('--once', '--delete-gone', set)).status).toBe(0)
    await airflow.leave(one, broker, desk2Described, feed2)
    const back = await airflow.sync('undelete', '--yes')
    expect(back.status, back.errors).toBe(0)
    expect((await airflow.sync('--once')).status).toBe(0)
    await airflow.arrive(one, broker, desk2Described, feed2)
  })
})

const secretOf = (entered: Entered): string =>
  entered.kind === 'variable' ? entered.value : (entered.password ?? entered.id)
