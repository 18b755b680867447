/** Which values `plenum up` gives a clone, and which it takes from `--from` later. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { silent } from '../../../src/core/runtime/observer.ts'
import { openHub } from '../../../src/core/runtime/open-hub.ts'
import { fillClone } from '../../../src/features/adopt/index.ts'
import { commit, dagWith, IMAGE, project, useProjects, work, YES } from '../../support/adopt.helper.ts'
import { adoptAssumingTrial } from '../../support/assumed-trial.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'

useProjects()

const DAG = dagWith(
  'post(BaseHook.get_connection("sea"), Variable.get("gate_token"), os.environ["PIT_TOKEN"], os.environ["MILL_TOKEN"])',
)
const compose = (...lines: string[]): string =>
  `services:\n  scheduler:\n    ${IMAGE}\n    command: scheduler\n${lines.map((line) => `    ${line}\n`).join('')}`
const LITERALS = [
  'environment:',
  '  AIRFLOW_CONN_SEA: ftp://u:kanary-sea-4711@sea-db',
  '  AIRFLOW_VAR_GATE_TOKEN: kanary-gate-4711',
  '  PIT_TOKEN: kanary-pit-4711',
]
const FOR_HOST = `AIRFLOW_CONN_SEA=ftp://u:kanary-sea-4711@localhost
AIRFLOW_VAR_GATE_TOKEN=kanary-host-1
GATE_TOKEN=kanary-host-2
PIT_TOKEN=kanary-host-3
`
const REAL = 'AIRFLOW_VAR_GATE_TOKEN=kanary-gate-4711\nPIT_TOKEN=kanary-pit-4711\nMILL_TOKEN=kanary-mill-4711\n'

/** Adopts a project with this compose file and `.env`, and returns a clone without a `.env`. */
async function cloneOf(composeFile: string, dotenv: string) {
  const first = project({ '.gitignore': '.env\n', '.env': dotenv, 'compose.yaml': composeFile, 'dags/pit.py': DAG })
  commit(first)
  await adoptAssumingTrial(first, { ...YES, skip: ['database'] })
  commit(first)
  const cwd = `${first}-clone`
  execFileSync('git', ['clone', '-q', first, cwd])
  const run = (line: string, env = {}, input = '') =>
    runPlenum(line.split(' '), { cwd, env: { HOME: work, ...env }, input })
  onTestFinished(async () => void (await run('down')))
  return {
    cwd,
    run,
    write: (name: string, text: string) => writeFileSync(join(cwd, name), text),
    async show(...names: string[]) {
      const values: string[] = []
      for (const [id, ...field] of names.map((name) => name.split(' ')))
        values.push((await run(['show', id, '--reveal', ...field].join(' '))).stdout.trim())
      return values
    },
    async up(flags = '', env = {}) {
      const ran = await run(`up --detach --port 0 ${flags}`.trim(), env)
      expect(ran.stdout + ran.stderr).not.toContain('kanary')
      return ran
    },
    /** Fills from the file `given`, with `answer` in place of the prompt. Returns the warnings. */
    async take(answer: (names: readonly string[]) => Promise<boolean>) {
      const warnings: string[] = []
      const observer = { tell: (event) => void (event.kind === 'warning' && warnings.push(event.text)) }
      const hub = openHub({ hub: cwd, environment: 'dev' }, silent, 'unchecked')
      await fillClone(hub, { from: join(cwd, 'given'), port: 0, approveTaking: answer, observer, signal: YES.signal })
      return warnings.join('\n')
    },
  }
}

