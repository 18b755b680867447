/** Saving in the web UI has the same result as the commands, on a local server and on a hosted one. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { beforeAll, describe, expect, it } from 'vitest'
import { run } from '../../src/cli/run.ts'
import { field } from '../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { CANARY, SERVERS, serve, useBrowser, type Visitor, visit } from './visitor.helper.ts'

useTeamsTarget()
useBrowser()

describe.each(SERVERS)('on a %s server', (server) => {
  let hub: TeamsHub
  let address: string

  beforeAll(async () => {
    hub = await new TeamsHub().declare().up()
    ;({ address } = await serve(hub.open()))
  })

  async function open(path: string): Promise<Visitor> {
    const body = { policies: [`plenum-${hub.name}-operator`] }
    const token = String(field(await hub.target.request('POST', 'auth/token/create', { body }), 'auth', 'client_token'))
    return visit(`${address}/ui/${path}`, { token, server })
  }

  async function plenum(line: string, input = ''): Promise<void> {
    let text = ''
    const output = new PassThrough().on('data', (chunk: Buffer) => (text += chunk.toString()))
    const io = { env: process.env, stdin: Readable.from([Buffer.from(input)]), stdout: output, stderr: output }
    expect(await run([...line.split(' '), '--hub', hub.folder, '--trust', '--yes'], io), text).toBe(0)
  }

  const add = (what: string, value: string) => plenum(`add ${what} --project trading`, value)
  const yaml = () => readFileSync(join(hub.folder, 'plenum.yaml'), 'utf8')
  const saveButtons = ({ page }: Visitor) => page.getByRole('button', { name: /^Save/ }).count()
  const preview = ({ page }: Visitor) => page.locator('.pasted tbody tr').allInnerTexts()

  async function versionOf(path: string): Promise<unknown> {
    return field(await hub.target.request('GET', `${hub.name}/metadata/airflow/${path}`), 'data', 'current_version')
  }

  async function paste(lines: readonly string[]): Promise<Visitor> {
    const person = await open('entries')
    await person.press('Paste .env')
    await person.choose('Project', 'trading')
    await person.type('Lines', lines.join('\n'))
    await person.sees('Imported as')
    return person
  }

  it('undeletes what `plenum remove` removed, and never declares it as external', async () => {
    const [text, data] = [yaml(), await hub.read('connections/trading/broker')]
    await plenum('remove broker')
    const removed = yaml()
    const person = await open('dev/connections/broker?project=trading')
    await person.press('Undelete')
    await person.inspects(server === 'local' ? /Also edits .*plenum\.yaml/ : 'will delete it: restore its declaration')
    await person.press('Undelete version 1')
    await person.sees('Secrets are hidden')
    expect([yaml(), await hub.read('connections/trading/broker')]).toEqual([server === 'local' ? text : removed, data])
    if (server === 'local') expect(await hub.plan()).toMatchObject({ changes: [], drifted: [], missing: [] })
  })

  it('refuses a connection without a type', async () => {
    await add('connection typed', 'http://api')
    const person = await open('dev/connections/typed')
    await person.type('Connection type', '')
    await person.key('Backspace')
    await person.press('Review changes')
    await person.inspects('conn_type is required')
    expect([await saveButtons(person), await versionOf('connections/trading/typed')]).toEqual([0, 1])
  })

  it('reveals and copies the value that `plenum set` wrote while the page was open', async () => {
    await add('connection changing', 'http://app:first@api')
    const person = await open('dev/connections/changing')
    const password = () => person.field('Password').inputValue()
    const clipboard = () => person.page.evaluate('navigator.clipboard.readText()')
    await person.press('Reveal Password')
    await expect.poll(password).toBe('first')
    await person.press('Hide Password')
    await plenum('set changing password', `${CANARY}-second`)
    await person.press('Reveal Password')
    await expect.poll(password).toBe(`${CANARY}-second`)
    await person.press('Hide Password')
    await plenum('set changing password', `${CANARY}-third`)
    await person.press('Copy Password')
    await expect.poll(clipboard).toBe(`${CANARY}-third`)
    await person.press('Copy as', 'URI')
    await expect.poll(clipboard).toBe(`http://app:${CANARY}-third@api/`)
  })

  it.each([
    ['changed', 2],
    ['added', 1],
  ])('says that an entry was %s although the first reply was lost', async (id, version) => {
    if (version > 1) await add(`variable ${id}`, 'old')
    const person = await open(`dev/variables/${id}?project=trading`)
    await person.enter('value', CANARY)
    await person.sees(`Save version ${version}`)
    await person.page.route('**/api/dev/change', (route) => route.fetch().then(() => route.abort()), { times: 1 })
    await person.press(`Save version ${version}`)
    await person.inspects('The change may have been saved')
    expect(await hub.read(`variables/trading/${id}`)).toEqual({ value: CANARY })
    await person.save(version)
    expect(await versionOf(`variables/trading/${id}`)).toBe(version)
  })

  it('names every pasted line that an unclosed quote takes in, and saves none of them', async () => {
    const person = await paste([
      `AIRFLOW_VAR_OPENED="${CANARY}`,
      `AIRFLOW_VAR_INSIDE=${CANARY}`,
      `AIRFLOW_VAR_CLOSING="${CANARY}"`,
      `AIRFLOW_VAR_SOUND=${CANARY}`,
      `AIRFLOW_VAR_LAST='${CANARY}`,
    ])
    expect(await preview(person)).toEqual([
      expect.stringMatching(/^1\s.*Skipped.*quote/s),
      expect.stringMatching(/^2\s.*Skipped.*quote/s),
      expect.stringMatching(/^3\s.*Skipped.*quote/s),
      expect.stringMatching(/^4\s.*variable sound/s),
      expect.stringMatching(/^5\s.*Skipped.*quote/s),
    ])
    await person.inspects('Review 1 entry')
    await person.press('Review 1 entry', 'Save version 1')
    await person.sees('You saved 1 entry')
    const ids = ['opened', 'inside', 'closing', 'sound', 'last']
    const stored = await Promise.all(ids.map((id) => hub.read(`variables/trading/${id}`)))
    expect(stored).toEqual([404, 404, 404, { value: CANARY }, 404])
  })

  it('refuses JDBC and SQLAlchemy URLs, in Paste and in New entry', async () => {
    const jdbc = `jdbc:postgresql://db:5432/orders?user=app&password=${CANARY}`
    const alchemy = `postgresql+psycopg2://app:${CANARY}@db:5432/orders`
    const person = await paste([`AIRFLOW_CONN_JAVA='${jdbc}'`, `AIRFLOW_CONN_ALCHEMY=${alchemy}`])
    expect(await preview(person)).toEqual([
      expect.stringMatching(/Skipped.*a JDBC URL/),
      expect.stringMatching(/Skipped.*a SQLAlchemy URL/),
    ])
    expect(await person.page.getByRole('button', { name: 'Review', disabled: true }).count()).toBe(1)
    await person.press('Cancel', 'New entry')
    await person.type('Name', 'foreign')
    await person.enter('URI or JSON', jdbc)
    await person.inspects('a JDBC URL')
    await person.enter('URI or JSON', alchemy)
    await person.inspects('a SQLAlchemy URL')
    await person.press('Cancel')
  })

  it('lists a removed variable under Deleted, and undeletes it', async () => {
    await add('variable limit', CANARY)
    const text = yaml()
    const person = await open('dev/variables/limit')
    await person.press('Delete', 'Delete version 1')
    await person.sees('Version 1 is deleted')
    expect(yaml().includes('limit')).toBe(server === 'hosted')
    await person.press('Entries')
    await person.page.getByRole('button', { name: /^Deleted/ }).press('Enter')
    await expect.poll(() => person.page.locator('[data-row]').allInnerTexts()).toEqual(['limit'])
    await person.press('limit', 'Undelete', 'Undelete version 1')
    await person.sees('Secrets are hidden')
    expect([yaml(), await hub.read('variables/trading/limit')]).toEqual([text, { value: CANARY }])
  })

  it('lists a variable under Deleted after `plenum remove`, also after an apply', async () => {
    await add('variable dropped', CANARY)
    await plenum('remove dropped')
    await plenum('remove symbols')
    await plenum('apply')
    const person = await open('entries?show=deleted')
    await person.sees('dropped')
    await person.sees('symbols')
    await person.press('dropped', 'Undelete', 'Undelete version 1')
    await person.sees('Secrets are hidden')
    expect(await hub.read('variables/trading/dropped')).toEqual({ value: CANARY })
  })

  it('saves nothing when a restored or pasted value is the current one', async () => {
    const uri = `postgres://app:${CANARY}@db:5432/orders?sslmode=require`
    await add('connection same', uri)
    await add('variable steady', CANARY)
    await plenum('set steady value', 'other')
    await plenum('set steady value', CANARY)
    const person = await paste([`AIRFLOW_CONN_SAME='${uri}'`, `AIRFLOW_VAR_STEADY=${CANARY}`])
    await person.press('Review 2 entries')
    await person.inspects('Nothing to save')
    expect([await person.page.getByText('Nothing to save').count(), await saveButtons(person)]).toEqual([2, 0])
    await person.press('Back', 'Cancel', 'steady', 'Restore version 1')
    await person.sees('Nothing to save')
    expect(await saveButtons(person)).toBe(0)
    expect([await versionOf('connections/trading/same'), await versionOf('variables/trading/steady')]).toEqual([1, 3])
  })

  it.each(['analytics', 'trading'])('pastes into %s after the list was filtered by it', async (project) => {
    const person = await open('entries')
    await person.type('Name, type, host, person or DAG', project)
    await person.press('Paste .env')
    await person.type('Lines', `AIRFLOW_VAR_OF_${project.toUpperCase()}=${CANARY}`)
    expect(await person.field('Project').inputValue()).toBe(project)
    await person.press('Review 1 entry', 'Save version 1')
    await person.sees('You saved 1 entry')
    expect(await hub.read(`variables/${project}/of_${project}`)).toEqual({ value: CANARY })
  })
})
