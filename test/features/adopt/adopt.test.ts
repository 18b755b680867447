/** Tests `plenum adopt` on the example project, and on small projects with other layouts. */
import {
  appendFileSync,
  chmodSync,
  existsSync,
  readdirSync,
  readlinkSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { parse } from 'yaml'
import { adopt } from '../../../src/features/adopt/adopt.ts'
import { fixFindings } from '../../../src/features/adopt/fix/fix.ts'
import { undoAdoption } from '../../../src/features/adopt/undo/undo.ts'
import { describeFailure } from '../../../src/base/findings/failure.ts'
import { startTestServer } from '../../../src/api/testing.ts'
import {
  commit,
  composeWith,
  DIRTY,
  EMPTY_KEY,
  filesOf,
  IMAGE,
  plenumIn,
  project,
  SMALL,
  useProjects,
  work,
  YES,
} from '../../support/adopt.helper.ts'
import { adoptAssumingTrial } from '../../support/assumed-trial.helper.ts'

useProjects()

it('adopts the example without showing a value, changes nothing the second time, and can be undone', async () => {
  const folder = project()
  const before = filesOf(folder)
  expect((await adoptAssumingTrial(folder, { ...YES, approve: async () => false })).status).toBe('declined')
  expect([filesOf(folder), readdirSync(folder).includes('.plenum')]).toEqual([before, false])

  const done = await adoptAssumingTrial(folder, YES)
  expect(JSON.stringify(done)).not.toMatch(/[a-z]-example-|dev-only-token|hF0Hb1mZ|correct horse/)
  expect(done.proof?.isVerified).toBe(true)
  const after = filesOf(folder)
  expect(
    Object.values(after)
      .join()
      .match(/[a-z]+-example-|dev-only-token/g),
  ).toBeNull()
  expect(done.secrets?.stayed).toEqual([])
  for (const path of Object.keys(before).filter((one) => one.endsWith('.py'))) expect(after[path]).toBe(before[path])
  expect(readdirSync(folder, { recursive: true }).join()).not.toContain('seal.key')

  expect((await adoptAssumingTrial(folder, YES)).status).toBe('unchanged')
  appendFileSync(join(folder, 'docker-compose.yml'), '# later\n')
  expect((await undoAdoption(folder, YES)).left).toEqual([])
  expect(filesOf(folder)).toEqual({
    ...before,
    'docker-compose.yml': `${before['docker-compose.yml']}# later\n`,
  })
}, 120_000)

it('undoes two adoptions that changed the same files', async () => {
  const folder = project(SMALL)
  const succeeds = async (...flags: string[]) => {
    const { status, text } = await plenumIn(folder, 'adopt', '--yes', ...flags)
    expect(status, text).toBe(0)
  }
  await succeeds('--skip', 'database')
  writeFileSync(join(folder, 'variables.json'), '{"late_token": "kanary-5"}')
  await succeeds('--skip', 'database')
  expect(filesOf(folder)['plenum.yaml']).toContain('late_token')
  await succeeds('--undo')
  expect(filesOf(folder)).toMatchObject(SMALL)
  expect(Object.keys(filesOf(folder))).not.toContain('plenum.yaml')
})

it('keeps BOMs and line endings, and changes no file if one is edited during the prompt', async () => {
  const files = Object.fromEntries(
    Object.entries({ ...SMALL, 'variables.json': '{"row_token": "kanary"}\n' }).map(([path, text]) => [
      path,
      `\uFEFF${text.replaceAll('\n', '\r\n')}`,
    ]),
  )
  const folder = project(files)
  expect(JSON.stringify(await adoptAssumingTrial(folder, YES))).not.toContain('kanary')
  const after = filesOf(folder)
  for (const path of Object.keys(files)) expect(after[path]).toMatch(/^\uFEFF(?:.*\r\n)*$/)
  expect(after['.env']).not.toContain('kanary')
  expect(after['compose.yaml']).toMatch(/\/run\/plenum[^]*openbao/)
  await undoAdoption(folder, YES)
  expect(filesOf(folder)).toEqual(files)

  writeFileSync(join(folder, '.env'), 'PIT_TOKEN=kanary-5\n')
  const edit = async (): Promise<boolean> => {
    appendFileSync(join(folder, '.env'), 'TZ=UTC\n')
    return true
  }
  await expect(adoptAssumingTrial(folder, { ...YES, overwrite: true, approve: edit })).rejects.toMatchObject({
    code: 'finish-file-changed',
  })
  expect(filesOf(folder)).toEqual({ ...files, '.env': 'PIT_TOKEN=kanary-5\nTZ=UTC\n' })
})

it.each([
  ['another secret store', '    environment: [AIRFLOW__SECRETS__BACKEND=own.Backend]\n'],
  ['in the service db', '  db:\n    extends: scheduler\n    image: postgres:16\n'],
  ["which would contain Vault's keys", `    volumes: ["${work}:/host"]\n`],
])('leaves settings, values and code unchanged when it reports "%s"', async (why, lines) => {
  const folder = project({ ...SMALL, 'compose.yaml': SMALL['compose.yaml'] + lines })
  const { files, remarks } = await adopt(folder, { ...YES, dryRun: true })
  expect(remarks.map(({ text }) => text).join()).toContain(why)
  expect(files.map(({ path }) => path)).toEqual(['plenum.yaml'])
})

it.each([
  ['secrets', ['compose.yaml', 'plenum.yaml']],
  ['wiring', ['plenum.yaml']],
  ['code', ['.env', 'compose.yaml', 'plenum.yaml']],
] as const)('does not remove a value that code reads when the %s step is skipped', async (step, changed) => {
  const folder = project(SMALL)
  const { files, proof } = await adopt(folder, { ...YES, skip: [step] })
  expect([files.map(({ path }) => path), proof?.isVerified]).toEqual([changed, true])
  expect(filesOf(folder)['.env']).toContain('PIT_TOKEN=kanary-2')
})

it('edits YAML lists and flow mappings, and keeps a dev server that another service uses', async () => {
  const folder = project({
    'compose.yaml': `services:
  vault: { image: "hashicorp/vault:1.15" }
  shop: { image: "shop:1", depends_on: [vault] }
  web: { ${IMAGE}, environment: { PIN: kanary }, networks: [back] }
  scheduler:
    ${IMAGE}
    depends_on:
    - vault
    environment:
    - 'AIRFLOW__SECRETS__BACKEND_KWARGS={"url": "http://vault:8200", "token": "kanary"}'
    - TZ=UTC # stays
`,
  })
  expect(JSON.stringify(await adopt(folder, YES))).not.toContain('kanary')
  const text = filesOf(folder)['compose.yaml'] ?? ''
  expect(text).toContain('environment:\n    - TZ=UTC # stays\n')
  expect(parse(text).services.scheduler.depends_on).not.toHaveProperty('vault')
  expect(parse(text)).toMatchObject({
    services: {
      vault: {},
      web: { environment: { PIN: 'kanary' } },
    },
  })
})

it('leaves the code of a DAG-only repository, and takes the Airflow version that its files indicate', async () => {
  const code = 'from airflow import DAG\nfrom airflow.decorators import task\nfrom airflow.models import Variable\n'
  const folder = project({
    'dags/a.py': `${code}URL = Variable.get("url")\n@task\ndef tell():\n    post(URL)\n`,
    'images/worker/Dockerfile': 'FROM apache/airflow:2.8.4\n',
  })
  const before = filesOf(folder)
  const { left } = await adopt(folder, YES)
  expect([filesOf(folder), left[0]?.commands[0]]).toEqual([before, 'plenum adopt --allow-dirty --skip wiring'])
  await adopt(folder, { ...YES, skip: ['wiring'] })
  const after = filesOf(folder)
  expect(after['dags/a.py']).toBe(before['dags/a.py'])
  expect(parse(after['plenum.yaml'] ?? '')).toMatchObject({ airflow: { version: '2.8' } })
  expect(left[0]?.text).toContain('Airflow is not connected to Vault yet')
  expect((await adopt(folder, YES)).status).toBe('unchanged')
  await undoAdoption(folder, YES)
  expect(filesOf(folder)).toEqual(before)
  await expect(adopt(project({ 'notes.txt': '' }), YES)).rejects.toMatchObject({ code: 'doctor-no-airflow' })
})

it('wires a chart to an external Vault, but not while that Vault has a different value', async () => {
  const server = await startTestServer()
  onTestFinished(() => server.close())
  vi.stubEnv('VAULT_TOKEN', server.rootToken.reveal())
  onTestFinished(() => void vi.stubEnv('VAULT_TOKEN', undefined))
  await fetch(`${server.address}/v1/secret/data/airflow/variables/pit_token`, {
    method: 'POST',
    headers: { 'x-vault-token': server.rootToken.reveal() },
    body: '{"data": {"value": "another"}}',
  })
  const files = {
    'dags/pit.py': SMALL['dags/pit.py'],
    'values.yaml': 'executor: CeleryExecutor\nenv:\n  - { name: AIRFLOW_VAR_PIT_TOKEN, value: ours }\n',
    'plenum.yaml': `version: 1\nhub: own\nairflow: { version: "3.3", provider: "4.8" }\nenvironments:\n  dev: { vault: { address: "${server.address}" } }\nprojects: { pit: {} }\n`,
  }
  const folder = project(files)
  await expect(adopt(folder, YES)).rejects.toMatchObject({ code: 'adopt-not-in-vault' })
  expect(filesOf(folder)).toEqual(files)
  expect(await adopt(folder, { ...YES, overwrite: true })).toMatchObject({ adopted: false, left: [{ kind: 'wiring' }] })
  expect(filesOf(folder)['values.plenum.yaml']).toContain('backend_kwargs_cmd: cat /var/run/plenum/')
  expect(filesOf(folder)['values.yaml']).toContain('name: plenum-airflow')
  expect(filesOf(folder)['plenum.yaml']).toContain('backend: plenum')
  expect((await adopt(folder, YES)).status).toBe('unchanged')
})

it('restores .dockerignore and leaves no .plenum for an image if it is interrupted', async () => {
  const files = { ...SMALL, Dockerfile: 'FROM scratch\n', '.dockerignore': 'logs\n' }
  const folder = project(files)
  commit(folder)
  const controller = new AbortController()
  const tell = () => {
    if (existsSync(join(folder, '.plenum'))) controller.abort(new Error('interrupted'))
  }
  const quick = { ...YES, skip: ['proof'] }
  await expect(adopt(folder, { ...quick, observer: { tell }, signal: controller.signal })).rejects.toThrow(
    'interrupted',
  )
  expect(existsSync(join(folder, '.plenum'))).toBe(false)
  expect(filesOf(folder)).toEqual(files)

  expect((await adopt(folder, quick)).status).toBe('done')
  expect(filesOf(folder)['.dockerignore']).toBe('logs\n.plenum\n')
})

it.each([{ Dockerfile: 'FROM scratch\n' }, { '.dockerignore': 'logs' }])(
  'undoes its line in .dockerignore with the other edits: %j',
  async (docker) => {
    const folder = project({ ...SMALL, ...docker })
    await adopt(folder, { ...YES, skip: ['proof'] })
    expect(filesOf(folder)['.dockerignore']).toMatch(/^(?:logs\n)?\.plenum\n$/)
    await undoAdoption(folder, YES)
    expect(filesOf(folder)).toEqual({ ...SMALL, ...docker })
  },
)

it('refuses to edit a submodule that has uncommitted changes', async () => {
  const task = '@task.virtualenv(requirements=["apache-airflow"], system_site_packages=False)\ndef own():\n    pass\n'
  const folder = project({ ...SMALL, 'dags/pit.py': SMALL['dags/pit.py'] + task, 'dags/notes.txt': '' })
  commit(join(folder, 'dags'))
  commit(folder)
  const declining = { ...YES, approve: async () => false }
  expect((await adopt(folder, declining)).status).toBe('declined')
  appendFileSync(join(folder, 'dags/notes.txt'), 'uncommitted')
  await expect(adopt(folder, declining)).rejects.toMatchObject({ code: 'adopt-tree-dirty' })
})

it('rejects uncommitted changes, and a Vault specified only by VAULT_ADDR', async () => {
  const folder = project(SMALL)
  commit(folder)
  appendFileSync(join(folder, 'dags/pit.py'), '\n')
  expect(await adopt(folder, YES).catch(describeFailure)).toMatchObject({
    problems: [
      {
        code: 'adopt-tree-dirty',
        message: expect.stringMatching(/ in dags\/pit\.py$/),
        hint: expect.stringContaining('--allow-dirty'),
      },
    ],
  })
  const server = await startTestServer()
  onTestFinished(() => server.close())
  vi.stubEnv('VAULT_ADDR', server.address)
  onTestFinished(() => void vi.stubEnv('VAULT_ADDR', undefined))
  await expect(adopt(folder, { ...YES, allowDirty: true })).rejects.toThrow('VAULT_ADDR is set')
})

it('edits a symlinked file once, and changes no unrelated setting', async () => {
  const folder = project({ '.env.dev': SMALL['.env'], 'compose.yaml': EMPTY_KEY, 'dags/pit.py': SMALL['dags/pit.py'] })
  symlinkSync('.env.dev', join(folder, '.env'))
  const before = filesOf(folder)
  await adoptAssumingTrial(folder, YES)
  expect(filesOf(folder)['.env']).toBe('')
  expect(filesOf(folder)['compose.yaml']).toContain("AIRFLOW__CORE__FERNET_KEY: ''")
  await undoAdoption(folder, YES)
  expect(filesOf(folder)).toEqual(before)
})

it.each(['linked', 'mounted'])('keeps every variable a variable when code is %s from outside', async (how) => {
  const outside = join(project({ 'plugins/a.py': 'import os\nos.environ["PIT_TOKEN"]\n' }), 'plugins')
  const folder = project(SMALL)
  if (how === 'linked') symlinkSync(outside, join(folder, 'plugins'))
  else appendFileSync(join(folder, 'compose.yaml'), `    volumes: ["${outside}:/opt/airflow/plugins"]\n`)
  await adoptAssumingTrial(folder, YES)
  expect(filesOf(folder)['plenum.yaml']).toContain(
    '    env_vars:\n      AIRFLOW_VAR_GATE_TOKEN: { external: true }\n      PIT_TOKEN: { external: true }\n',
  )
})

it.each(['there', 'missing'])(
  'neither follows nor replaces a symlink to a file outside the project that is %s',
  async (name) => {
    const [folder, outside] = [project({ 'compose.yaml': EMPTY_KEY }), project({ there: 'TZ=UTC\n' })]
    symlinkSync(join(outside, name), join(folder, '.env'))
    expect((await fixFindings(folder, DIRTY)).status).toBe('unchanged')
    expect((await adopt(folder, YES)).left[0]).toMatchObject({ text: expect.stringContaining('.env') })
    expect([readlinkSync(join(folder, '.env')), filesOf(outside)]).toEqual([join(outside, name), { there: 'TZ=UTC\n' }])
  },
)

it('accepts --wired only once a hub exists, and then leaves the settings unchanged', async () => {
  const folder = project(SMALL)
  await expect(adopt(folder, { ...YES, wired: true })).rejects.toMatchObject({ code: 'call-wrong' })
  await adopt(folder, { ...YES, skip: ['wiring', 'proof'] })
  const { files, proof, notes } = await adopt(folder, { ...YES, wired: true })
  expect(notes[0]?.commands).toEqual(['plenum verify --airflow PYTHON'])
  expect([files.map(({ path }) => path), proof?.isVerified]).toEqual([['.env'], true])
  expect(filesOf(folder)['.env']).toBe('PIT_TOKEN=kanary-2\n')
})

it('keeps the reads, values and dev servers whose findings a comment suppresses, and moves the rest', async () => {
  const accept = (code: string): string => `# plenum: ignore ${code} -- meant\n`
  const kept = {
    '.env': 'SEA_USER=me\nAIRFLOW_VAR_ZONE=eu\n',
    'compose.yaml': `AIRFLOW_CONN_TIDE: ftp://u:kanary@h ${accept('connection-password-in-repository')}`,
    'dags/pit.py': `    post(os.environ["PIT_TOKEN"], os.environ["AIRFLOW_VAR_ZONE"], FTPHook("Tide"))  ${accept('secret-read-from-environment')}\
    post(os.environ["SEA_USER"])  ${accept('connection-kept-as-loose-values')}\
    post(os.environ["SEA_PASSWORD"])\n`,
  }
  const server = `  vault: { image: "hashicorp/vault:1.15" } ${accept('vault-dev-server')}`
  const folder = project({
    '.env': `${kept['.env']}PIT_TOKEN=kanary-2\nSEA_PASSWORD=kanary-3\nORE_TOKEN=kanary-4\n`,
    'compose.yaml': composeWith(kept['compose.yaml']) + server,
    'dags/pit.py': SMALL['dags/pit.py'].replace('PIT', 'ORE') + kept['dags/pit.py'],
  })
  await adoptAssumingTrial(folder, YES)
  const after = filesOf(folder)
  for (const [path, text] of Object.entries(kept)) expect(after[path]).toContain(text)
  expect(after['compose.yaml']).toContain(server)
  expect(after['.env']).not.toContain('kanary')
})

it('runs no code from the project without confirmation', async () => {
  const script = '#!/bin/sh\ntouch "${0%/*}/ran"\n'
  const folder = project({
    ...SMALL,
    '.env': 'AIRFLOW_VAR_GATE_TOKEN=kanary-1\n',
    'bin/python': script,
    'bin/airflow': '',
  })
  const [program, ran] = [join(folder, 'bin/python'), join(folder, 'bin/ran')]
  chmodSync(program, 0o700)
  writeFileSync(join(folder, 'airflow.cfg'), `[core]\nfernet_key_cmd = ${program} kanary\n`)
  symlinkSync('python', join(folder, 'bin/post-index-change'))
  commit(folder)
  appendFileSync(join(folder, '.git/config'), `[core]\nfsmonitor = ${program}\nhooksPath = bin\n`)
  utimesSync(program, 1, 1)
  vi.stubEnv('VIRTUAL_ENV', folder)
  onTestFinished(() => void vi.stubEnv('VIRTUAL_ENV', undefined))

  const dry = JSON.stringify(await adopt(folder, { ...YES, dryRun: true }))
  expect(dry).toMatch(/the DAGs will be loaded.*fernet_key_cmd was not approved/)
  expect(dry).not.toContain('kanary')
  const mayRun = vi.fn<typeof YES.mayRun>(async () => false)
  await adopt(folder, { ...YES, mayRun, skip: ['proof'] })
  expect(mayRun).toHaveBeenCalledOnce()
  expect((await adopt(folder, { ...YES, mayRun })).status).toBe('unchanged')
  expect(existsSync(ran)).toBe(false)
  await adopt(folder, { ...YES, skip: ['proof'] })
  expect(existsSync(ran)).toBe(true)
})
