/** Tests when adopt gives Airflow Plenum's secrets backend, which it can import only with the right PYTHONPATH. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { BACKEND, PLENUM_BACKEND } from '../../../src/airflow/settings.ts'
import { adopt } from '../../../src/features/adopt/adopt.ts'
import { composeWith, DIRTY, filesOf, IMAGE, project, SMALL, useProjects } from '../../support/adopt.helper.ts'

useProjects()

async function adopted(folder: string, more = {}) {
  const { remarks, status } = await adopt(folder, { ...DIRTY, skip: ['proof'], ...more })
  const files = filesOf(folder)
  const [{ environment }] = Object.values(parse(files['compose.yaml']).services)
  return {
    status,
    remarks: remarks.map(({ text }) => text).join('\n'),
    choice: [
      parse(files['plenum.yaml']).airflow.backend,
      environment.AIRFLOW__SECRETS__BACKEND,
      environment.PYTHONPATH,
    ],
  }
}

it("extends the service's PYTHONPATH, and follows the key when it changes", async () => {
  const folder = project({ ...SMALL, 'compose.yaml': composeWith('PYTHONPATH: /opt/own') })
  const path = '/opt/own:/run/plenum'
  expect((await adopted(folder)).choice).toEqual(['plenum', PLENUM_BACKEND, path])
  expect((await adopted(folder)).status).toBe('unchanged')
  const text = filesOf(folder)['plenum.yaml']
  writeFileSync(join(folder, 'plenum.yaml'), text.replace('backend: plenum', 'backend: provider'))
  expect((await adopted(folder)).choice).toEqual(['provider', BACKEND, path])
  writeFileSync(join(folder, 'plenum.yaml'), text)
  expect((await adopted(folder)).choice).toEqual(['plenum', PLENUM_BACKEND, path])
})

it.each([
  ['replaces PYTHONPATH', { 'compose.yaml': `${SMALL['compose.yaml']}    entrypoint: env PYTHONPATH=/x airflow\n` }],
  ["without Airflow's PYTHONPATH", { 'dags/other.py': 'ARGS = {"run_as_user": "etl"}\n' }],
  [
    'could not be asked for its PYTHONPATH',
    {
      'compose.yaml': SMALL['compose.yaml'].replace(IMAGE, 'build: .'),
      Dockerfile: 'FROM apache/airflow:3.3.2\nENV PYTHONPATH=$PYTHONPATH:/app\n',
    },
  ],
])('stops and names the wheel if "%s"', async (why, files) => {
  const folder = project({ ...SMALL, ...files })
  const before = filesOf(folder)
  const { adopted: isAdopted, left } = await adopt(folder, { ...DIRTY, skip: ['proof'] })
  expect([isAdopted, filesOf(folder)]).toEqual([false, before])
  expect(left[0]).toMatchObject({
    text: expect.stringContaining(why),
    commands: [expect.stringMatching(/--backend wheel$/)],
  })
  const path = 'Dockerfile' in files ? undefined : '/run/plenum'
  expect((await adopted(folder, { backend: 'wheel' })).choice).toEqual(['wheel', PLENUM_BACKEND, path])
})

it("lets the user overrule a doubt once, or choose the provider's class", async () => {
  const files = { ...SMALL, 'dags/other.py': 'ARGS = {"run_as_user": "etl"}\n' }
  const folder = project(files)
  expect((await adopted(folder, { backend: 'plenum' })).choice).toEqual(['plenum', PLENUM_BACKEND, '/run/plenum'])
  expect((await adopted(folder)).status).toBe('unchanged')
  expect((await adopted(project(files), { backend: 'provider' })).choice).toEqual(['provider', BACKEND, undefined])
})

it('switches a project without the key', async () => {
  const folder = project(SMALL)
  await adopted(folder, { backend: 'provider' })
  writeFileSync(join(folder, 'plenum.yaml'), filesOf(folder)['plenum.yaml'].replace(/ *backend: provider.*\n/, ''))
  expect((await adopted(folder)).choice).toEqual(['plenum', PLENUM_BACKEND, '/run/plenum'])
})
