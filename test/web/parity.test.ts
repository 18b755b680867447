/**
 * Creates the same entries with `plenum add` and in the web UI, and compares the stored data and the output of
 * commands.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { beforeAll, describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { run } from '../../src/cli/run.ts'
import type { ApiReply } from '../../src/features/ui/actions.ts'
import type { ChangeRequest, ChangeResult, EntryChange } from '../../src/features/ui/routes/change.ts'
import { field } from '../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { CANARY, type Server, serve, useBrowser, visit, type Visitor } from './visitor.helper.ts'

useTeamsTarget()
useBrowser()

let hub: TeamsHub
let address: string

async function start(teams: string): Promise<void> {
  hub = await new TeamsHub().declare({ teams }).up()
  ;({ address } = await serve(hub.open()))
}

async function tokenWith(policy: string): Promise<string> {
  const body = { policies: [`plenum-${hub.name}-${policy}`], display_name: policy }
  return String(field(await hub.target.request('POST', 'auth/token/create', { body }), 'auth', 'client_token'))
}

async function open(policy: string, server: Server): Promise<Visitor> {
  return visit(`${address}/ui/entries`, { token: await tokenWith(policy), server })
}

async function plenum(line: string, { input = '', token = hub.target.token } = {}) {
  let text = ''
  const output = new PassThrough().on('data', (chunk: Buffer) => (text += chunk.toString()))
  const env = { ...process.env, VAULT_TOKEN: token }
  const io = { env, stdin: Readable.from([Buffer.from(input)]), stdout: output, stderr: output }
  const status = await run([...line.split(' '), '--hub', hub.folder, '--trust'], io)
  if (!line.startsWith('export')) expect(text).not.toContain(CANARY)
  return { status, text }
}

async function add(what: string, input: string): Promise<void> {
  expect(await plenum(`add ${what} --project trading --yes`, { input })).toMatchObject({ status: 0 })
}

const file = () => join(hub.folder, 'plenum.yaml')
const declared = (section: string) => parse(readFileSync(file(), 'utf8')).projects.trading[section]

/** Returns an entry's data and marks, without the details of who wrote them, how and when. */
async function stored(path: string) {
  const answer = await hub.target.request('GET', `${hub.name}/data/${path}`)
  expect(answer.status, path).toBe(200)
  const marks = Object.entries(field(answer, 'data', 'metadata', 'custom_metadata') as Record<string, string>).map(
    ([key, value]) => {
      if (!key.startsWith('plenum-change-')) return [key, key === 'source' ? '' : value.replace(/cli_|web_/, '')]
      const { fields, type, host, port } = JSON.parse(value)
      return [key, { fields: fields?.toSorted(), type, host, port }]
    },
  )
  return { data: field(answer, 'data', 'data'), marks: Object.fromEntries(marks) }
}

async function expectSameStored(...paths: string[]): Promise<void> {
  for (const path of paths)
    expect(await stored(path.replace('*', 'web'))).toEqual(await stored(path.replace('*', 'cli')))
}

/** Expects each command to produce the same output when `*` is replaced with `cli` and with `web`. */
async function expectSameOutput(...lines: string[]): Promise<void> {
  for (const line of lines) {
    const output = async (way: string) => {
      const { status, text } = await plenum(line.replaceAll('*', way))
      const plain = text.replaceAll(new RegExp(`${way}_`, 'gi'), '').replace(/written .* via [^;\n]*/, '')
      return {
        status,
        lines: plain
          .replaceAll(/\d+ (?:s|min)\b|\bnow\b/g, '')
          .replaceAll(/ +/g, ' ')
          .split('\n'),
      }
    }
    const added = await output('cli')
    expect(added.status, `${line}: ${added.lines.join('\n')}`).toBe(0)
    expect(await output('web'), line).toEqual(added)
  }
}

async function begin(person: Visitor, kind: string, name: string): Promise<void> {
  await person.press('Entries', 'New entry', kind)
  await person.choose('Project', 'trading')
  await person.type('Name', name)
}