it.each([
  ['.env', [], ''],
  ['.env, which the containers load', ['env_file: .env'], ''],
  ['--from .env', [], '--from .env'],
  ["a teammate's .env", [], '--from ana/.env'],
  ['a shell that loaded .env', [], ''],
])('skips the lines that the containers never got in %s', async (source, lines, flags) => {
  const clone = await cloneOf(compose(...lines, ...LITERALS), 'AIRFLOW_UID=1000\n')
  mkdirSync(join(clone.cwd, 'ana'))
  clone.write(flags.split(' ')[1] ?? '.env', FOR_HOST)
  const env = source.includes('shell') ? { PIT_TOKEN: 'kanary-host-3' } : {}
  await clone.up(flags, env)
  expect(await clone.show('sea host', 'gate_token', 'PIT_TOKEN')).toEqual([
    'sea-db',
    'kanary-gate-4711',
    'kanary-pit-4711',
  ])
  expect((await clone.up(flags, env)).stderr).not.toMatch(/was not used|differ|not checked whether/)
})

it('prefers a file that was written for --from to git history', async () => {
  const clone = await cloneOf(compose(...LITERALS), 'AIRFLOW_UID=1000\n')
  clone.write('given', 'AIRFLOW_CONN_SEA=ftp://u:kanary-new@sea-2\nPIT_TOKEN=kanary-new\n')
  await clone.up('--from given')
  expect(await clone.show('sea host', 'PIT_TOKEN')).toEqual(['sea-2', 'kanary-new'])
})

it("says why it does not fall back to the host's line if a compose line cannot be built", async () => {
  const line = '  AIRFLOW_CONN_SEA: ftp://u:${SEA_PASSWORD}@sea-db'
  const clone = await cloneOf(compose('environment:', line), 'SEA_PASSWORD=kanary-sea-4711\n')
  clone.write('.env', FOR_HOST)
  expect(await clone.up()).toMatchObject({ status: 1, stderr: expect.stringContaining('did not use AIRFLOW_CONN_SEA') })
})

it('fills blank lines from a later source, but not a variable that was emptied', async () => {
  const clone = await cloneOf(compose('env_file: .env'), REAL)
  clone.write('.env', REAL.replaceAll(/=.*/g, '='))
  await clone.up()
  await clone.run('set MILL_TOKEN --yes', {}, 'kanary-own')
  clone.write('given', REAL)
  await clone.up('--from given --yes')
  const names = ['gate_token', 'PIT_TOKEN', 'MILL_TOKEN']
  expect(await clone.show(...names)).toEqual(['kanary-gate-4711', 'kanary-pit-4711', 'kanary-own'])
  expect((await clone.run('restore gate_token 1 --yes')).status).toBe(0)
  await clone.up('', { AIRFLOW_VAR_GATE_TOKEN: 'kanary-other' })
  expect(await clone.show('gate_token')).toEqual([''])
})

it('takes differing values only when confirmed, and never a replaced one or over a concurrent change', async () => {
  const clone = await cloneOf(compose('env_file: .env'), REAL)
  const names = ['gate_token', 'PIT_TOKEN', 'MILL_TOKEN']
  clone.write('given', REAL)
  await clone.up('--from given')
  clone.write('given', REAL.replaceAll(/(gate|pit)-4711/g, 'second'))
  for (const flags of ['--from given', '--from given --yes'])
    expect(await clone.up(flags)).toMatchObject({
      status: 0,
      stderr: expect.stringMatching(/already has for gate_token, PIT_TOKEN, although they differ.*\n.*in a terminal/),
    })
  await clone.take(async () => false)
  expect(await clone.show(...names)).toEqual(['kanary-gate-4711', 'kanary-pit-4711', 'kanary-mill-4711'])

  const taken = ['kanary-second', 'kanary-second', 'kanary-mill-4711']
  await clone.take(async (offered) => offered.join() === 'gate_token,PIT_TOKEN')
  expect(await clone.show(...names)).toEqual(taken)

  clone.write('given', REAL)
  expect((await clone.take(async () => true)).match(/was replaced in this Vault/g)).toHaveLength(2)
  expect(await clone.show(...names)).toEqual(taken)

  clone.write('given', 'PIT_TOKEN=kanary-third\n')
  const racing = async () => (await clone.run('set PIT_TOKEN --yes', {}, 'kanary-own')).status === 0
  expect(await clone.take(racing)).toContain('changed in Vault while this command ran')
  expect(await clone.show('PIT_TOKEN')).toEqual(['kanary-own'])
})

