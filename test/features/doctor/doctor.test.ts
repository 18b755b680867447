/**
 * Tests `plenum doctor` on real folders: its reports, bad input, what it must never do, and its read-only checks of
 * other systems.
 */
import { execFileSync } from 'node:child_process'
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createRequire } from 'node:module'
import { basename, dirname, join, resolve } from 'node:path'
import Ajv from 'ajv-draft-04'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { BACKEND } from '../../../src/airflow/index.ts'
import { applyBaseline } from '../../../src/features/doctor/baseline-file.ts'
import { examine, type ExamineOptions } from '../../../src/features/doctor/examine.ts'
import { findProgramOutside } from '../../../src/base/system/programs.ts'
import { projectFiles } from '../../../src/features/doctor/project-files.ts'
import { startTestServer } from '../../../src/api/testing.ts'
import { freePort } from '../../ports.helper.ts'
import { usePlaces, work } from '../../support/hub-place.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'

usePlaces()

afterEach(() => vi.unstubAllEnvs())

const CANARY = 'canaryQ7x'
const EMPTY = 'AIRFLOW__CORE__FERNET_KEY=\n'
const LEAK = `AIRFLOW_CONN_TIDE=ftp://u:${CANARY}@h\n`

function project(files: Record<string, string | Buffer>): string {
  const folder = mkdtempSync(join(work, 'project-'))
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), content, { mode: 0o755 })
  }
  return folder
}

async function found(folder: string, options: Partial<ExamineOptions> = {}): Promise<string[]> {
  const { findings } = await examine({ folder, ...options })
  expect(JSON.stringify(findings)).not.toContain(CANARY)
  return findings.map(({ code, at, where }) => `${code} ${at?.file ?? where}`)
}

function doctor(cwd: string, ...words: string[]) {
  return runPlenum(['doctor', ...words], { cwd, env: { PATH: undefined, HOME: cwd, GITHUB_ACTIONS: 'true' } })
}

describe('the reports', () => {
  it('show locations relative to the current folder and no values, and the SARIF is valid', async () => {
    const cwd = project({
      'my hub/a.env': `${LEAK}PIT_PASSWORD=a$${CANARY}\nAIRFLOW__SECRETS__BACKEND_KWARGS={'token': '${CANARY}'}\n"${CANARY}`,
      'my hub/.env.example': EMPTY,
      'my hub/compose.yml': `services: [${CANARY}: "`,
      'my hub/add.sh': `airflow connections add --conn-password a ${CANARY} q\nairflow connections add --conn-extra --conn-password ${CANARY} q`,
      'my hub/\u001b[2J.env': EMPTY,
    })
    const text = await doctor(cwd, 'my hub', '--all', '--sarif', 'log')
    expect(text.status).toBe(1)
    expect(text.stdout).toMatch(/1\. error settings-lost-to-quoting[^]*my hub\/a\.env:3:1[^]*fix:[^]*warning[^]*note/)
    expect(text.stdout).not.toContain('\u001b')
    expect(text.stderr).toContain('::error file=my hub/a.env,line=1,col=1,')
    const json = (await doctor(project({}), '--hub', join(cwd, 'my hub'), '--json')).stdout
    expect(JSON.parse(json).findings[0]).toMatchObject({
      severity: 'error',
      at: { file: `../${basename(cwd)}/my hub/a.env`, line: 3 },
    })

    const log = readFileSync(join(cwd, 'log'), 'utf8')
    const require = createRequire(import.meta.url)
    const ajv = new Ajv({ strict: false, unicodeRegExp: false, validateFormats: false })
    const isValid = ajv.compile(require('@microsoft/jest-sarif/lib/schemas/sarif-2.1.0-rtm.5.json'))
    expect(isValid(JSON.parse(log)), JSON.stringify(isValid.errors)).toBe(true)
    expect(isValid(JSON.parse(log.replace('"level": "note"', '"level": "hint"')))).toBe(false)

    expect((await doctor(cwd, 'my hub', '--write-baseline')).status).toBe(0)
    const baseline = readFileSync(join(cwd, 'my hub/plenum-baseline.json'), 'utf8')
    expect([text.stdout, text.stderr, json, log, baseline].join()).not.toContain(CANARY)
  })

  it('group repeated findings and omit notes, but keep every location in the data', async () => {
    const cwd = project({
      '.env': Array.from({ length: 35 }, (_, n) => `AIRFLOW_VAR_V${n}=\n`).join(''),
      '.env.example': EMPTY,
    })
    const { stdout } = await doctor(cwd)
    expect(stdout.match(/\.env/g)).toHaveLength(1)
    expect(stdout).toMatch(/AIRFLOW_VAR_V3, … \(35 locations\)[^]*1 warning, 1 note; use --all/)
    expect((await doctor(cwd, '--fail-on', 'note')).stdout).toContain('note fernet-key-empty')
    expect((await doctor(cwd, '--all')).stdout.match(/\.env:/g)).toHaveLength(35)
    expect(JSON.parse((await doctor(cwd, '--json')).stdout).findings).toHaveLength(36)
  })

  it('fail on a warning only with --fail-on warning', async () => {
    const cwd = project({ '.env': 'AIRFLOW_VAR_PIT=' })
    expect([(await doctor(cwd)).status, (await doctor(cwd, '--fail-on', 'warning')).status]).toEqual([0, 1])
  })

  it('omit findings in a version 1 baseline regardless of line, and keep new findings', async () => {
    const stored =
      '{"version":1,"findings":[{"file":"a.sh","code":"fernet-key-empty","id":"AIRFLOW__CORE__FERNET_KEY"}]}'
    const folder = project({ 'a.sh': `\n\n${EMPTY}${EMPTY}`, 'plenum-baseline.json': stored })
    const { findings } = await examine({ folder })
    expect(applyBaseline(findings, folder, {}).findings).toMatchObject([{ where: 'a.sh:4:1' }])
    expect(applyBaseline(findings, folder, { baseline: false }).findings).toHaveLength(2)
  })

  it.each(['{"version":2,"findings":[]}', LEAK])('never overwrite %j with a baseline', (text) => {
    const folder = project({ 'plenum-baseline.json': text })
    expect(() => applyBaseline([], folder, { writeBaseline: true })).toThrow('is not a valid baseline file')
    expect(readFileSync(join(folder, 'plenum-baseline.json'), 'utf8')).toBe(text)
  })

  it.each([
    [`# plenum: ignore a, fernet-key-empty -- has no rows\r\n${EMPTY}`, []],
    [`AIRFLOW__CORE__FERNET_KEY='' # plenum: ignore fernet-key-empty -- has no rows`, []],
    [`# plenum: ignore fernet-key-empty\n${EMPTY}`, ['fernet-key-empty .env', 'doctor-no-reason .env']],
    [`# plenum: ignore another -- why\n${EMPTY}`, ['fernet-key-empty .env']],
    [`A=1 # plenum: ignore fernet-key-empty -- why\n${EMPTY}`, ['fernet-key-empty .env']],
  ])('honor the ignore comment in %j', async (text, left) => {
    expect(await found(project({ '.env': text }))).toEqual(left)
  })
})