async function paste(person: Visitor, lines: string, secret = ''): Promise<void> {
  await person.press('Entries', 'Paste .env')
  await person.choose('Project', 'trading')
  await person.type('Lines', lines)
  if (secret !== '') await person.type('Secret for other lines', secret)
}

const saved = (person: Visitor) => person.page.getByRole('dialog').first().waitFor({ state: 'detached' })

const URI = `postgresql://app:${CANARY}%2F@db:5432/orders?sslmode=require`
const JSON_TEXT = `{"conn_type":"my_api","host":"api","port":"443","login":"","password":"${CANARY}","extra":"{\\"a\\":{\\"b\\":1}}"}`

describe('in a local web UI, with `teams: apart`', () => {
  beforeAll(() => start('apart'))

  it('stores and declares the same as `add`, from a URI, fields, JSON and pasted lines', async () => {
    await add('connection cli_uri', URI)
    await add('connection cli_form --type my_api --host api --extra {"a":{"b":1}} --password-stdin', CANARY)
    await add('connection cli_json', JSON_TEXT)
    await add('variable cli_limit', CANARY)
    await add('secret cli_stripe', `{"KEY":"${CANARY}"}`)

    const person = await open('operator', 'local')
    await begin(person, 'Connection', 'web_uri')
    await person.inspects('Paste a connection URI')
    await person.enter('URI or JSON', URI)
    await person.press('Review changes')
    await person.sees(/Also declares what is new as external in .*plenum\.yaml/)
    expect(declared('connections')).not.toHaveProperty('web_uri')
    await person.save(1)

    await begin(person, 'Connection', 'web_form')
    await person.field('Type').selectOption('Other…')
    await person.enter('Custom type', 'my_api')
    await person.type('Host', 'api')
    await person.type('Password', CANARY)
    await person.enter('Extra as JSON', '{"a": {"b": 1}}')
    await person.save(1)

    await paste(
      person,
      `AIRFLOW_CONN_WEB_JSON='${JSON_TEXT}'\nAIRFLOW_VAR_WEB_LIMIT=${CANARY}\nKEY=${CANARY}`,
      'web_stripe',
    )
    await person.press('Review 3 entries')
    await person.inspects('Also declares what is new as external')
    await person.press('Save 3 entries')
    await saved(person)

    const connections = ['uri', 'form', 'json'].map((id) => `airflow/connections/trading/*_${id}`)
    await expectSameStored(...connections, 'airflow/variables/trading/*_limit', 'projects/trading/*_stripe')
    const external = { external: true }
    expect(declared('connections')).toMatchObject({
      cli_uri: external,
      web_uri: external,
      web_form: external,
      web_json: external,
    })
    expect([declared('variables').web_limit, declared('secrets').web_stripe]).toEqual([external, external])
    const catalog = await hub.target.request('GET', `${hub.name}/data/plenum/${hub.name}/catalog/trading`)
    expect(field(catalog, 'data', 'data', 'json')).toContain('web_stripe')
    await expectSameOutput('list *_', 'show *_uri', 'show trading/*_stripe', 'why *_json', 'remove *_limit --dry-run')
    expect(await hub.plan()).toMatchObject({ changes: [], drifted: [], unmanaged: [], missing: [] })
    expect(person.reads).toEqual([])
  })

  it('removes the declaration along with the entry, and restores it', async () => {
    await add('connection gone', URI)
    const person = await visit(`${address}/ui/dev/connections/gone`, { token: await tokenWith('operator') })
    await person.press('Delete')
    await person.sees(/Also edits .*plenum\.yaml/)
    await person.press('Delete version 1')
    await person.sees('Version 1 is deleted')
    expect(declared('connections')).not.toHaveProperty('gone')
    await person.page.goto(`${address}/ui/dev/look-up/connection/gone?project=trading`)
    await person.inspects(/deleted/)
    await person.press('Open the entry', 'Undelete', 'Undelete version 1')
    await person.sees('Secrets are hidden')
    await person.press('Look it up', 'Look up')
    await person.sees('Connection gone was found')
    expect(declared('connections').gone).toEqual({ external: true })
  })

  it('says that an entry was renamed during editing, and does not bring it back', async () => {
    await add('variable before', 'x')
    const person = await visit(`${address}/ui/dev/variables/before`, { token: await tokenWith('operator') })
    await person.enter('value', 'y')
    await person.sees('Save version 2')
    expect(await plenum('rename before after --yes')).toMatchObject({ status: 0 })
    await person.press('Save version 2')
    await person.sees('This entry was renamed')
    expect([await hub.read('variables/trading/before'), await hub.read('variables/trading/after')]).toEqual([
      404,
      { value: 'x' },
    ])
  })

  it('rejects and warns about the same input as `add`', async () => {
    const person = await open('edit-analytics', 'local')
    await person.press('New entry')
    await person.enter('Name', 'WAREHOUSE')
    await person.press('Review changes')
    await person.sees('differs only in case')
    await person.press('Back', 'Discard', 'Entries', 'New entry')
    await person.type('Name', 'spilled')
    await person.enter('URI or JSON', `postgres://app:12?${CANARY}@db/orders`)
    await person.inspects('does not contain a valid Airflow connection URI')
    await person.enter('URI or JSON', '{"host": "db"}')
    await person.sees('no conn_type')
    await person.press('Cancel', 'Paste .env')
    const lines = [
      `AIRFLOW_CONN_GCP='{"conn_type":"google_cloud_platform","extra":{"keyfile_dict":"{${CANARY}"}}'`,
      `AIRFLOW_VAR_CERT='-----BEGIN CERTIFICATE-----\n${CANARY}'`,
      'AIRFLOW_CONN_TYPO=postgress://db',
    ]
    await person.type('Lines', lines.join('\n'))
    await person.page.getByRole('button', { name: /^Review \d/ }).press('Enter')
    await person.inspects('extra.keyfile_dict is not a JSON object')
    for (const text of ['value contains truncated PEM data', 'did you mean postgres?']) await person.sees(text)
    await person.sees('Also declares what is new as external')
    await person.page.getByRole('button', { name: /^Save \d/ }).press('Enter')
    await saved(person)
    expect([await hub.read('connections/analytics/gcp'), await hub.read('variables/analytics/cert')]).toEqual([
      404, 404,
    ])
    expect(await hub.read('connections/analytics/typo')).toEqual({ conn_type: 'postgress', host: 'db', schema: '' })
  })

  it('edits plenum.yaml only for an entry that the token may write', async () => {
    await add('variable kept', 'a')
    await add('variable removed', 'a')
    expect(await plenum('remove removed --yes')).toMatchObject({ status: 0 })
    const before = readFileSync(file(), 'utf8')
    const entry = (id: string, project = 'trading') => ({ kind: 'variable', id, project }) as const
    const save = (id: string, project?: string): EntryChange => ({
      action: 'save',
      entry: entry(id, project),
      version: 0,
      fields: { value: { text: 'a' } },
    })
    const post = async (policy: string, request: ChangeRequest): Promise<ChangeResult> => {
      const response = await fetch(`${address}/api/dev/change`, {
        method: 'POST',
        headers: { 'X-Vault-Token': await tokenWith(policy), 'Content-Type': 'application/json', Origin: address },
        body: JSON.stringify(request),
      })
      return ((await response.json()) as ApiReply<ChangeResult>).result
    }
    /** Confirms the operator's review with another token. */
    const outcomeOf = async (policy: string, change: EntryChange) => {
      const digests = (await post('operator', { change })).entries.flatMap(({ digest }) => digest ?? [])
      return (await post(policy, { change, confirm: { digests, attempt: 'first' } })).entries[0]?.status
    }
    const changes: EntryChange[] = [
      save('loose'),
      save('../trading/loose', 'analytics'),
      { action: 'remove', entries: [entry('kept')] },
      { action: 'restore', entries: [{ ...entry('removed'), version: 1 }] },
    ]
    for (const policy of ['read', 'read-trading', 'edit-analytics'])
      for (const change of changes) expect(await outcomeOf(policy, change), policy).toBe('refused')
    expect(readFileSync(file(), 'utf8')).toBe(before)
    expect(await Promise.all(['loose', 'kept', 'removed'].map((id) => hub.read(`variables/trading/${id}`)))).toEqual([
      404,
      { value: 'a' },
      404,
    ])
    expect(await outcomeOf('replace-trading', save('loose'))).toBe('saved')
    expect(declared('variables').loose).toEqual({ external: true })
  })
})

