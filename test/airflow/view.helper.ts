/** Airflow's Connections and Variables pages show and edit Vault, with the writer's real role. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { mapBounded } from '../../src/base/concurrency/index.ts'
import { testViewInBrowser } from './view-browser.helper.ts'
import { testViewPermissions } from './view-permissions.helper.ts'
import { SAVED, startWritingAirflow, type WritingAirflow } from './writing-airflow.helper.ts'

const [FIRST, SECOND, THIRD] = ['canary-first-71c0', 'canary-second-93be', 'canary-third-5a2d']
const POLICY = 'sys/policies/acl/plenum-quay-airflow-writer'

export function testView(line: '3.3' | '3.4'): void {
  let running: WritingAirflow
  let hub, set, stored, send, post, patch, remove

  const get = async (path: string) => {
    const answer = await running.server.send('GET', path)
    expect(answer.status, await answer.clone().text()).toBe(200)
    return answer.json()
  }
  const listed = async (query: string, kind = 'connections') => {
    const page = await get(`${kind}?${query}`)
    return [page.total_entries, ...page[kind].map((one) => one.connection_id ?? one.key)]
  }
  const sql = (text: string) => running.database.query('writer', text)
  const addRow = (id: string, host: string) =>
    sql(`INSERT INTO connection (conn_id, conn_type, host, is_encrypted, is_extra_encrypted)
      VALUES ('${id}', 'http', '${host}', false, false)`)
  const hasRow = async (id: string, from = 'connection WHERE conn_id') =>
    (await sql(`SELECT 1 FROM ${from} = '${id}'`)).length > 0
  const put = (path: string, data: object) => hub.api(`secret/data/airflow/${path}`, { data })
  const bulk = (kind: string, action: string, entities: unknown[], more = {}) =>
    send('PATCH', kind, { actions: [{ action, entities, ...more }] })
  const setVariable = (key: string, value: string, query = '') =>
    send('PATCH', `variables/${encodeURIComponent(key)}${query}`, { key, value })
  /** Sends back what the page showed, with these changes. */
  const save = (shown: object, changes: object) =>
    send('PATCH', `connections/${shown.connection_id}`, { ...shown, ...changes })

  beforeAll(async () => {
    // Without a key, a value in any row would be found.
    const settings = { AIRFLOW__CORE__FERNET_KEY: '', AIRFLOW__CORE__TEST_CONNECTION: 'Enabled' }
    running = await startWritingAirflow(line, 'all', settings)
    ;({ hub, set, stored, send, post, patch, remove } = running)
  })

  afterAll(() => running?.close())

  testViewInBrowser(line, () => running)
  testViewPermissions(line, () => running)

  it('lists entries beside rows, each ID once, with search, order and paging', async () => {
    await Promise.all([addRow('pier_row', 'b'), addRow('pier_both', 'hidden'), addRow('pier_back', 'd')])
    for (const [id, host] of [
      ['both', 'c'],
      ['vault', 'a'],
      ['gone', 'x'],
      ['back', 'x'],
    ])
      await put(`connections/pier_${id}`, { conn_type: 'http', host })
    for (const id of ['gone', 'back']) await hub.api(`secret/data/airflow/connections/pier_${id}`, undefined, 'DELETE')
    const search = 'connection_id_pattern=IER_'
    expect(await listed(`${search}&order_by=connection_id`)).toEqual([
      4,
      'pier_back',
      'pier_both',
      'pier_row',
      'pier_vault',
    ])
    expect(await listed(`${search}&order_by=-host&offset=1&limit=2`)).toEqual([4, 'pier_both', 'pier_row'])
    expect(await listed('connection_id_prefix_pattern=pier_v|owne')).toEqual([2, 'owned', 'pier_vault'])
    expect(await get('connections/pier_both')).toMatchObject({ host: 'c' })
    expect(await send('GET', 'connections/pier_gone')).toMatch(/^404 /)
    expect(await send('GET', 'connections?order_by=password')).toMatch(/^400 /)

    await put('variables/quay/north%20%3F%23', { value: FIRST })
    expect(await send('POST', 'variables', { key: 'quay_row', value: 'plain' })).toEqual(SAVED)
    expect((await get('variables?variable_key_pattern=quay')).variables).toMatchObject([
      { key: 'quay_row', value: 'plain' },
      { key: 'quay/north ?#', value: '***' },
    ])
    expect(await setVariable('quay/north ?#', SECOND)).toEqual(SAVED)
    expect(await stored('quay/north%20%3F%23', 'variables')).toEqual({ value: SECOND })
    const outside = { key: '../connections/pier_vault', value: 'x' }
    expect(await bulk('variables', 'create', [outside], { action_on_existence: 'overwrite' })).toEqual(SAVED)
    expect(await stored('pier_vault')).toEqual({ conn_type: 'http', host: 'a' })
  })

  it('masks every field that is not known to be plain, and keeps it through an edit', async () => {
    const extra = { region: 'eu-west-1', role: 'k3x9Q7w1z5m8', pin: 4711, on: true, tls: { ca: FIRST }, all: [FIRST] }
    const data = {
      conn_type: 'http',
      host: `https://hooks.example.com/${FIRST}`,
      login: 'sk_9fQ2xW7b',
      schema: 'public',
      password: FIRST,
      extra,
    }
    await put('connections/hook', data)
    const shown = await get('connections/hook')
    expect(shown).toMatchObject({
      host: 'https://hooks.example.com/***',
      login: '***',
      schema: 'public',
      password: '***',
    })
    expect(JSON.parse(shown.extra)).toEqual({ ...extra, role: '***', pin: '***', tls: { ca: '***' }, all: ['***'] })
    expect(await save(shown, { port: 81, extra: shown.extra.replace('{"ca"', '{"mode":"on","ca"') })).toEqual(SAVED)
    expect(await stored('hook')).toEqual({ ...data, port: 81, extra: { ...extra, tls: { ca: FIRST, mode: 'on' } } })
    const { extra: masked } = await get('connections/hook')
    expect(await patch('hook', { extra: JSON.stringify({ ...JSON.parse(masked), pin: '5', role: '6' }) })).toEqual(
      SAVED,
    )
    expect((await stored('hook')).extra).toMatchObject({ pin: 5, role: '6' })
    for (const changes of [{ host: 'https://other.example.com/***' }, { password: '***x' }, { extra: '{"new":"***"}' }])
      expect(await patch('hook', changes)).toMatch(/^400 .*Enter the whole value/)

    await put('connections/uri', { conn_uri: `postgres://etl:${FIRST}@db:5432/sales?pin=${SECOND}` })
    expect(await get('connections/uri')).toMatchObject({ conn_type: 'postgres', host: 'db', extra: '{"pin": "***"}' })
    expect(await patch('uri', { host: 'other' })).toMatch(/^409 .*plenum edit uri/)
    await put('connections/broken', { port: 'x', extra: FIRST, other: FIRST })
    expect(JSON.stringify(await Promise.all(['connections', 'variables'].map(get)))).not.toContain('canary-')
  })

  it('does not let an old form or script undo a change made with Plenum', async () => {
    await post('yawl', { login: 'etl_a', password: FIRST, extra: JSON.stringify({ region: 'eu', pin: FIRST }) })
    const old = await get('connections/yawl')
    await set('yawl', 'password', SECOND)
    await set('yawl', 'extra.pin', THIRD)
    expect(await save(old, { host: 'pier' })).toEqual(SAVED)
    await set('yawl', 'login', 'etl_b')
    expect(await save(old, { host: 'dock' })).toMatch(/^409 .*login of yawl.*Reload the page/)
    await set('yawl', 'extra.region', 'us')
    expect(await patch('yawl', { extra: old.extra })).toMatch(/^409 .*extra.region/)
    expect(await patch('yawl', { password: FIRST })).toMatch(/^409 .*password of yawl/)
    const now = {
      conn_type: 'http',
      host: 'pier',
      login: 'etl_b',
      password: SECOND,
      extra: { region: 'us', pin: THIRD },
    }
    expect(await stored('yawl')).toEqual(now)
    // The mask of an update says what the user typed.
    expect(await send('PATCH', 'connections/yawl?update_mask=login', old)).toEqual(SAVED)
    expect(await stored('yawl')).toEqual({ ...now, login: 'etl_a' })
  })

  it('tells list, history, verify, plan and the change list about a new connection', async () => {
    expect([await post('tug', { password: FIRST }), await patch('tug', { host: 'pier' })]).toEqual([SAVED, SAVED])
    expect(await post('tug')).toMatch(/^409 .*Vault already has tug/)
    const { entries } = JSON.parse(await hub.plenum('list', '--json'))
    expect(entries.find(({ id }) => id === 'tug')).toMatchObject({ project: 'shop', version: 2, problem: null })
    expect(await hub.plenum('history', 'tug')).toMatch(/role airflow-writer \(\w+\) +airflow +host\n/)
    expect((await hub.attempt(['verify', '--no-airflow'])).out).toMatch(/not yet declared in plenum.yaml \(verified\)/)
    expect(await hub.plenum('plan')).toContain('no changes')
    const changes = (await hub.api('secret/data/plenum/quay/catalog/shop/changes')).data.data.json
    expect(JSON.parse(changes).changed[0].path).toBe('airflow/connections/tug')
    // A script adds a row with the same ID.
    await addRow('tug', 'script')
    expect(await stored('tug')).toEqual({ conn_type: 'http', host: 'pier', password: FIRST })
    expect([await remove('tug'), await stored('tug'), await hasRow('tug')]).toEqual([SAVED, 'deleted', false])
    expect([await post('tug', { host: 'again' }), await stored('tug')]).toEqual([
      SAVED,
      { conn_type: 'http', host: 'again' },
    ])
  })

  it('moves an edited row to Vault, also one that an import has copied', async () => {
    await Promise.all(['skiff', 'punt'].map((id) => addRow(id, 'row')))
    await hub.plenum(
      'import',
      'airflow-db',
      '--airflow-home',
      running.home,
      '--only',
      'punt',
      '--project',
      'shop',
      '--yes',
    )
    for (const id of ['skiff', 'punt']) {
      expect(await patch(id, { password: FIRST })).toEqual(SAVED)
      expect([await stored(id), await hasRow(id)]).toEqual([{ conn_type: 'http', host: 'row', password: FIRST }, false])
    }
  })

  const importRow = (id: string) =>
    hub.plenum('import', 'airflow-db', '--airflow-home', running.home, '--only', id, '--project', 'shop', '--yes')

  it('deletes the row that an edited entry was imported from', async () => {
    await addRow('sloop', 'row')
    expect(await send('POST', 'variables', { key: 'ebb', value: 'old', description: 'low' })).toEqual(SAVED)
    for (const id of ['sloop', 'ebb']) await importRow(id)
    // Nothing would tell an undo that this row is gone.
    expect(await send('PATCH', 'variables/ebb', { key: 'ebb', value: '***', description: 'lower' })).toEqual(SAVED)
    expect(await hasRow('ebb', 'variable WHERE key')).toBe(true)
    expect([await patch('sloop', { password: FIRST }), await setVariable('ebb', FIRST, '?update_mask=value')]).toEqual([
      SAVED,
      SAVED,
    ])
    expect([await hasRow('sloop'), await hasRow('ebb', 'variable WHERE key')]).toEqual([false, false])
    expect(await stored('sloop')).toEqual({ conn_type: 'http', host: 'row', password: FIRST })
    expect([await stored('ebb', 'variables'), await get('variables/ebb')]).toMatchObject([
      { value: FIRST },
      { description: 'lower' },
    ])
    expect(await remove('sloop')).toMatch(/^409 .*plenum remove sloop/)
    await hub.plenum('up', '--yes')
    expect(await hub.plenum('plan')).toContain('no changes')
    expect([await stored('sloop'), await stored('ebb', 'variables')]).toMatchObject([
      { password: FIRST },
      { value: FIRST },
    ])
  })

  it("edits an imported entry, but deletes none, and changes nothing that is plenum.yaml's or revoked", async () => {
    await addRow('ketch', 'row')
    await importRow('ketch')
    await set('ketch', 'host', 'other')
    expect(await patch('ketch', { password: 'canary-leaked-0f4e' })).toEqual(SAVED)
    expect([await remove('ketch'), await hasRow('ketch')]).toEqual([SAVED, false])
    expect(await remove('ketch')).toMatch(/^409 .*Not deleted.*plenum remove ketch/)
    expect(await patch('owned', { host: 'typed' })).toMatch(/^409 .*plenum.yaml/)
    expect(await setVariable('mode', 'typed')).toMatch(/^409 .*plenum.yaml/)
    expect(await send('DELETE', 'variables/mode')).toMatch(/^409 .*plenum remove mode/)

    await hub.attempt(['revoke', 'connection:ketch', '--yes'])
    expect(await get('connections/ketch')).toMatchObject({ host: null, description: expect.stringMatching(/^Revoked/) })
    expect([await patch('ketch', { host: 'pier' }), await remove('ketch')]).toEqual(
      Array(2).fill(expect.stringMatching(/^409 .*is revoked/)),
    )
    expect(await post('ketch_copy', { password: 'canary-leaked-0f4e' })).toMatch(/^409 .*was revoked/)
    await set('ketch', 'password', SECOND)
    await hub.plenum('revoke', 'connection:ketch', '--lift', '--yes')
    await put('variables/tide', { value: FIRST })
    expect(await setVariable('tide', 'canary-leaked-0f4e')).toMatch(/^409 .*was revoked/)
  })

  it('imports into both stores, or into neither', async () => {
    await put('variables/swell', { value: FIRST })
    const [row, entry, owned] = [
      { key: 'calm', value: 'plain' },
      { key: 'swell', value: SECOND, description: 'high' },
      { key: 'mode', value: 'x' },
    ]
    const overwrite = { action_on_existence: 'overwrite' }
    expect(await bulk('variables', 'create', [row, entry, owned], overwrite)).toMatch(/^409 .*mode/)
    expect([await hasRow('calm', 'variable WHERE key'), await stored('swell', 'variables')]).toEqual([
      false,
      { value: FIRST },
    ])
    expect(await bulk('variables', 'create', [row, entry], overwrite)).toEqual(SAVED)
    expect([await get('variables/calm'), await get('variables/swell')]).toMatchObject([row, { ...entry, value: '***' }])
    expect([await hasRow('swell', 'variable WHERE key'), await stored('swell', 'variables')]).toEqual([
      false,
      { value: SECOND },
    ])

    const entities = ['one', 'two', 'owned'].map((id) => ({ connection_id: id, conn_type: 'http', password: FIRST }))
    expect(await bulk('connections', 'create', entities, overwrite)).toMatch(/^409 .*owned/)
    expect(await send('GET', 'connections/one')).toMatch(/^404 /)
    expect(await bulk('connections', 'create', entities, { action_on_existence: 'skip' })).toEqual(SAVED)
    expect(await stored('two')).toEqual({ conn_type: 'http', password: FIRST })
    expect([await bulk('connections', 'delete', ['one', 'two']), await stored('two')]).toEqual([SAVED, 'deleted'])
  })

  it('saves although a load balancer closes the idle connection to Vault', async () => {
    await addRow('skiff', 'row')
    await get('connections')
    running.hangUpOnce()
    expect(await patch('skiff', { password: FIRST })).toEqual(SAVED)
    expect(await stored('skiff')).toMatchObject({ password: FIRST })
  })

  it('undoes the write if the database then fails to commit', async () => {
    await addRow('keel', 'row')
    await sql(`CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE EXCEPTION ''no''; END';
      CREATE CONSTRAINT TRIGGER late AFTER DELETE ON connection INITIALLY DEFERRED
      FOR EACH ROW WHEN (OLD.conn_id = 'keel') EXECUTE FUNCTION fail()`)
    expect(await patch('keel', { password: FIRST })).toMatch(/^500 /)
    expect([await stored('keel'), await hasRow('keel')]).toEqual(['deleted', true])
  })

  it('lists variables, but reads and changes none, with `airflow_writes: true`', async () => {
    const file = join(hub.folder, 'plenum.yaml')
    writeFileSync(file, readFileSync(file, 'utf8').replace('writes: all', 'writes: true'))
    await hub.plenum('up', '--yes')
    await put('variables/reef', { value: FIRST })
    running.vaultRequests.length = 0
    expect((await get('variables?variable_key_pattern=reef')).variables).toMatchObject([{ key: 'reef', value: '***' }])
    expect(running.vaultRequests.filter((one) => one.includes('/data/airflow/variables'))).toEqual([])
    expect(await setVariable('reef', SECOND)).toMatch(/^409 .*read-only.*plenum set variable:reef/)
    expect((await hub.api(POLICY)).data.policy).not.toContain('/data/airflow/variables')
    expect(await send('POST', 'variables', { key: 'shoal', value: 'plain' })).toEqual(SAVED)
  })

  it('declares a connection that joined no project in the one that --project names', async () => {
    appendFileSync(join(hub.folder, 'plenum.yaml'), '  yard: {}\n')
    await hub.plenum('up', '--yes')
    expect(await post('raft')).toEqual(SAVED)
    const { entries } = JSON.parse(await hub.plenum('declare', '--project', 'yard', '--yes', '--json'))
    expect(entries).toContainEqual({ kind: 'connection', id: 'raft', project: 'yard' })
  })

  it('shows the reason while the role may not list entries', async () => {
    const path = POLICY.replace('writer', 'page')
    const { policy } = (await hub.api(path)).data
    await hub.api(path, { policy: '# nothing' })
    onTestFinished(() => hub.api(path, { policy }))
    expect(await send('GET', 'connections')).toMatch(/^503 .*Not listed.*denied/)
  })

  it('reads one page of 1,000 connections with at most 80 requests, and each time afresh', async () => {
    const ids = Array.from({ length: 1000 }, (_, at) => `many_${String(at).padStart(4, '0')}`)
    await mapBounded(ids, 8, (id) => put(`connections/${id}`, { conn_type: 'http', host: 'old', password: FIRST }))
    running.vaultRequests.length = 0
    const query = 'connection_id_prefix_pattern=many&order_by=connection_id'
    expect(await listed(query)).toEqual([1000, ...ids.slice(0, 50)])
    expect(running.vaultRequests.length).toBeLessThanOrEqual(80)
    await put(`connections/${ids[0]}`, { conn_type: 'http', host: 'new' })
    expect((await get(`connections?${query}`)).connections[0]).toMatchObject({ host: 'new', password: null })
  })

  it("leaves no value in Airflow's database, audit log or output", async () => {
    expect(
      await post('last', { host: `https://example.com/${FIRST}`, login: SECOND, extra: `{"pin":"${THIRD}"}` }),
    ).toEqual(SAVED)
    const tables = await sql("SELECT tablename FROM pg_tables WHERE schemaname = 'public'")
    const rows = await Promise.all(tables.map((one) => sql(`SELECT t::text FROM "${Object.values(one)[0]}" t`)))
    expect(JSON.stringify(rows)).toMatch(/post_connection[^\]]*last/)
    expect(JSON.stringify(rows).match(/.{0,200}canary-.{0,20}/)).toBeNull()
    expect(running.server.said()).not.toContain('canary-')
  })
}