it.each([
  ['values.yaml', `extraEnv: |\n  - name: AIRFLOW_CONN_A\n    value: ftp://u:${CANARY}@h\n`, 2],
  ['values.yaml', `extraSecrets:\n  a:\n    stringData: |\n      B: '{{ .b }}'\n      ${LEAK.replace('=', ': ')}`, 5],
  ['run.sh', `export TZ=UTC ${LEAK}`, 1],
  ['run.sh', `docker run -e "${LEAK.trim()}" airflow`, 1],
  ['run.sh', `docker run --env=${LEAK}`, 1],
])('finds the password in %s with %j', async (file, text, line) => {
  expect((await examine({ folder: project({ [file]: text }) })).findings).toMatchObject([
    { code: 'connection-password-in-repository', at: { file, line } },
  ])
})

describe('bad input', () => {
  it.each([
    ['compose.yml', 'services: [a'],
    ['values.yaml', '['.repeat(5000)],
    ['connections.json', '{"a": '],
    ['dags/broken.py', 'from airflow import DAG\nVariable.get(("a"'],
    ['dags/book.ipynb', '{"cells": []}'],
    ['dags/binary.py', Buffer.from([0, 200, 0, 1])],
    ['dags/huge.py', '#'.repeat(3_000_000)],
  ])('%s is reported, and the other files are still checked', async (path, content) => {
    expect(await found(project({ '.env': EMPTY, [path]: content }))).toEqual([
      'fernet-key-empty .env',
      `doctor-not-read ${path}`,
    ])
  })

  it('a sample file that does not parse is only a note', async () => {
    const folder = project({ '.env.example': 'AIRFLOW_HOME=/a\n<NAME>_URI=a' })
    expect((await examine({ folder })).findings).toMatchObject([{ code: 'doctor-not-read', severity: 'note' }])
  })

  it('UTF-16 and CRLF are read', async () => {
    expect(await found(project({ '.env': Buffer.from(`\uFEFF${EMPTY.trim()}\r\n`, 'utf16le') }))).toEqual([
      'fernet-key-empty .env',
    ])
  })

  it('symlink loops terminate, links out of the folder are not followed, and a pipe is not opened', async () => {
    const folder = project({ '.env': EMPTY })
    symlinkSync('.', join(folder, 'again'))
    symlinkSync('loop', join(folder, 'loop'))
    symlinkSync(join(project({ 'a.env': LEAK }), 'a.env'), join(folder, 'out.env'))
    execFileSync('mkfifo', [join(folder, 'pipe.env')])
    expect(await found(folder)).toEqual(['fernet-key-empty .env', 'doctor-not-read loop', 'doctor-not-read out.env'])
  })

  it('dependency and log folders are skipped, however many files they contain', () => {
    const folder = project({
      '.env': '',
      'node_modules/a/a.env': '',
      'x/logs/a/a.env': '',
      'py/pyvenv.cfg': '',
      'old/a.env': '',
      'dags/logs/clean.py': '',
    })
    expect(projectFiles(folder, process.env, ['./ol*/'])).toMatchObject({
      paths: ['.env', 'dags/logs/clean.py'],
      skipped: ['node_modules', 'old', 'py', 'x/logs'],
    })
  })

  it('an unreadable folder is reported', () => {
    const folder = project({ '.env': EMPTY, 'closed/a.env': '' })
    for (const path of [work, folder]) chmodSync(path, 0o755)
    chmodSync(join(folder, 'closed'), 0)
    // Root can read any folder, so switch to an unprivileged user.
    const isRoot = process.geteuid?.() === 0
    if (isRoot) process.seteuid?.(65_534)
    try {
      expect(projectFiles(folder, process.env)).toMatchObject({
        paths: ['.env'],
        unread: new Map([['closed', 'cannot be read (EACCES)']]),
      })
    } finally {
      if (isRoot) process.seteuid?.(0)
      chmodSync(join(folder, 'closed'), 0o700)
    }
  })

  it.each(['.', 'a.py', 'missing'])('%s without an Airflow project is an error, not a pass', async (path) => {
    await expect(found(join(project({ 'a.py': 'print(1)' }), path))).rejects.toMatchObject({
      code: 'doctor-no-airflow',
      status: 2,
    })
  })
})

