/** Tests `plenum adopt --undo` after a value was replaced or the folder moved. */
import { renameSync, rmSync, writeFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { adopt } from '../../../src/features/adopt/adopt.ts'
import {
  commit,
  composeWith,
  dagWith,
  filesOf,
  plenumIn,
  project,
  SMALL,
  useProjects,
  work,
  YES,
} from '../../support/adopt.helper.ts'
import { adoptAssumingTrial } from '../../support/assumed-trial.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'

useProjects()

/** Adopts the project, sets each field to a new value, and undoes the adoption. Returns the undo's output. */
async function undoAfterSetting(cwd: string, ...fields: string[]): Promise<string> {
  await adoptAssumingTrial(cwd, { ...YES, skip: ['database'] })
  for (const field of fields) {
    const set = await runPlenum(['set', ...field.split(' '), '--yes'], {
      cwd,
      env: { HOME: work },
      input: 'kanary-new',
    })
    expect(set.status, set.stderr).toBe(0)
  }
  const { status, text } = await plenumIn(cwd, 'adopt', '--undo', '--yes')
  expect([status, text]).toEqual([0, expect.not.stringContaining('kanary')])
  return text
}

it('keeps the current values, also where code reads them from the environment', async () => {
  const files = {
    ...SMALL,
    '.env': `${SMALL['.env']}SEA_HOST=sea\nSEA_USER=me\nSEA_PASSWORD=kanary-3\nAIRFLOW_CONN_SAME=ftp://u:p@h\nAIRFLOW_CONN_TIDE=ftp://u:kanary-4@h\n`,
    'dags/sea.py': dagWith('post(os.environ["SEA_HOST"], os.environ["SEA_USER"], os.environ["SEA_PASSWORD"])'),
  }
  const folder = project(files)
  await undoAfterSetting(folder, 'gate_token', 'PIT_TOKEN', 'SEA_PASSWORD', 'tide password')
  expect(filesOf(folder)).toEqual({ ...files, '.env': files['.env'].replaceAll(/kanary-\d/g, 'kanary-new') })
})

it('refuses to put a revoked value back into a file', async () => {
  const cwd = project(SMALL)
  await adoptAssumingTrial(cwd, { ...YES, skip: ['database'] })
  expect((await plenumIn(cwd, 'revoke', 'gate_token', '--yes')).status).toBe(0)
  const adopted = filesOf(cwd)
  const { status, text } = await plenumIn(cwd, 'adopt', '--undo', '--yes')
  expect([status, text, filesOf(cwd)]).toEqual([1, expect.stringContaining('[value-revoked]'), adopted])
})

it('refers to .env instead of writing a value into the compose file', async () => {
  const folder = project({ ...SMALL, 'compose.yaml': composeWith('AIRFLOW_CONN_TIDE: ftp://u:kanary-old@h') })
  await undoAfterSetting(folder, 'tide host')
  expect(filesOf(folder)).toMatchObject({
    'compose.yaml': composeWith('AIRFLOW_CONN_TIDE: "${AIRFLOW_CONN_TIDE:?}"'),
    '.env': expect.stringMatching(/AIRFLOW_CONN_TIDE=.*"host":"kanary-new"/),
    '.gitignore': '.env\n',
  })
})

it('names each field of a connection that it cannot bring up to date', async () => {
  const folder = project({ ...SMALL, '.env': 'AIRFLOW_CONN_TIDE=ftp://u:kanary-old-4@h\n' })
  commit(folder)
  expect(await undoAfterSetting(folder, 'tide login', 'tide password')).toContain('connection tide (login, password)')
})

it('warns and leaves a replaced secret empty instead of writing it into a tracked file', async () => {
  const folder = project(SMALL)
  commit(folder)
  expect(await undoAfterSetting(folder, 'gate_token')).toMatch(/warning: .*gate_token[^]*empty in \.env/)
  expect(filesOf(folder)).toEqual({
    ...SMALL,
    '.env': SMALL['.env'].replace('kanary-1', ''),
    'plenum.yaml': expect.any(String),
  })
  expect((await plenumIn(folder, 'show', 'gate_token', '--reveal', 'value')).text).toContain('kanary-new')
})

it('restores no old value while a later edit blocks the rest of the undo', async () => {
  const folder = project(SMALL)
  await adopt(folder, { ...YES, skip: ['proof'] })
  await plenumIn(folder, 'set', 'gate_token', '--from-file', 'compose.yaml', '--yes')
  writeFileSync(`${folder}/compose.yaml`, filesOf(folder)['compose.yaml'].replace('/run/plenum', '/run/mine'))
  const before = filesOf(folder)
  expect(await plenumIn(folder, 'adopt', '--undo', '--yes')).toMatchObject({ status: 1 })
  expect(filesOf(folder)).toEqual(before)
})

it.each([
  ['deleted', (file) => rmSync(file), ''],
  ['written anew', (file) => writeFileSync(file, 'AIRFLOW_UID=7'), 'AIRFLOW_UID=7\n'],
])('puts the current values into a .env that was %s', async (_, clean, kept) => {
  const files = {
    'compose.yaml': SMALL['compose.yaml'],
    '.gitignore': '.env\n',
    '.env': 'AIRFLOW_VAR_A_TOKEN=kanary-1\nTZ=UTC\nAIRFLOW_VAR_B_TOKEN=kanary-2\n',
  }
  const cwd = project(files)
  await adopt(cwd, { ...YES, skip: ['proof'] })
  await runPlenum(['set', 'a_token', '--yes'], { cwd, env: { HOME: work }, input: 'new' })
  clean(`${cwd}/.env`)
  const { status, text } = await plenumIn(cwd, 'adopt', '--undo', '--yes')
  expect(status, text).toBe(0)
  expect(filesOf(cwd)).toEqual({ ...files, '.env': `${kept}AIRFLOW_VAR_A_TOKEN=new\nAIRFLOW_VAR_B_TOKEN=kanary-2\n` })
})

it('restores a folder that has moved', async () => {
  const folder = project(SMALL)
  await adopt(folder, { ...YES, skip: ['proof'] })
  renameSync(folder, `${folder}-moved`)
  expect(await plenumIn(`${folder}-moved`, 'up', '--trust')).toMatchObject({ status: 0 })
  expect(await plenumIn(`${folder}-moved`, 'adopt', '--undo', '--yes')).toMatchObject({ status: 0 })
  expect(filesOf(`${folder}-moved`)).toEqual(SMALL)
})
