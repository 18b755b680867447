/** Tests the settings and files that give Airflow Plenum's Python package. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { pythonPathLine } from '../../../src/airflow/python-path.ts'
import { BACKEND, PLENUM_BACKEND } from '../../../src/airflow/settings.ts'
import { programFile } from '../../../src/core/credentials/package-files.ts'
import { run } from '../../airflow/airflow.helper.ts'
import { hubFolder } from '../../airflow/hub.helper.ts'

function newHub(airflow: string, more = '', dev = '') {
  const hub = hubFolder(mkdtempSync(join(tmpdir(), 'plenum-backend ')))
  onTestFinished(async () => {
    await hub.plenum(['down'])
    rmSync(hub.folder, { recursive: true })
  })
  writeFileSync(
    join(hub.folder, 'plenum.yaml'),
    `version: 1
hub: quay
airflow: { version: "3.3", provider: "4.8", ${airflow} }
${more}
environments:
  dev: { vault: embedded, ${dev} }
projects:
  shop:
    secrets: { till: { TOKEN: { generate: {} } } }
    env_vars: { TOKEN: { secret: till } }
`,
  )
  const config = async (...args: string[]) =>
    (await hub.plenum(['airflow', 'config', ...args], { PYTHONPATH: '/own' })).out
  return { ...hub, config, role: join(hub.folder, '.plenum/credentials/dev/airflow') }
}

const pathAfter = (script: string, env = {}) =>
  execFileSync('/bin/sh', ['-uc', `${script}\nprintf %s "$PYTHONPATH"`], { env, encoding: 'utf8' })

it('keeps a folder name as text, and never adds the current folder', () => {
  const folder = '/a "b" $(c) `d` \\e\'}'
  expect(pathAfter(pythonPathLine(folder))).toBe(`${folder}:/dev/null`)
})

it("adds the folder to the user's PYTHONPATH, and passes a new secret ID on to a running command", async () => {
  const hub = newHub('backend: plenum')
  await hub.up()
  expect(await hub.config('env')).toBe(readFileSync(hub.settings, 'utf8'))
  expect(pathAfter(await hub.config('env'), { PYTHONPATH: '/own' })).toBe(`${hub.role}:/own`)
  const settings = { AIRFLOW__SECRETS__BACKEND: PLENUM_BACKEND, PYTHONPATH: hub.role }
  expect(JSON.parse(await hub.config('json'))).toMatchObject({ ...settings, PYTHONPATH: `${hub.role}:/own` })

  const script = `cd "\${PYTHONPATH%:/own}"; ls plenum_airflow/backend.py; "$@" >&2
until grep -qFf "$0/secret_id" backend_kwargs.json; do sleep 0.1; done`
  const renew = [process.execPath, ...hub.command(['credentials', 'renew', 'airflow'])]
  const args = [...hub.command(['run']), '--', 'sh', '-ec', script, hub.role, ...renew]
  const { status, out, errors } = await run(process.execPath, args, { env: { ...hub.env, PYTHONPATH: '/own' } })
  expect([status, out], errors).toEqual([0, 'plenum_airflow/backend.py\n'])
})

it.each([
  ['provider', BACKEND],
  ['wheel', PLENUM_BACKEND],
])('with %s, names %s where Airflow has no folder', async (choice, name) => {
  const hub = newHub(`backend: ${choice}`)
  for (const format of ['cfg', 'pod']) expect(await hub.config(format)).toContain(name)
})

it.for(['backend: plenum', ''])('with "%s", stops where Airflow has no folder', async (key) => {
  const hub = newHub(key)
  const file = join(hub.folder, 'plenum.yaml')
  const more = `  prod: { vault: { address: "https://127.0.0.1:9", airflow_address: "https://vault.invalid" } }
  own: { vault: { address: "https://127.0.0.1:9", prefix: own, airflow_auth: external } }
projects:`
  writeFileSync(
    file,
    readFileSync(file, 'utf8')
      .replace('projects:', more)
      .replace(/.*env_vars.*\n/, ''),
  )
  for (const words of ['cfg', 'pod', 'helm -e prod', 'patch -e prod', 'mwaa -e prod', 'env -e own'])
    expect(await hub.plenum(['airflow', 'config', ...words.split(' '), '--trust']), words).toMatchObject({
      status: 1,
      out: '',
      errors: expect.stringContaining('[airflow-needs-wheel]'),
    })
})

it('reports a missing package once', async () => {
  const hub = newHub('backend: provider')
  await hub.up()
  rmSync(join(hub.role, 'plenum_airflow'), { recursive: true })
  const broken = await hub.plenum(['status'])
  expect([broken.status, broken.out.match(/plenum_airflow\s+is\s+missing/g)?.length]).toEqual([1, 1])
})

it('passes status with the package of an earlier release, and has no note once a backend is chosen', async () => {
  const hub = newHub('backend: plenum')
  await hub.up()
  rmSync(join(hub.role, 'plenum_airflow/stamp.py'))
  expect((await hub.plenum(['status'])).status).toBe(1)
  const { path, text } = programFile(join(hub.role, 'plenum_airflow/backend.py'), 'import os\n')
  writeFileSync(path, text.reveal())
  const { status, out } = await hub.plenum(['status', '--json'])
  expect([status, JSON.parse(out).checks.filter(({ code }) => code === 'backend')]).toEqual([0, []])
})

it("gives the agent's clients a folder without the login", async () => {
  const hub = newHub('backend: provider', '', 'agent: {}')
  await hub.up()
  expect(pathAfter(await hub.config('env'), { PYTHONPATH: '/own' })).toBe(`${hub.role}/python:/own`)
  expect((await hub.plenum(['status'])).status).toBe(0)
  rmSync(join(hub.role, 'python'), { recursive: true })
  expect(await hub.plenum(['status'])).toMatchObject({ status: 1, out: expect.stringMatching(/python\s+is\s+missing/) })
})

it.for(['helm', 'mwaa'])('refuses %s settings for an Airflow that is meant to save connections', async (format) => {
  const hub = newHub('backend: plenum, compose: true')
  const file = join(hub.folder, 'plenum.yaml')
  const prod = '  prod: { vault: { address: "https://127.0.0.1:9" }, airflow_writes: true }\nprojects:'
  writeFileSync(file, readFileSync(file, 'utf8').replace('projects:', prod))
  expect(await hub.plenum(['airflow', 'config', format, '-e', 'prod'])).toMatchObject({
    status: 2,
    errors: expect.stringContaining('remove airflow_writes'),
  })
})

it('does not promise an environment variable to pods that lack the package', async () => {
  const hub = newHub('backend: plenum', '', 'airflow_location: { kubernetes: { release: a } }')
  await hub.up()
  const said = async (...args: string[]) => Object.values(await hub.plenum([...args, '--yes'])).join('\n')
  expect(await said('rename', 'TOKEN', 'KEY')).toMatch(/to give the pods KEY, run .plenum adopt/)
  expect(await said('remove', 'KEY')).not.toContain('pods')
})
