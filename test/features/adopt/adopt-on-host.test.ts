/** Tests `plenum adopt` when Airflow is installed with pip and no project file starts it. */
import { appendFileSync, chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { BACKEND } from '../../../src/airflow/settings.ts'
import { silent } from '../../../src/core/runtime/observer.ts'
import { openHub } from '../../../src/core/runtime/open-hub.ts'
import { withVault } from '../../../src/core/runtime/with-vault.ts'
import { adopt, type AdoptOptions } from '../../../src/features/adopt/adopt.ts'
import { undoAdoption } from '../../../src/features/adopt/undo/undo.ts'
import { filesOf, plenumIn, project, SMALL, useProjects, whileUp, work, YES } from '../../support/adopt.helper.ts'
import { endWriters, sqliteTables } from '../../support/airflow-edits.helper.ts'
import { saveRow } from '../../support/saved-row.helper.ts'
import { storesOf } from '../../support/stores.helper.ts'

useProjects()

const PLAIN = { '.env': `${SMALL['.env']}BATCH=40\n`, 'dags/pit.py': SMALL['dags/pit.py'] }
/** The folders that `plenumIn` uses too. */
const SHARED = { XDG_CONFIG_HOME: join(work, '.config'), XDG_DATA_HOME: join(work, '.local/share') }
const WRITTEN_BY_AIRFLOW = '[core]\ndags_folder = /nowhere/dags\n[secrets]\nbackend =\nbackend_kwargs =\n'
const OTHER_BACKEND = 'airflow.providers.amazon.aws.secrets.secrets_manager.SecretsManagerBackend'

/** Returns the files of a fake virtualenv. When its Python is run, it writes its PYTHONPATH to `bin/ran`. */
function virtualenv(provider: string | null = '4.7.1'): Record<string, string> {
  const answer = JSON.stringify({ airflow: '2.11.2', provider })
  return {
    'bin/airflow': '#!/usr/bin/env python\n',
    'bin/python': `#!/bin/sh\nprintf %s "$PYTHONPATH" > "\${0%/*}/ran"\necho '${answer}'\n`,
  }
}

/** Returns adopt options with `home` as the user's home folder, and its `bin` first on PATH. */
function optionsWith(home: string, env: NodeJS.ProcessEnv = {}): AdoptOptions {
  for (const name of ['airflow', 'python']) chmodSync(join(home, 'bin', name), 0o700)
  const PATH = [join(home, 'bin'), process.env['PATH']].join(delimiter)
  return { ...YES, processEnv: { HOME: home, PATH, ...env } }
}

it('moves the values, uses the installed versions, and suggests `plenum run` as the last step', async () => {
  const [folder, home] = [project(PLAIN), project(virtualenv())]
  const options = optionsWith(home, { PYTHONPATH: folder })
  const { adopted, next, notes, proof } = await adopt(folder, options)
  expect(existsSync(join(folder, '.plenum/vault'))).toBe(false)
  expect([adopted, notes.map(({ kind }) => kind)]).toEqual([true, ['wiring', 'value']])
  expect(next).toEqual([
    'set -a; . ./.env; set +a',
    'export AIRFLOW__CORE__DAGS_FOLDER="$PWD"/dags',
    'plenum run -- airflow standalone',
  ])
  const files = filesOf(folder)
  expect(files['.env']).not.toContain('kanary')
  expect(parse(files['plenum.yaml'] ?? '')).toMatchObject({ airflow: { version: '2.11', provider: '4.7.1' } })
  expect(filesOf(home)['bin/ran']).toBe('')
  expect(proof?.findings.map(({ hint }) => hint)).toEqual([
    expect.stringMatching(/^start Airflow with `plenum run/),
    expect.stringMatching(/`plenum add`, then read PIT_TOKEN/),
  ])
  expect(await adopt(folder, options)).toMatchObject({ status: 'unchanged', adopted: true, next })

  appendFileSync(join(folder, '.env'), 'AIRFLOW_VAR_GATE_TOKEN=stale\n')
  expect(await adopt(folder, { ...options, dryRun: true })).toMatchObject({
    status: 'unchanged',
    left: [{ kind: 'value', commands: ['plenum adopt --allow-dirty --overwrite'] }],
  })
})

it('accepts a stopped server while no Airflow runs, and warns about old values', async () => {
  const [folder, home] = [project(PLAIN), project(virtualenv())]
  const shell = { AIRFLOW__CORE__DAGS_FOLDER: join(folder, 'dags'), AIRFLOW_HOME: join(home, 'air') }
  const { next } = await adopt(folder, optionsWith(home, { ...shell, ...SHARED }))
  expect(next).toContain('export AIRFLOW__CORE__DAGS_FOLDER="$PWD"/dags')
  expect(next).toContain(`export AIRFLOW_HOME=${shell.AIRFLOW_HOME}`)
  const plenum = (line: string) => plenumIn(folder, ...line.split(' '))
  const statuses = async () => [(await plenum('status')).status, (await plenum('verify')).status]
  expect(await statuses()).toEqual([0, 0])
  expect((await plenum('verify')).text).toContain('makes 4 Vault requests')
  expect(await plenum('run -- true')).toMatchObject({
    status: 0,
    text: expect.not.stringContaining('4 Vault requests'),
  })
  expect((await plenum('doctor --no-tools')).text).toMatch(
    /^Airflow 2\.11[^]*Not checked: .* Airflow's database[^]*gitleaks did not run/,
  )

  expect((await plenum('adopt --undo --dry-run')).text).not.toContain('warning')
  await whileUp(folder, 'set gate_token --from-file .env --yes')
  expect((await plenum('adopt --undo --dry-run')).text).toContain('Vault has a newer value for variable gate_token')
  await plenum('run -- true')
  expect(await statuses()).toEqual(process.platform === 'linux' ? [0, 0] : [1, 1])

  const oldRow = /has a row for gate_token[^]*airflow variables delete gate_token[^]*`plenum uses gate_token`/
  expect(await plenum('remove gate_token')).toMatchObject({ status: 2, text: expect.stringMatching(oldRow) })
  expect((await plenum('rename gate_token gate --yes')).text).toMatch(oldRow)
  expect((await plenum('adopt --undo --dry-run')).text).toContain(
    'removed from Vault after the adoption: variable gate_token',
  )
})

it.each([
  ['compares saved entries with their rows', true, ['CHANGED_UNSEEN', 'CREATED_ROTATED', 'ROTATED']],
  ['keeps the newer values if it cannot read the rows', false, ['CREATED_ROTATED', 'EDITED', 'ROTATED']],
])('the undo %s', async (_, isReadable, expected) => {
  onTestFinished(endWriters)
  const [folder, airflow] = [project({ ...PLAIN, next: 'made-up-rotated' }), await sqliteTables(work)]
  const options = optionsWith(project(virtualenv()), {
    AIRFLOW_HOME: airflow.options[1],
    ...SHARED,
  })
  for (const id of ['edited', 'rotated']) await airflow.setConnection(id, 'made-up-first')
  await adopt(folder, options)
  const open = openHub({ hub: folder, environment: 'dev', processEnv: SHARED }, silent, 'unchecked')
  const owner = { hub: open.hub.name, project: open.hub.projects[0].name }
  const save = async (_, client) => {
    for (const id of ['edited', 'created', 'created_rotated', 'changed_unseen']) {
      await airflow.setConnection(id, 'made-up-second')
      const data = { conn_type: 'http', host: 'example.com', password: 'made-up-second' }
      await saveRow(client, owner, `airflow/connections/${id}`, data)
    }
  }
  await withVault({ hub: open, observer: silent, signal: new AbortController().signal, work: save })
  await whileUp(folder, ...['rotated', 'created_rotated'].map((id) => `set ${id} password --from-file next --yes`))
  await airflow.setConnection('changed_unseen', 'made-up-first')
  if (!isReadable) await airflow.run('DROP TABLE connection')

  // Without AIRFLOW_HOME, this finds no database.
  expect((await plenumIn(folder, 'adopt', '--undo', '--dry-run')).text).toMatch(
    /only if their rows still exist: .*connection created\b/,
  )
  await undoAdoption(folder, options)
  const added = filesOf(folder)['.env'].replace(PLAIN['.env'], '')
  expect(added.match(/(?<=AIRFLOW_CONN_)\w+/g).sort()).toEqual(expected)
  expect(added).toMatch(/CREATED_ROTATED=.*made-up-rotated/)
  expect(added).not.toContain('made-up-first')
})

it.each<[string, Record<string, string>, Record<string, string>, NodeJS.ProcessEnv?]>([
  ['does not have the HashiCorp provider', {}, virtualenv(null)],
  ['start.sh starts Airflow without Vault', { 'start.sh': '. ./.env\nexec airflow scheduler\n' }, virtualenv()],
  ['runs in a container', { Dockerfile: 'FROM python:3.12\nCMD ["airflow"]\n' }, virtualenv()],
  ['another secrets backend', {}, virtualenv(), { AIRFLOW__WORKERS__SECRETS_BACKEND: OTHER_BACKEND }],
  ['another secrets backend', {}, virtualenv(), { AIRFLOW__SECRETS__BACKEND: OTHER_BACKEND }],
  [
    'another secrets backend',
    {},
    { ...virtualenv(), 'airflow/airflow.cfg': `[secrets]\nbackend = ${OTHER_BACKEND}\n` },
  ],
])('leaves the values in their files: %s', async (why, own, home, env) => {
  const [folder, options] = [project({ ...PLAIN, ...own }), optionsWith(project(home), env)]
  expect(await adopt(folder, { ...options, dryRun: true })).toMatchObject({ wouldStop: true })
  const { left } = await adopt(folder, { ...options, approve: () => expect.unreachable() })
  expect(left).toMatchObject([{ kind: 'wiring', text: expect.stringContaining(why) }])
  expect([filesOf(folder), existsSync(join(folder, '.plenum'))]).toEqual([{ ...PLAIN, ...own }, false])
})

it.each([
  ['airflow.cfg', ['export AIRFLOW_HOME="$PWD"']],
  ['.airflow/airflow.cfg', ['export AIRFLOW_HOME="$PWD"/.airflow']],
  ['config/airflow.cfg', ['export AIRFLOW_HOME="$PWD"', 'export AIRFLOW_CONFIG="$PWD"/config/airflow.cfg']],
])("moves the secrets of the project's .env, and does not edit %s", async (path, exports) => {
  const files = { ...PLAIN, [path]: WRITTEN_BY_AIRFLOW }
  const [folder, options] = [project(files), optionsWith(project(virtualenv()))]
  const { adopted, next } = await adopt(folder, options)
  expect([adopted, next.slice(1, -2), next.at(-1)]).toEqual([true, exports, 'plenum run -- airflow standalone'])
  expect(filesOf(folder)).toMatchObject({ '.env': 'BATCH=40\n', [path]: WRITTEN_BY_AIRFLOW })
  await undoAdoption(folder, options)
  expect(filesOf(folder)).toEqual(files)
  expect(await adopt(folder, options)).toMatchObject({ adopted: true, status: 'done' })
})

it('reads the database and the backend of an airflow.cfg in a subfolder', async () => {
  onTestFinished(endWriters)
  const [folder, options] = [project(PLAIN), optionsWith(project(virtualenv()))]
  const airflow = await sqliteTables(folder)
  await airflow.setConnection('harbour', 'made-up-first')
  expect((await adopt(folder, { ...options, dryRun: true })).vault).toContain('connection:harbour')
  appendFileSync(join(airflow.options[1], 'airflow.cfg'), `\n[secrets]\nbackend = ${OTHER_BACKEND}\n`)
  expect((await adopt(folder, options)).left).toMatchObject([
    { text: expect.stringContaining('another secrets backend') },
  ])
})

it('changes nothing for an airflow.cfg that Airflow writes after the adoption', async () => {
  const [folder, options] = [project(PLAIN), optionsWith(project(virtualenv()))]
  await adopt(folder, options)
  mkdirSync(join(folder, 'home'))
  writeFileSync(join(folder, 'home/airflow.cfg'), WRITTEN_BY_AIRFLOW)
  expect(await adopt(folder, options)).toMatchObject({ adopted: true, status: 'unchanged' })
  await undoAdoption(folder, options)
  expect(filesOf(folder)).toEqual({ ...PLAIN, 'home/airflow.cfg': WRITTEN_BY_AIRFLOW })
})

it('serves a project that is connected through its airflow.cfg, and never edits that file', async () => {
  const kwargs = 'backend_kwargs_cmd = cat /moved/.plenum/credentials/dev/airflow/backend_kwargs.json'
  const files = {
    ...PLAIN,
    'airflow.cfg': `[secrets]\nbackend = ${BACKEND}\n${kwargs}\n`,
    'plenum.yaml':
      'version: 1\nhub: quay\nairflow: { version: "2.11", provider: "4.7", backend: provider }\nprojects: { pit: {} }\n',
  }
  const [folder, options] = [project(files), optionsWith(project(virtualenv()))]
  await expect(adopt(folder, options)).rejects.toThrow('credentials of another folder')
  expect(filesOf(folder)).toEqual(files)
  files['airflow.cfg'] = files['airflow.cfg'].replace('/moved', folder)
  writeFileSync(join(folder, 'airflow.cfg'), files['airflow.cfg'])
  const { adopted, next } = await adopt(folder, options)
  expect([adopted, next.at(-1)]).toEqual([true, expect.stringMatching(/^airflow standalone/)])
  expect(filesOf(folder)['airflow.cfg']).toBe(files['airflow.cfg'])
  expect(readFileSync(join(storesOf(folder, options.processEnv), 'started-by'), 'utf8')).toBe('up\n')
  await undoAdoption(folder, options)
  expect(filesOf(folder)).toEqual(files)
})

it('names the old lines of .env, and the scripts that an undo breaks', async () => {
  const folder = project({ ...PLAIN, 'start.sh': 'exec plenum run -- airflow standalone\n' })
  await adopt(folder, optionsWith(project(virtualenv()), SHARED))
  expect((await plenumIn(folder, 'adopt', '--undo', '--dry-run')).text).toContain('without plenum.yaml: start.sh\n')
  writeFileSync(join(folder, '.env'), PLAIN['.env'])
  expect((await plenumIn(folder, 'up', '--detach', '--port', '0')).text).toContain('still sets AIRFLOW_VAR_GATE_TOKEN')
  await plenumIn(folder, 'down')
})

it('reverts the edits and deletes the new store if the last check fails', async () => {
  const [folder, home] = [project(PLAIN), project(virtualenv())]
  const python = join(home, 'bin/once')
  writeFileSync(python, `#!/bin/sh\nmkdir "$0.ran" && echo 'PLENUM {"ids": ["pit"], "broken": []}'\n`, { mode: 0o700 })
  await expect(adopt(folder, { ...optionsWith(home), airflow: python })).rejects.toThrow('could not load')
  expect([filesOf(folder), existsSync(join(folder, '.plenum'))]).toEqual([PLAIN, false])
  expect(readdirSync(join(home, '.local/share/plenum/stores'))).toEqual([])
})

it('does not run a virtualenv inside the project to detect its versions', async () => {
  const packages = ['apache_airflow-2.10.5', 'apache_airflow_providers_hashicorp-4.0.0']
  const listed = packages.map((name) => [`lib/python3.12/site-packages/${name}.dist-info/METADATA`, ''] as const)
  const folder = project({ ...PLAIN, ...virtualenv(), ...Object.fromEntries(listed) })
  const { adopted, files } = await adopt(folder, { ...optionsWith(folder, { HOME: project({}) }), dryRun: true })
  expect([adopted, existsSync(join(folder, 'bin/ran'))]).toEqual([true, false])
  expect(files.find(({ path }) => path === 'plenum.yaml')?.diff).toContain('2.10')
})

it("uses the image's version, not the installed one", async () => {
  const { files } = await adopt(project(SMALL), { ...optionsWith(project(virtualenv())), dryRun: true })
  expect(files.find(({ path }) => path === 'plenum.yaml')?.diff).toContain('"3.4"')
})
