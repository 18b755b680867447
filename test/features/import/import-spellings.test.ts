/**
 * Environment variable names are upper case, but Airflow ids need not be. `plenum import` must spell each id as the
 * DAGs next to the source do, find the same ids when run again, and lose none in the clean-up.
 */
import { spawnSync } from 'node:child_process'
import { chmodSync, chownSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { PLENUM_MAIN, runPlenum } from '../../support/plenum.helper.ts'

const TEXT = 'AIRFLOW_VAR_TIDE_TABLE=north\nAIRFLOW_CONN_PILOT_DB=postgres://pilot:secret@db.example.com/pilots\n'

let work = ''
beforeEach(() => {
  work = mkdtempSync(join(tmpdir(), 'plenum-spellings-'))
  mkdirSync(join(work, 'home'))
  put('.env', TEXT)
})
afterEach(() => rmSync(work, { recursive: true, force: true }))

function put(name: string, text: string): void {
  mkdirSync(join(work, name, '..'), { recursive: true })
  writeFileSync(join(work, name), text)
}

interface Document {
  readonly entries: readonly { readonly id: string; readonly notes: readonly { readonly text: string }[] }[]
  readonly outcome: { readonly application: { readonly done: readonly unknown[] }; readonly proof: readonly unknown[] }
}

/** Runs an import with `--json`. Fails unless the command exits with status 0. */
async function imported(...args: readonly string[]): Promise<Document> {
  const { status, stdout, stderr } = await runPlenum(['import', ...args, '--port', '0', '--yes', '--json'], {
    cwd: work,
    env: { HOME: join(work, 'home') },
  })
  expect(status, stderr).toBe(0)
  return JSON.parse(stdout) as Document
}

const ids = ({ entries }: Document): string[] => entries.map(({ id }) => id)

it.each([
  ['next to the source', 'dags'],
  ['in the Airflow home', 'home/airflow/dags'],
])('finds the DAGs %s, and imports each spelling that they use', async (_, folder) => {
  put(`${folder}/a.py`, 'Variable.get("TIDE_TABLE")')
  put(`${folder}/b.sql`, "select '{{ var.value.tide_table }}'")
  const first = await imported('env-file', '.env')
  expect(ids(first)).toEqual(['pilot_db', 'TIDE_TABLE', 'tide_table'])
  expect(first.outcome.proof).toHaveLength(3)
  expect(first.entries.map(({ notes }) => notes[0]?.text)).toEqual([
    "AIRFLOW_CONN_PILOT_DB is imported as pilot_db: cannot determine the id's capitalization, so lower case is assumed; pass --spelling upper to import it as PILOT_DB",
    `AIRFLOW_VAR_TIDE_TABLE is imported as TIDE_TABLE: ${folder}/a.py uses this spelling`,
    `AIRFLOW_VAR_TIDE_TABLE is imported as tide_table: ${folder}/b.sql uses this spelling`,
  ])
  const declared = readFileSync(join(work, 'plenum.yaml'), 'utf8')
  const again = await imported('env-file', '.env', '--spelling', 'upper')
  expect(ids(again)).toEqual(ids(first))
  expect(again.outcome.application.done).toEqual([])
  expect(readFileSync(join(work, 'plenum.yaml'), 'utf8')).toBe(declared)
  await imported('finish', 'env-file', '.env', '--remove')
  expect(readFileSync(join(work, '.env'), 'utf8')).toBe('')
})

it('marks the entries that come from environment variables, and no others', async () => {
  put('variables.json', '{ "berth": "north" }')
  await imported('env-file', '.env')
  await imported('airflow-export', 'variables.json')
  const declared = readFileSync(join(work, 'plenum.yaml'), 'utf8')
  expect(declared).toContain('berth: ')
  expect(declared.match(/\w+(?=: \{.* # plenum: case-insensitive$)/gm)).toEqual(['pilot_db', 'tide_table'])
})

it.each([[['typo']], [['pilot_db', 'typo']], [['LOG_LEVEL']]])(
  'imports nothing and fails with --only %j',
  async (only) => {
    put('.env', `${TEXT}LOG_LEVEL=info\n`)
    const args = [
      'import',
      'env-file',
      '.env',
      '--port',
      '0',
      '--yes',
      '--json',
      ...only.flatMap((one) => ['--only', one]),
    ]
    const { status, stdout } = await runPlenum(args, { cwd: work, env: { HOME: join(work, 'home') } })
    expect([status, JSON.parse(stdout).errors[0].code]).toEqual([1, 'entry-unknown'])
    expect(existsSync(join(work, 'plenum.yaml'))).toBe(false)
  },
)

it('imports what each --only names', async () => {
  const only = ['--only', 'tide_table', '--only', 'pilot_db']
  expect(ids(await imported('env-file', '.env', ...only))).toEqual(['pilot_db', 'tide_table'])
})

it('uses --spelling for ids that no DAG refers to', async () => {
  expect(ids(await imported('folder', '.', '--spelling', 'upper'))).toEqual(['PILOT_DB', 'TIDE_TABLE'])
})

it("adds the DAGs' spelling to a hub that already has the id in lower case", async () => {
  expect(ids(await imported('env-file', '.env'))).toEqual(['pilot_db', 'tide_table'])
  put('code/harbour/a.py', 'Variable.get("TIDE_TABLE")')
  expect(ids(await imported('env-file', '.env', '--dags', 'code'))).toEqual(['pilot_db', 'tide_table', 'TIDE_TABLE'])
  expect(readFileSync(join(work, 'plenum.yaml'), 'utf8')).toMatch(/ {2}harbour:\n {4}variables:\n {6}TIDE_TABLE:/)
})

/** The user ID to run the command as when the tests run as root, because root can read every folder. */
const UNPRIVILEGED = 65_534

it('skips an unreadable DAG folder unless it was specified explicitly', () => {
  put('dags/a.py', 'Variable.get("TIDE_TABLE")')
  chmodSync(join(work, 'dags'), 0)
  const isRoot = process.getuid?.() === 0
  if (isRoot) chownSync(work, UNPRIVILEGED, UNPRIVILEGED)
  const run = (...args: readonly string[]): ReturnType<typeof spawnSync> =>
    spawnSync(process.execPath, [PLENUM_MAIN, 'import', 'env-file', '.env', '--port', '0', '--dry-run', ...args], {
      cwd: work,
      env: { PATH: process.env['PATH'] ?? '', HOME: work },
      encoding: 'utf8',
      ...(isRoot ? { uid: UNPRIVILEGED, gid: UNPRIVILEGED } : {}),
    })
  const found = run()
  expect(found.stderr).toMatch(
    /^warning: dags cannot be read: EACCES.*; the DAGs at that path were not searched for connection and variable ids$/m,
  )
  expect(found.status).toBe(0)
  const named = run('--dags', 'dags')
  expect(named.stderr).toMatch(/^plenum: dags cannot be read: EACCES/m)
  expect(named.status).toBe(1)
})