describe('in a company’s web UI', () => {
  it('lets a single-project user add an undeclared entry that fails no pipeline and `declare` picks up', async () => {
    await start('together')
    const [cli, web] = ['project_trading_cli_db', 'project_trading_web_db']
    await add(`connection ${cli}`, URI)
    const statuses = async () => {
      const results = []
      for (const line of ['plan --exit-code', 'status', 'verify', 'list', 'apply --yes'])
        results.push(await plenum(line))
      return results
    }
    const before = await statuses()
    const text = readFileSync(file(), 'utf8')

    const person = await open('edit-trading', 'hosted')
    await begin(person, 'Connection', 'orders')
    await person.key('Enter')
    await person.sees('can add ids that start with project_trading_')
    await person.type('URI or JSON', URI)
    await person.enter('Name', web)
    await person.press('Review changes')
    await person.sees(`plenum declare connection:${web}`)
    await person.save(1)
    await person.inspects('This entry is not in plenum.yaml yet')
    expect(readFileSync(file(), 'utf8')).toBe(text)

    const token = await tokenWith('read-trading')
    expect((await plenum('list', { token })).text).toContain(web)
    const after = await statuses()
    expect(after.map(({ status }) => status)).toEqual(before.map(({ status }) => status))
    for (const { text: said } of after)
      expect(said).toMatch(/created in a UI and not yet declared in plenum.yaml[^]*plenum declare/)
    expect(after[2]?.text).toContain('(verified)')
    // The apply has published an index that lists the entry, so the change list is no longer needed.
    await hub.target.request('DELETE', `${hub.name}/metadata/plenum/${hub.name}/catalog/trading/changes`)
    expect((await plenum('list', { token })).text).toContain(web)
    await expectSameStored('airflow/connections/project_trading_*_db')
    await expectSameOutput('why project_trading_*_db', 'export connections project_trading_*_db')

    await hub.write(`connections/${web}`, { conn_type: 'postgres', username: CANARY })
    expect(await plenum('verify')).toMatchObject({ status: 0, text: expect.stringContaining('(1 warning)') })
    expect(await plenum('declare --yes')).toMatchObject({ status: 0 })
    expect(declared('connections')[web]).toEqual({ external: true })
    expect((await plenum('list')).text).toMatch(new RegExp(`${web} +2 `))
    expect((await plenum('verify')).status).toBe(1)
    expect((await plenum('declare')).text).toContain('nothing to declare')
  })

  it('writes the team’s copy with `teams: moving`', async () => {
    await start('moving')
    await add('variable cli_limit', CANARY)
    const person = await open('edit', 'hosted')
    await paste(person, `AIRFLOW_VAR_WEB_LIMIT=${CANARY}`)
    await person.press('Review 1 entry')
    await person.inspects('plenum declare variable:web_limit')
    await person.press('Save version 1')
    await saved(person)
    await expectSameStored('airflow/variables/*_limit', 'airflow/variables/trading/*_limit')
    expect(await hub.plan()).toMatchObject({ changes: [], drifted: [], blocked: [] })

    await begin(person, 'Variable', 'cli-limit')
    await person.key('Enter')
    await person.enter('value', 'a')
    await person.sees('cli_limit already exists, and differs only in case or in - and _')
  })
})

