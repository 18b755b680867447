/** Plenum finds values that are not in the project's files: in git's history, and in Airflow's database. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { adopt } from '../../../src/features/adopt/adopt.ts'
import {
  commit,
  composeWith,
  dagWith,
  filesOf,
  idsOf,
  plenumIn,
  project,
  SMALL,
  useProjects,
  whileUp,
  work,
  YES,
} from '../../support/adopt.helper.ts'
import { adoptAssumingTrial } from '../../support/assumed-trial.helper.ts'
import { createTables, encrypt, insert, makeKey } from '../../support/airflow-tables.helper.ts'
import { startPostgres } from '../../support/postgres.helper.ts'

useProjects()

const QUICK = { ...YES, skip: ['proof'] } as const
const DRY = { ...YES, dryRun: true }

it.each([
  ['with the history', [], 0],
  ['without the history', ['--depth=1'], 1],
])("sets up a colleague's clone %s, and changes no tracked file", async (_, how, status) => {
  const key = 'hF0Hb1mZ8Tq5JtS2cVYw1rX9uKkQ3nLzPpEoGd7AaBc='
  const env = (who: string) => `AIRFLOW_VAR_GATE_TOKEN=${who}-1\nPIT_TOKEN=${who}-2\nTIDE_PASSWORD=${who}-3\n`
  const folder = project({
    ...SMALL,
    '.gitignore': '.env\n',
    '.env': env('first'),
    'compose.yaml': composeWith(
      `AIRFLOW_CONN_TIDE: ftp://me:\${TIDE_PASSWORD}@tides\n      AIRFLOW_VAR_ZONE_TOKEN: shared-4\n      AIRFLOW__CORE__FERNET_KEY: ${key}`,
    ),
  })
  commit(folder)
  await adoptAssumingTrial(folder, { ...YES, except: ['AIRFLOW__CORE__FERNET_KEY'] })
  // As `doctor --fix` moves it to .env.
  const compose = filesOf(folder)['compose.yaml']?.replace(key, '${AIRFLOW__CORE__FERNET_KEY:?run plenum adopt}')
  writeFileSync(join(folder, 'compose.yaml'), compose ?? '')
  commit(folder)
  const clone = mkdtempSync(join(work, 'clone-'))
  execFileSync('git', ['clone', '-q', ...how, `file://${folder}`, clone])
  writeFileSync(join(clone, '.env'), env('second'))
  const before = filesOf(clone)
  expect(await plenumIn(clone, 'up')).toMatchObject({ status })
  expect(filesOf(clone)).toEqual({ ...before, '.env': expect.stringMatching(status === 0 ? key : /FERNET_KEY=\S{44}/) })
  if (status !== 0) {
    execFileSync('git', ['fetch', '-q', '--unshallow'], { cwd: clone })
    expect(await plenumIn(clone, 'up')).toMatchObject({ status: 0 })
  }
  const fields = [
    'gate_token --reveal value',
    'PIT_TOKEN --reveal value',
    'tide --reveal password',
    'zone_token --reveal value',
  ]
  const shown = await whileUp(clone, ...fields.map((one) => `show ${one}`))
  expect(shown).toMatch(/^second-1\s*second-2\s*second-3\s*shared-4\s*$/)
})

it("reads connections from Airflow's UI through the database's published port, after confirmation", async () => {
  const server = await startPostgres()
  onTestFinished(() => server.stop())
  const key = makeKey()
  const row = { conn_id: 'harbour', conn_type: 'postgres', password: encrypt(key, 'kanary'), is_encrypted: true }
  await server.createDatabase('airflow')
  await server.query('airflow', createTables('postgres', '3.3') + insert('postgres', 'connection', [row]))
  const url = `postgresql+psycopg2://${server.user}:${server.password}@postgres/airflow`
  const folder = project({
    '.env': `AIRFLOW__CORE__FERNET_KEY=${key}\n`,
    'compose.yaml': `${composeWith(`AIRFLOW__DATABASE__SQL_ALCHEMY_CONN: ${url}`)}  postgres:\n    image: postgres:16\n    ports: ["${server.port}:5432"]\n    volumes: [./data:/var/lib/postgresql/data]\n`,
    'data/PG_VERSION': '16\n',
    'dags/pit.py': dagWith('BaseHook.get_connection("harbour")'),
  })
  const consent = { obtain: async () => false, isWithheld: () => true }
  const dry = await adopt(folder, { ...DRY, consent })
  const unread = dry.notes.filter(({ kind }) => kind === 'database')
  expect(unread).toMatchObject([{ text: expect.stringContaining(`127.0.0.1:${server.port}`) }])
  expect(JSON.stringify(dry)).not.toMatch(new RegExp(`nowhere|${server.password}`))
  expect(idsOf(await adopt(folder, { ...QUICK, consent }))).toEqual([])
  const done = await adopt(folder, QUICK)
  expect([done.adopted, idsOf(done)]).toEqual([true, ['connection:harbour']])
  expect(await whileUp(folder, 'show harbour --reveal password')).toContain('kanary')
})
