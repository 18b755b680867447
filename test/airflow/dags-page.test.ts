/**
 * Runs the examples in docs/guides/dags.md exactly as written: its plenum.yaml, its DAG and its shell commands. The
 * DAG's connections point to a test database and a test API. Each task must get the values that Plenum wrote to Vault.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import type { RunningDatabase } from '../support/database-process.helper.ts'
import { startPostgres } from '../support/postgres.helper.ts'
import { AIRFLOW_LINES, type AirflowLine, pythonOf, type Ran, run } from './airflow.helper.ts'
import { hubFolder } from './hub.helper.ts'

const root = join(import.meta.dirname, '../..')
const page = readFileSync(join(root, 'docs/guides/dags.md'), 'utf8')

/** Returns the code blocks whose info string is exactly `info`. */
const blocks = (info: string): string[] =>
  [...page.matchAll(/^```([^\n]*)\n([^]*?)^```$/gm)].flatMap(([, mark, text = '']) => (mark === info ? [text] : []))

const [helloDag = '', tasks = '', dag = ''] = blocks('python')
const [runHello = '', onYourMachine = '', whoAsks = '', uses = ''] = blocks('sh')
const importsOf = (line: AirflowLine): string => blocks(`python ${line}`).join('')

/** The rows of the page's table: code to avoid outside a task, and its replacement. */
const table = [...page.matchAll(/^\| (`.*) \| (.*) \|$/gm)].map(([, wrong = '', right = '']) => ({
  wrong: /`([^`]+)`/.exec(wrong)?.[1] ?? '',
  right: /`([^`]+)`/.exec(right)?.[1],
}))

/**
 * An extra task for the page's DAG. It makes the calls that the page describes only in prose, and the calls that are
 * expected to fail.
 */
const MORE = `
    @task
    def say(calls):
        said = []
        for call in calls:
            try:
                said.append(str(eval(call)))
            except Exception as error:
                said.append(str(error))
        return " | ".join(said)

    say(CALLS)
`
const MISSPELT = ['BaseHook.get_connection("shop_dbs")', 'Variable.get("shop_limit")']
const CALLS: Readonly<Record<AirflowLine, readonly string[]>> = {
  '3.4': [
    '__import__("airflow.sdk").sdk.Connection.get("shop_api").login',
    'Variable.get("shop_region", default="north")',
    ...MISSPELT,
  ],
  '2.11': ['Variable.get("shop_region", default_var="north")', ...MISSPELT],
}
const SAID: Readonly<Record<AirflowLine, readonly string[]>> = {
  '3.4': ['reports | north', "The conn_id `shop_dbs` isn't defined", 'Variable shop_limit not found'],
  '2.11': ['north', "The conn_id `shop_dbs` isn't defined", 'Variable shop_limit does not exist'],
}

const RATES: Readonly<Record<string, number>> = { '/EUR': 1.25, '/CHF': 1.5 }
const API_PASSWORD = 'of the "API", 100%'

const work = mkdtempSync(join(tmpdir(), 'plenum-dags-'))
const hub = hubFolder(work)
let api: Server
let database: RunningDatabase

beforeAll(async () => {
  const login = `Basic ${Buffer.from(`reports:${API_PASSWORD}`).toString('base64')}`
  api = createServer(({ headers, url = '' }, response) => {
    response.writeHead(headers.authorization === login ? 200 : 401).end(JSON.stringify(RATES[url]))
  })
  await new Promise<void>((resolve) => api.listen(0, '127.0.0.1', resolve))
  database = await startPostgres()
  await database.createDatabase('shop')
  await database.query('shop', 'CREATE TABLE orders AS SELECT generate_series(1, 42)')
  const { user, password, host, port } = database
  writeFileSync(join(work, 'plenum.yaml'), blocks('yaml').join(''))
  writeFileSync(
    join(work, '.env'),
    `SHOP_DB_URL=postgres://${user}:${password}@${host}:${port}/shop
SHOP_API_URL=http://127.0.0.1:${(api.address() as AddressInfo).port}
SHOP_API_PASSWORD='${API_PASSWORD}'
`,
  )
  mkdirSync(join(work, 'bin'))
  symlinkSync(join(root, 'bin/plenum.js'), join(work, 'bin/plenum'))
  mkdirSync(join(work, 'dags'))
  // Start the server on a free port first. The page's own `plenum up` then reuses it.
  await hub.up()
})
afterAll(async () => {
  await hub.down()
  await database.stop()
  await new Promise((resolve) => api.close(resolve))
  rmSync(work, { recursive: true, force: true })
})

/** Runs a shell script with this Airflow version and `plenum` on the PATH, as a user would. */
function shell(line: AirflowLine, script: string): Promise<Ran> {
  const folders = [join(work, 'bin'), dirname(pythonOf(line)), dirname(process.execPath), process.env['PATH'] ?? '']
  const airflow = { AIRFLOW_HOME: join(work, `airflow-${line}`), AIRFLOW__CORE__LOAD_EXAMPLES: 'False' }
  return run('sh', ['-e', '-c', script], { cwd: work, env: { ...hub.env, ...airflow, PATH: folders.join(delimiter) } })
}

describe.each(AIRFLOW_LINES)('docs/guides/dags.md with Airflow %s', (line) => {
  it('gives the tasks the values that Plenum wrote to Vault', async () => {
    const more = MORE.replace('CALLS', JSON.stringify(CALLS[line]))
    writeFileSync(join(work, 'dags/shop.py'), [importsOf(line), tasks, dag + more].join('\n\n'))
    const { status, out, errors } = await shell(line, onYourMachine)
    const log = `${out}${errors}`
    expect(status, log.slice(-4000)).toBe(0)
    for (const got of ['42', '1.25', '1.5', "['EUR', 'CHF']", '42 of 100 orders in eu'])
      expect(log).toContain(`Returned value was: ${got}`)
    expect(log).toContain(`${database.host}: EUR,CHF, warning at 0.8 in eu`)
    for (const said of SAID[line]) expect(log).toContain(said)
  })

  it('queries Vault at parse time only for the calls that the table warns about', async () => {
    const wrong = table.map(({ wrong: text }) => (text.endsWith(':') ? `${text} pass` : text))
    writeFileSync(join(work, 'dags/shop.py'), [importsOf(line), tasks, dag, ...wrong].join('\n'))
    const { status, out, errors } = await shell(line, `set -a; . .plenum/airflow.env; set +a\n${whoAsks}`)
    expect(status, errors.slice(-2000)).toBe(0)
    const [before, after] = [...out.matchAll(/^\d+$/gm)].map(Number)
    // The audit log has one entry for the request and one for the response.
    expect(Number(after) - Number(before)).toBe(2 * wrong.length)
  })
})

describe('docs/guides/dags.md', () => {
  it('shows what `plenum uses` prints for its DAG', async () => {
    writeFileSync(join(work, 'dags/shop.py'), [importsOf('3.4'), tasks, dag].join('\n\n'))
    const { status, out, errors } = await shell('3.4', uses)
    expect(status, errors).toBe(0)
    expect(blocks('text')).toContain(out)
  })

  it('runs its first example', async () => {
    const file = join(work, 'dags/hello.py')
    writeFileSync(file, helloDag)
    onTestFinished(() => rmSync(file))
    const { status, out, errors } = await shell('3.4', runHello)
    const log = `${out}${errors}`
    expect(status, log.slice(-4000)).toBe(0)
    expect(log).toContain('Returned value was: Hello from eu')
  })

  it('uses the replacements that the table recommends in its examples', () => {
    expect(table).toHaveLength(3)
    for (const { wrong, right = wrong } of table) expect(`${tasks}${dag}`).toContain(right)
  })

  it("quotes Airflow's error for a misspelt ID", () => {
    for (const said of AIRFLOW_LINES.flatMap((line) => SAID[line].slice(1))) expect(page).toContain(said)
  })
})
