/** Without the view of Vault, connections that are saved in a real Airflow reach Vault, or the save is refused. */
import { readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { findChromium, NO_CHROMIUM } from '../../scripts/chromium.mjs'
import { AIRFLOW_LINES } from './airflow.helper.ts'
import { connectionForm } from './connection-form.helper.ts'
import { outcome, SAVED, startWritingAirflow, type WritingAirflow } from './writing-airflow.helper.ts'

const [FIRST, SECOND, THIRD] = ['canary-first-71c0', 'canary-second-93be', 'canary-third-5a2d']

describe.each(AIRFLOW_LINES)('Airflow %s', (line) => {
  let running: WritingAirflow
  let hub, database, server, home, mounted, set, stored, send, post, patch, remove

  const airflow = (...commands: (readonly string[])[]) => running.airflow(commands)
  const ids = async () => (await hub.api('secret/metadata/airflow/connections?list=true')).data.keys
  const hasRow = async (id: string) => (await server.send('GET', `connections/${id}`)).ok
  const addRow = (id: string, host: string) =>
    running.airflow([['connections', 'add', id, '--conn-type', 'http', '--conn-host', host]], {
      PLENUM_WRITES_ROWS: '1',
    })

  beforeAll(async () => {
    // Airflow's teams keep the view off.
    running = await startWritingAirflow(line, true, { AIRFLOW__CORE__MULTI_TEAM: 'True' })
    ;({ hub, database, server, home, mounted, set, stored, send, post, patch, remove } = running)
  })

  afterAll(() => running?.close())

  it('gives the next task what was saved in the UI', { timeout: 900_000 }, async ({ skip }) => {
    skip(findChromium() === undefined, NO_CHROMIUM)
    const { page, task } = await running.openPage()
    const form = connectionForm(line, page, server.address)

    expect(await form.create('ferry', { host: 'north', password: FIRST })).toBe('')
    expect(await stored('ferry')).toMatchObject({ conn_type: 'http', host: 'north', password: FIRST })
    expect(await task('created')).toEqual(['north', FIRST])
    expect(await form.edit('ferry', { password: SECOND })).toBe('')
    expect(await task('edited')).toEqual(['north', SECOND])
    await set('ferry', 'password', THIRD)
    expect(await form.edit('ferry', { host: 'south', password: SECOND })).toMatch(/plenum set ferry password/)
    expect(await form.edit('ferry', { host: 'south' })).toBe('')
    expect(await task('edited_after_set')).toEqual(['south', THIRD])

    await hub.seal()
    try {
      expect(await form.edit('ferry', { host: 'west' })).toMatch(/Not saved.*sealed/)
      expect(await form.remove('ferry')).toMatch(/Not deleted.*sealed/)
      expect(await form.create('barge', { host: 'west' })).toMatch(/Not saved.*sealed/)
    } finally {
      await hub.unseal()
    }
    expect(await task('refused')).toEqual(['south', THIRD])
    expect(await (await server.send('GET', 'connections/ferry')).json()).toMatchObject({ host: 'south' })
    expect(await hasRow('barge')).toBe(false)

    if (line === '2.11') expect(await form.edit('ferry', { conn_id: 'renamed' })).toMatch(/cannot be renamed/)
    expect(await form.remove('ferry')).toBe('')
    expect(await task('deleted')).toBe('AirflowNotFoundException')
    await hub.plenum(
      'restore',
      'ferry',
      String((await hub.api('secret/metadata/airflow/connections/ferry')).data.current_version),
      '--yes',
    )
    expect(await task('undeleted')).toEqual(['south', THIRD])

    expect(await task('writes', { variable: 'mode', set: 'row' })).toBe('VaultWriteError')

    if (line !== '2.11') return
    await running.airflow([['variables', 'set', 'mode', 'row']], { PLENUM_WRITES_ROWS: '1' })
    await page.goto(`${server.address}/variable/list/`)
    await page.getByRole('row', { name: 'mode' }).locator('a[href*="/edit/"]').click()
    await page.locator('textarea[name=val]').fill('typed')
    await page.getByText('Save', { exact: true }).click()
    await page.getByText(/Not saved. Tasks get the variable mode from Vault/).waitFor()
    // The form does not show this key's value.
    await post('snow', { conn_type: 'snowflake', extra: JSON.stringify({ private_key_content: FIRST }) })
    expect(await form.edit('snow', { login: 'clerk' })).toBe('')
    expect(await stored('snow')).toMatchObject({ login: 'clerk', extra: { private_key_content: FIRST } })
  })

  it('marks an entry so that list, history and plan understand it', async () => {
    const extra = '{"z": [1, 0.5, null], "é\\ud83d\\ude00": {"b": true}, "\\uff5e": "\\u2028", "a.b": 1e21}'
    expect(await post('tug', { host: 'dock', port: 81, password: FIRST, extra })).toEqual(SAVED)
    expect(await post('exact', { extra: '{"id":  12345678901234567890, "rate": 1.0}' })).toEqual(SAVED)
    expect(await patch('tug', { host: 'pier' })).toEqual(SAVED)
    expect(await stored('tug')).toEqual({
      conn_type: 'http',
      host: 'pier',
      port: 81,
      password: FIRST,
      extra: JSON.parse(extra),
    })
    const { entries } = JSON.parse(await hub.plenum('list', '--json'))
    expect(entries.find(({ id }) => id === 'tug')).toMatchObject({ project: 'shop', version: 2, problem: null })
    expect(await hub.plenum('history', 'tug')).toMatch(/role airflow-writer \(\w+\) +airflow +host\n/)
    expect(await hub.plenum('plan')).toContain('no changes')

    await hub.plenum('declare', 'exact', '--yes')
    expect(readFileSync(join(hub.folder, 'plenum.yaml'), 'utf8')).toMatch(/exact: .*# plenum: http/)
  })

  it('writes only the fields and keys that an edit changed, and an import leaves the rest alone', async () => {
    const extra = (more: object) => JSON.stringify({ region: 'eu', tls: { mode: 'on' }, ...more })
    await post('yawl', { host: 'dock', password: FIRST, extra: extra({ old: 1 }) })
    await set('yawl', 'password', SECOND)
    await set('yawl', 'extra.region', 'us')
    await set('yawl', 'extra.tls.ca', 'added')
    await set('yawl', 'extra.note', 'kept')
    expect(await patch('yawl', { password: FIRST })).toMatch(/^409 [^]*other values for .*password/)
    expect(await patch('yawl', { host: 'pier', extra: extra({ note: '', tls: { mode: 'off' } }) })).toEqual(SAVED)
    const merged = {
      host: 'pier',
      password: SECOND,
      extra: { region: 'us', note: 'kept', tls: { mode: 'off', ca: 'added' } },
    }
    expect(await stored('yawl')).toEqual({ conn_type: 'http', ...merged })
    await hub.attempt(['import', 'airflow-db', '--airflow-home', home, '--only', 'yawl', '--project', 'shop', '--yes'])
    expect(await stored('yawl')).toEqual({ conn_type: 'http', ...merged })
  })

  it('keeps a secret whose mask a client sends back', async () => {
    await post('masked', { extra: JSON.stringify({ api_key: FIRST }) })
    const { extra } = await (await server.send('GET', 'connections/masked')).json()
    expect(await patch('masked', { host: 'pier', extra })).toMatch(line === '2.11' ? /^400 [^]*extra.api_key/ : /^200/)
    expect(await stored('masked')).toMatchObject({ extra: { api_key: FIRST } })
    expect(await post('masked_copy', { extra })).toMatch(/^400 [^]*extra.api_key/)
  })

  it('refuses an ID that Vault has, and a value that plenum.yaml owns', async () => {
    await hub.api('secret/data/airflow/connections/foreign', { data: { conn_type: 'http', host: 'vault' } })
    expect(await post('foreign', { host: 'row' })).toMatch(/^409 [^]*Not saved.*plenum edit foreign/)
    expect(await post('owned')).toMatch(/^409 [^]*plenum.yaml/)
    expect(await post('..')).toMatch(/^400 /)
    expect(await Promise.all(['foreign', 'owned'].map(hasRow))).toEqual([false, false])

    await addRow('owned', 'row')
    expect(await patch('owned', { host: 'typed' })).toMatch(/^409 [^]*plenum.yaml/)
    expect(await remove('owned')).toEqual(SAVED)
    expect([await stored('owned'), await stored('foreign')]).toMatchObject([{ host: 'declared' }, { host: 'vault' }])
  })

  it("does not copy the CLI's rows, and deletes only an entry that the row created", async () => {
    await addRow('skiff', 'row')
    expect(await ids()).not.toContain('skiff')
    await hub.plenum('import', 'airflow-db', '--airflow-home', home, '--only', 'skiff', '--project', 'shop', '--yes')
    await set('skiff', 'password', SECOND)
    expect(await patch('skiff', { host: 'typed' })).toEqual(SAVED)
    expect(await remove('skiff')).toEqual(SAVED)
    expect(await stored('skiff')).toEqual({ conn_type: 'http', host: 'typed', password: SECOND })

    await post('punt', { host: 'first' })
    await airflow(['connections', 'delete', 'punt'])
    await addRow('punt', 'second')
    expect([await remove('punt'), await stored('punt')]).toMatchObject([SAVED, { host: 'first' }])
    await addRow('punt', 'second')
    await hub.plenum('remove', 'punt', '--yes')
    expect(await patch('punt', { host: 'third' })).toMatch(/^409 [^]*plenum restore punt 1/)
    expect([await remove('punt'), await post('punt', { host: 'fourth' })]).toEqual([SAVED, SAVED])
    expect(await stored('punt')).toMatchObject({ host: 'fourth' })
    expect([await remove('punt'), await stored('punt')]).toEqual([SAVED, 'deleted'])
  })

  it('refuses a variable that Vault would hide, and lets its row be deleted', async () => {
    const variable = (key: string) => ({ key, value: FIRST })
    const hidden = expect.stringMatching(
      /^409 [^]*Not saved. Tasks get the variable berth from Vault.*plenum set variable:berth/,
    )
    expect(await send('POST', 'variables', variable('berth'))).toEqual(SAVED)
    await hub.api('secret/data/airflow/variables/berth', { data: { value: 'vault' } })
    expect(await send('PATCH', 'variables/berth', { key: 'berth', value: SECOND })).toEqual(hidden)
    expect(await send('DELETE', 'variables/berth')).toEqual(SAVED)
    expect(await send('POST', 'variables', variable('berth'))).toEqual(hidden)
    if (line !== '2.11') {
      // Airflow reports the failure of a bulk action in the body.
      const answer = await server.send('PATCH', 'variables', {
        actions: [{ action: 'create', entities: [variable('berth')] }],
      })
      expect((await answer.json()).create).toMatchObject({
        success: [],
        errors: [{ error: expect.stringContaining('from Vault') }],
      })
    }
    expect(await send('GET', 'variables/berth')).toMatch(/^404 /)
  })

  it('refuses a revoked entry, and its password afterwards', async () => {
    const leaked = 'canary-leaked-0f4e'
    await post('sloop', { host: 'dock', password: leaked })
    await hub.attempt(['revoke', 'connection:sloop', '--yes'])
    expect(await patch('sloop', { host: 'pier' })).toMatch(/^409 [^]*revoked/)
    await set('sloop', 'password', 'canary-replaced-77aa')
    await hub.plenum('revoke', 'connection:sloop', '--lift', '--yes')
    expect(await post('sloop_copy', { password: leaked })).toMatch(/^409 [^]*password of sloop_copy was revoked/)
    expect(await patch('sloop', { host: 'pier' })).toEqual(SAVED)
    expect(await stored('sloop')).toMatchObject({ host: 'pier', password: 'canary-replaced-77aa' })
  })

  it('undoes the write if the database then fails to commit', async () => {
    await post('keel', { host: 'before' })
    await database.query(
      'writer',
      `CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE EXCEPTION ''no''; END';
      CREATE CONSTRAINT TRIGGER late AFTER INSERT OR UPDATE ON connection INITIALLY DEFERRED
      FOR EACH ROW WHEN (NEW.host = 'doomed') EXECUTE FUNCTION fail()`,
    )
    for (const [method, path, id] of [
      ['PATCH', 'connections/keel', 'keel'],
      ['POST', 'connections', 'hull'],
    ])
      expect((await server.send(method, path, { connection_id: id, conn_type: 'http', host: 'doomed' })).status).toBe(
        500,
      )
    expect([await stored('keel'), await stored('hull')]).toEqual([{ conn_type: 'http', host: 'before' }, 'deleted'])
    expect(await post('hull')).toEqual(SAVED)
  })

  it('keeps every one of several edits that arrive at once', async () => {
    await post('raft')
    const fields = { host: 'h', login: 'l', schema: 's', port: 1, description: 'd', password: FIRST }
    const outcomes = await Promise.all(Object.entries(fields).map(([name, value]) => patch('raft', { [name]: value })))
    expect(outcomes).toEqual(outcomes.map(() => SAVED))
    expect(await stored('raft')).toEqual({ conn_type: 'http', ...fields })
  })

  it('saves all connections of an import, or none', async ({ skip }) => {
    skip(line === '2.11', 'Airflow 2 has no API that imports connections')
    const create = async (...names: string[]) => {
      const entities = names.map((id) => ({ connection_id: id, conn_type: 'http' }))
      return outcome(await server.send('PATCH', 'connections', { actions: [{ action: 'create', entities }] }))
    }
    expect(await create('one', 'two', 'owned')).toMatch(/^409 [^]*owned/)
    expect([await hasRow('one'), (await ids()).includes('one')]).toEqual([false, false])
    expect(await create('one', 'two')).toEqual(SAVED)
    expect(await ids()).toEqual(expect.arrayContaining(['one', 'two']))
  })

  it('needs no restart for a new secret ID, and refuses to save without a login', async () => {
    await hub.plenum('credentials', 'renew', 'airflow-writer')
    await hub.plenum('credentials', 'retire', 'airflow-writer', '--yes')
    expect(await post('renewed')).toEqual(SAVED)
    renameSync(`${mounted}-writer`, `${mounted}-gone`)
    onTestFinished(() => renameSync(`${mounted}-gone`, `${mounted}-writer`))
    expect(await post('unmounted')).toMatch(/^503 [^]*no login/)
    expect(await hasRow('unmounted')).toBe(false)
  })

  it('logs no value', () => {
    expect(server.said()).not.toContain('canary-')
  })
})
