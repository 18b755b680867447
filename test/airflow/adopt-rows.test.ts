/** What `adopt`, `import finish` and `remove` do with the rows of a real Airflow without containers. The steps build on each other. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { dirname, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { dagWith, project, useProjects } from '../support/adopt.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { AIRFLOW_LINES, inTurn, MIGRATE, pythonOf, run } from './airflow.helper.ts'

useProjects()

const FILES = {
  'dags/pit.py': dagWith('Variable.set("refresh_token", renew())\nVariable.keys(prefix="feed_")'),
  'init.sh': 'airflow connections add seeded --conn-uri "$URI"\nairflow variables set seed_token "$TOKEN"\n',
}
const SECRETS = ['api_token', 'feed_token', 'refresh_token', 'seed_token']

describe.each(AIRFLOW_LINES)('Airflow %s', (line) => {
  const python = pythonOf(line)
  // Before 3.3, the Connections page lists only rows.
  const connections = line === '2.11' ? ['harbour', 'seeded'] : ['seeded']
  const KEPT = [...connections, 'feed_token', 'refresh_token', 'region', 'seed_token']
  let cwd: string
  let env: Record<string, string>

  const rows = (): string[] => {
    using database = new DatabaseSync(join(env.AIRFLOW_HOME, 'airflow.db'), { readOnly: true })
    const ids = (sql: string): string[] =>
      database
        .prepare(sql)
        .all()
        .map(({ id }) => `${id}`)
        .sort()
    return [...ids('SELECT conn_id AS id FROM connection'), ...ids('SELECT key AS id FROM variable')]
  }
  const plenum = async (words: string | string[], { input = '', ...more }: Record<string, string> = {}) => {
    const args = typeof words === 'string' ? words.split(' ') : words
    const { status, stdout, stderr } = await runPlenum(args, { cwd, env: { ...env, ...more }, input })
    expect(stdout + stderr).not.toContain('kanary')
    return { status, text: stdout + stderr }
  }
  /** Runs a command in a shell that has Airflow's settings, while Vault is up. */
  const inRun = (words: string, more?: Record<string, string>) =>
    plenum(['run', '--', process.execPath, join(import.meta.dirname, '../../bin/plenum.js'), ...words.split(' ')], more)
  const inDatabase = async (key: string): Promise<string> => {
    const code = `from airflow.models import Variable; print("got", repr(Variable.get("${key}")))`
    return /^got (.*)/m.exec((await run(python, ['-c', code], { cwd, env })).out)?.[1] ?? ''
  }

  beforeAll(async () => {
    cwd = project(FILES)
    env = {
      AIRFLOW_HOME: project({}),
      AIRFLOW__DATABASE__LOAD_DEFAULT_CONNECTIONS: 'False',
      HOME: project({}),
      PATH: `${dirname(python)}:${process.env['PATH']}`,
    }
    const fill = inTurn(
      MIGRATE,
      ['variables', 'set', 'region', 'north'],
      ...SECRETS.map((key) => ['variables', 'set', key, `kanary-${key}`]),
      ...['harbour', 'seeded'].map((id) => ['connections', 'add', id, '--conn-uri', 'ftp://me:kanary@harbour.invalid']),
    )
    expect((await run(python, fill, { cwd, env })).status).toBe(0)
  })

  it('moves only secrets that no code writes, and keeps the rows while an Airflow runs without Vault', async () => {
    // Stands in for a scheduler: only its command line and its variables matter.
    const old = spawn(python, [join(project({ airflow: 'input()' }), 'airflow'), 'scheduler'], { cwd, env })
    onTestFinished(() => void old.kill())
    const before = rows()
    const { status, text } = await plenum('adopt --yes')
    old.kill()
    await once(old, 'exit')
    expect([status, rows()], text).toEqual([0, before])
    expect(text).toMatch(/were not deleted: Vault is not configured in process \d+/)
    expect(text).toContain("look like settings, so they stay in Airflow's database: region.")
    expect(text).toMatch(/init.sh:1 writes connection seeded.*`plenum edit connection:seeded`[^]*Changed \d file/)
    expect(readFileSync(join(cwd, 'plenum.yaml'), 'utf8').match(/\w+_token|region/g)).toEqual([
      'api_token',
      'feed_token',
    ])
  })

  it('deletes the rows that nothing needs, and then has nothing to do', async () => {
    // Another program takes the port that Vault had.
    const { url } = JSON.parse(readFileSync(join(cwd, '.plenum/credentials/dev/airflow/backend_kwargs.json'), 'utf8'))
    const other = createServer((socket) => socket.destroy()).listen(Number(new URL(url).port), '127.0.0.1')
    other.on('error', (error) => expect(error).toMatchObject({ code: 'EADDRINUSE' }))
    onTestFinished(() => void other.close())
    const { status, text } = await plenum('adopt --yes')
    expect(/were not deleted[^]{0,400}/.exec(text)?.[0]).toBeUndefined()
    expect([status, rows()], text).toEqual([0, KEPT])
    expect(text).toMatch(/rows for feed_token stay .* dags\/pit.py:\d+ lists the rows/)
    expect((await plenum('adopt --dry-run')).status).toBe(0)
  })

  it('keeps a listed row in `import finish`, and takes a setting for no failure', async () => {
    const { status, text } = await plenum('import finish airflow-db --only feed_token --only region --remove --yes')
    expect([status, rows()], text).toEqual([0, KEPT])
    expect(text).toContain('lists the rows')
  })

  it('asks Airflow for a row before a removal', async () => {
    // Without --yes, each command stops after its plan.
    expect((await inRun('remove feed_token')).text).toContain("Airflow's database has a row for feed_token, and")
    expect((await inRun('remove api_token')).text).not.toContain('a row')
    // Now Airflow cannot be asked, but the undo record knows of one row.
    expect((await plenum('remove feed_token')).text).toContain("if Airflow's database has a row")
    expect((await plenum('remove api_token')).text).not.toContain('a row')
  })

  it('hands no variable back if Airflow cannot be reached, or its environment would override the row', async () => {
    const handBack = 'remove variable:feed_token --to-database --yes'
    expect(await plenum(handBack)).toEqual({ status: 1, text: expect.stringContaining('--reveal | python -c') })
    const overridden = await inRun(handBack, { AIRFLOW_VAR_FEED_TOKEN: 'other' })
    expect(overridden).toEqual({ status: 1, text: expect.stringContaining('AIRFLOW_VAR_FEED_TOKEN') })
    expect((await plenum('remove seeded --to-database --yes')).status).toBe(2)
    expect((await plenum('show feed_token')).status).toBe(0)
  })

  it("hands a variable back with Vault's value, and leaves it declared for other environments", async () => {
    const file = join(cwd, 'plenum.yaml')
    const before = readFileSync(file, 'utf8')
    onTestFinished(() => writeFileSync(file, before))
    writeFileSync(file, before.replace(/^environments:\n/m, '$&  prod: { vault: embedded }\n'))
    await plenum('set feed_token --yes', { input: 'kanary-né\nw' })
    await plenum('add variable fresh --yes', { input: 'kanary-fresh' })
    for (const key of ['feed_token', 'fresh']) {
      const { status, text } = await inRun(`remove variable:${key} --to-database --yes`)
      expect(status, text).toBe(0)
    }
    expect([await inDatabase('feed_token'), await inDatabase('fresh')]).toEqual(["'kanary-né\\nw'", "'kanary-fresh'"])
    expect((await plenum('list')).text).not.toMatch(/feed_token|fresh/)
    expect(readFileSync(file, 'utf8')).toMatch(/feed_token: null[^]*feed_token:/)
  })

  it("restores the rows with Vault's values, and only into the database that had them", async () => {
    await plenum('set api_token --yes', { input: 'kanary-newer' })
    const elsewhere = await plenum('adopt --undo --yes', { AIRFLOW_HOME: project({}) })
    expect(elsewhere).toEqual({ status: 1, text: expect.stringContaining('set AIRFLOW_HOME') })
    const { status, text } = await plenum('adopt --undo --yes')
    expect([status, rows()], text).toEqual([0, expect.arrayContaining(['harbour', 'api_token'])])
    expect(await inDatabase('api_token')).toBe("'kanary-newer'")
  })
})