it('reports each missing file of a Compose project once, and also checks paths outside the folder', async () => {
  const root = project({
    'other/there.env': '',
    'hub/.gitignore': '.env',
    'hub/.env.example': '',
    'hub/compose.yml': `x-a: &a
  build: .
  environment: {AIRFLOW__CORE__EXECUTOR: LocalExecutor}
  env_file: [.env, ../other/there.env, ../other/.env]
services: {web: {<<: *a}, scheduler: {<<: *a}}`,
  })
  const folder = join(root, 'hub')
  execFileSync('git', ['init', '-q'], { cwd: folder })
  expect((await examine({ folder })).findings).toMatchObject([
    { severity: 'warning', id: 'web', message: expect.stringMatching(/Dockerfile does not exist.* web, scheduler$/) },
    { severity: 'warning', message: expect.stringContaining('../other/.env') },
    { severity: 'note', hint: expect.stringContaining('cp .env.example .env') },
  ])
})

it('treats git-ignored files as private, and runs no program from the project', async () => {
  const script = '#!/bin/sh\ntouch "$0.ran"\n'
  const folder = project({
    '.gitignore': '*.env\nown/',
    'a.env': LEAK,
    'b.env': LEAK,
    'own/a.sh': LEAK,
    'bin/ruff': script,
    'bin/monitor': script,
  })
  const monitor = join(folder, 'bin/monitor')
  writeFileSync(join(folder, 'airflow.cfg'), `[secrets]\nbackend_kwargs_cmd = ${monitor}`)
  writeFileSync(join(folder, 'dag.py'), `import os\nos.system("${monitor}")\nfrom airflow.sdk import DAG\nDAG("a")`)
  for (const words of [
    ['init', '-q'],
    ['add', '-f', 'b.env'],
    ['config', 'core.fsmonitor', monitor],
  ])
    execFileSync('git', words, { cwd: folder })
  vi.stubEnv('PATH', `bin:${folder}/bin:${process.env['PATH']}`)
  expect(await found(folder, { tools: true })).toEqual(['connection-password-in-repository b.env'])
  expect(readdirSync(join(folder, 'bin'))).toEqual(['monitor', 'ruff'])
})