describe('environment variables', () => {
  beforeAll(async () => {
    await start('apart')
    await add('connection orders', URI)
    const written = parse(readFileSync(file(), 'utf8'))
    written.projects.trading.env_vars = {
      DBT_PASSWORD: { connection: 'orders', field: 'password' },
      DBT_PORT: { connection: 'orders', field: 'port' },
      DBT_ROLE: { connection: 'orders', field: 'extra.role' },
      BROKER_HOST: { connection: 'broker', field: 'host' },
      EXCHANGE_KEY: { secret: 'exchange', field: 'key' },
      KEY_FILE: { secret: 'exchange', field: 'key', as: 'file' },
    }
    written.projects.analytics.env_vars = { BI_TOKEN: { secret: 'dashboards', field: 'token' } }
    await hub.declare({ projects: JSON.stringify(written.projects) }).apply()
  })

  it('are found by name in the list, on the entry and in Lookup', async () => {
    const person = await open('edit-trading', 'hosted')
    await person.inspects('password of orders')
    await person.type('Name, type, host, person or DAG', 'dbt_pass')
    await person.press('DBT_PASSWORD')
    await person.inspects('DBT_PASSWORD from the field password')
    await person.sees('plenum test -e dev --project trading orders')
    await person.sees(/After a change, .*DBT_PASSWORD.*restart Airflow/)
    await person.press('Lookup')
    expect(person.reads).toEqual([])
    await person.enter('conn_id', 'DBT_ROLE')
    await person.inspects("Airflow does not get Vault's value for environment variable DBT_ROLE")
    await person.sees('It has no value in dev')
  })

  it('are pasted into the fields that serve them, in the chosen project only', async () => {
    const person = await visit(`${address}/ui/entries`, { token: hub.target.token })
    await paste(
      person,
      `DBT_PASSWORD=${CANARY}2\nDBT_PORT=6543\nEXCHANGE_KEY=k\nKEY_FILE=/k\nBROKER_HOST=h\nBI_TOKEN=t`,
    )
    await person.inspects('password of orders')
    for (const text of ["a file's path", 'broker is set in plenum.yaml', 'Project analytics lists'])
      await person.sees(text)
    await person.press('Review 2 entries')
    await person.inspects('Running programs keep the old DBT_PASSWORD, DBT_PORT')
    await person.press('Save 2 entries')
    await saved(person)
    expect(await hub.read('connections/trading/orders')).toMatchObject({
      login: 'app',
      password: `${CANARY}2`,
      port: 6543,
    })
    expect((await stored('projects/trading/exchange')).data).toEqual({ key: 'k' })

    await paste(person, 'DBT_ROLE=etl\nAIRFLOW_CONN_ORDERS=postgres://new?sslmode=require')
    await person.press('Review 1 entry', 'Save version 3')
    await saved(person)
    expect(await hub.read('connections/trading/orders')).toEqual({
      conn_type: 'postgres',
      host: 'new',
      schema: '',
      extra: { sslmode: 'require', role: 'etl' },
    })

    await hub.write('connections/trading/orders', { conn_type: 'postgres', extra: '{"sslmode":"require"}' })
    await paste(person, 'DBT_ROLE=etl')
    await person.press('Review 1 entry')
    await person.page.getByRole('button', { name: /^Save version/ }).press('Enter')
    await saved(person)
    expect(await hub.read('connections/trading/orders')).toEqual({
      conn_type: 'postgres',
      extra: '{"sslmode":"require","role":"etl"}',
    })
  })

  it.each([
    ['FIRST', 'local', 'Also declares what is new as external'],
    ['SECOND', 'local', 'Also declares what is new as external'],
    ['THIRD', 'hosted', 'plenum declare'],
  ] as const)('lists the new name %s only locally (%s)', async (name, server, text) => {
    const person = await open('edit-trading', server)
    await paste(person, `${name}=${CANARY}\nPATH=/bin`)
    await person.inspects('PATH is reserved')
    await person.press('Review 1 entry')
    await person.inspects(text)
    await person.page.getByRole('button', { name: /^Save/ }).click()
    await saved(person)
    expect(declared('env_vars')[name]).toEqual(server === 'local' ? { external: true } : undefined)
    await plenum('up --yes')
    const list = await hub.target.request('GET', `${hub.name}/data/plenum/${hub.name}/env-vars/team-trading`)
    expect(list.json.data.data.json.includes(name)).toBe(server === 'local')
  })
})