it('keeps its values, and fails, if the environment of --from cannot be read', async () => {
  const clone = await cloneOf(compose('env_file: .env'), REAL)
  clone.write('given', REAL)
  await clone.up('--from given')
  const text = readFileSync(join(clone.cwd, 'plenum.yaml'), 'utf8')
  const staging = '  staging: { vault: { address: "http://127.0.0.1:1" } }\n'
  clone.write('plenum.yaml', text.replace('environments:\n', `$&${staging}`))
  expect(await clone.up('--from staging')).toMatchObject({ status: 1 })
  expect(await clone.show('PIT_TOKEN')).toEqual(['kanary-pit-4711'])
})

it('lacks a placeholder until a source has the value, and takes a variable that is empty in the file of --from', async () => {
  const clone = await cloneOf(compose('env_file: .env'), REAL)
  clone.write('.env', 'PIT_TOKEN=your_api_key_here\nMILL_TOKEN=kanary-mill-4711\n')
  clone.write('given', "AIRFLOW_VAR_GATE_TOKEN=''\nPIT_TOKEN=<your-token>\n")
  expect(await clone.up('--from given')).toMatchObject({ status: 1, stderr: expect.stringContaining('  PIT_TOKEN\n') })
  expect(await clone.run('show gate_token --reveal')).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^\s*$/),
  })
  expect((await clone.run('verify --no-airflow')).status).toBe(1)
  await clone.run('down')
  expect((await clone.up('', { PIT_TOKEN: 'kanary-pit-4711' })).status).toBe(0)
  expect(await clone.show('PIT_TOKEN')).toEqual(['kanary-pit-4711'])
})

it("takes `changeme` only as the password of the project's own database", async () => {
  const lines = [
    'environment:',
    '  AIRFLOW_CONN_SEA: postgres://u:${SEA_PASSWORD}@sea-db',
    '  AIRFLOW_VAR_GATE_TOKEN: ${GATE_TOKEN}',
  ]
  const database = '  sea-db:\n    image: postgres:17\n    environment:\n      POSTGRES_PASSWORD: ${SEA_PASSWORD}\n'
  const clone = await cloneOf(
    compose(...lines) + database,
    'SEA_PASSWORD=kanary-sea-4711\nGATE_TOKEN=kanary-gate-4711\n',
  )
  clone.write('.env', 'SEA_PASSWORD=changeme\nGATE_TOKEN=changeme\n')
  expect((await clone.up()).status).toBe(1)
  expect(await clone.show('sea password', 'gate_token')).toEqual(['changeme', ''])
})

it('adopts a connection with a placeholder as it is', async () => {
  const sea = '{"conn_type": "http", "password": "kanary-sea-4711", "extra": {"api_key": "your_key_here"}}'
  const clone = await cloneOf(compose('env_file: .env'), `${REAL}AIRFLOW_CONN_SEA='${sea}'\n`)
  const first = { cwd: clone.cwd.replace(/-clone$/, ''), env: { HOME: work } }
  expect((await runPlenum(['show', 'sea', '--reveal', 'extra.api_key'], first)).stdout.trim()).toBe('your_key_here')
})

it('says that a value which was built from a variable does not follow it', async () => {
  const built = compose('environment:', '  AIRFLOW_CONN_SEA: ftp://u:${SEA_PASSWORD}@sea-db')
  const clone = await cloneOf(built, 'SEA_PASSWORD=kanary-sea-4711\n')
  await clone.up('', { SEA_PASSWORD: 'kanary-sea-4711' })
  const { stderr } = await clone.run('set SEA_PASSWORD --yes', {}, 'kanary-next')
  expect(stderr).toMatch(/sea keeps its value.*\n.*`plenum edit sea`/)
})