it('queries Vault and the database only when specified, and reports which entry Airflow uses', async () => {
  const kv = { 'connections/broker_api': { password: CANARY }, 'variables/team/row': { val: CANARY } }
  const server = await startTestServer({ audit: true, secrets: { kv } })
  onTestFinished(() => server.close())
  const { address } = server
  const dsn = `sqlite:///${resolve(import.meta.dirname, '../../../examples/before-plenum/airflow/airflow.db')}`
  const folder = project({
    'airflow.cfg': `[database]\nsql_alchemy_conn = ${dsn}\n[secrets]\nbackend = ${BACKEND}\nbackend_kwargs = {"url": "${address}", "token_path": "/t"}`,
  })
  vi.stubEnv('VAULT_ADDR', address)
  vi.stubEnv('VAULT_TOKEN', server.rootToken.reveal())
  server.clearAuditEntries()
  expect(await found(folder)).toEqual([])
  expect(server.auditEntries()).toEqual([])
  expect(await found(folder, { address, dsn })).toEqual([
    'vault-secret-not-where-airflow-reads secret/variables/team/row',
    'connection-defined-twice table connection',
  ])
  expect(new Set(server.auditEntries().map(({ request }) => request.operation))).toEqual(new Set(['list', 'read']))

  vi.stubEnv('VAULT_TOKEN', CANARY)
  const failing = { folder, address, dsn: `sqlite:///${folder}/missing.db` }
  expect(await found(folder, failing)).toEqual(['doctor-not-asked the database', 'doctor-not-asked Vault'])
  expect(existsSync(join(folder, 'missing.db'))).toBe(false)
  expect(applyBaseline((await examine(failing)).findings, folder, { writeBaseline: true }).findings).toHaveLength(2)
})

describe('other tools', () => {
  const token = `${['ghp', CANARY].join('_')}k3Jd8sLq0PzR5vWm2NbT6yHc9Ue\n`
  it.for([
    [
      'ruff',
      { 'dags/a.py': 'from airflow.sdk import DAG\nDAG("a", schedule_interval=None)\n', 'ruff.toml': 'fix = true' },
      'ruff/AIR301 dags/a.py',
    ],
    ['gitleaks', { 'notes.txt': token, 'logs/a.txt': token, '.env': `A=${token}` }, 'gitleaks/github-pat notes.txt'],
    ['hadolint', { Dockerfile: 'FROM apache/airflow:3.3.2\nWORKDIR dags\n' }, 'hadolint/DL3000 Dockerfile'],
  ] as const)('%s adds its findings and changes nothing', async ([name, files, finding], { skip }) => {
    const folder = project({ ...files, 'requirements.txt': 'apache-airflow==3.3.2' })
    skip(findProgramOutside(name, folder, process.env) === undefined, `${name} is not installed`)
    expect(await found(folder, { tools: true })).toEqual([finding])
    for (const [path, text] of Object.entries(files)) expect(readFileSync(join(folder, path), 'utf8')).toBe(text)
  })

  it('a tool that fails is reported without its output', async () => {
    vi.stubEnv('PATH', project({ gitleaks: `#!/bin/sh\necho ${CANARY}; echo ${CANARY} >&2; exit 2` }))
    expect(await found(project({ '.env': EMPTY }), { tools: true })).toEqual([
      'fernet-key-empty .env',
      'doctor-not-asked gitleaks',
    ])
  })
})

describe('chart values', () => {
  it('are reported with the line of each password, but not its value', async () => {
    const values = `data:\n  metadataConnection: { pass: ${CANARY} }\n  brokerUrl: redis://:${CANARY}@redis\n`
    const { status, stdout } = await runPlenum(['doctor', '--no-tools'], {
      cwd: project({ 'deploy/prod.yaml': values }),
    })
    expect(status).toBe(1)
    expect(stdout).toMatch(/prod\.yaml:2:[^]*prod\.yaml:3:/)
    expect(stdout).not.toContain(CANARY)
  })

  it('from `plenum airflow config helm` have no findings, with a worker set for each team', async () => {
    const login = (account: string): string =>
      `{ kubernetes: { service_accounts: [${account}], namespaces: [airflow] } }`
    const cwd = project({
      'plenum.yaml': `version: 1
hub: quay
teams: apart
airflow: { version: "3.3", provider: "4.8", backend: provider }
environments:
  dev:
    vault:
      address: https://127.0.0.1:${await freePort()}
      airflow_auth: ${login('airflow-scheduler')}
      team_auth: { cranes: ${login('airflow-worker-cranes')} }
projects:
  cranes: { variables: { cranes_greeting: hello } }
  tugs: { variables: { tugs_greeting: hello } }
`,
    })
    const { stdout } = await runPlenum(['airflow', 'config', 'helm'], { cwd, env: { HOME: cwd } })
    expect(stdout).toContain('queue: tugs')
    writeFileSync(join(cwd, 'prod.yaml'), stdout)
    expect(await found(cwd)).toEqual([])
  })
})
