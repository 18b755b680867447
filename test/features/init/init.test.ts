import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { expectRefusal, newPlace, type Place, plenum, UP, usePlaces } from '../../support/hub-place.helper.ts'
import { previewIn } from '../../support/dry-run.helper.ts'

usePlaces()

function folderWith(files: Readonly<Record<string, string>> = {}, name = 'shop'): Place {
  const place = newPlace()
  const hub = join(dirname(place.hub), name)
  mkdirSync(hub)
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(hub, file)), { recursive: true })
    writeFileSync(join(hub, file), text, { mode: 0o700 })
  }
  return { ...place, hub }
}

const read = ({ hub }: Place, file = 'plenum.yaml'): string => readFileSync(join(hub, file), 'utf8')
/** Runs `plenum init` with a restricted PATH, so that an Airflow installed on the test machine is not detected. */
const init = (place: Place, ...args: string[]) =>
  plenum(place, ['init', ...args], { env: { PATH: join(place.hub, 'bin') } })

describe('plenum init', () => {
  it('creates a hub that accepts a connection before `up`, keeps its comments, and starts', async () => {
    const place = folderWith({ '.gitignore': '*.pyc' }, 'My Project (2)')
    const { status, stderr } = await init(place)
    expect(status).toBe(0)
    expect(stderr).toMatch(
      /hub my_project-2 [^]*3\.4 +assumed[^]*plenum add connection[^]*plenum test[^]*plenum run --/,
    )
    expect([read(place, '.gitignore'), read(place, '.dockerignore')]).toEqual(['*.pyc\n.plenum\n', '.plenum\n'])
    expect(await plenum(place, ['list', '-q'])).toMatchObject({ status: 0, stderr: '' })
    expect(readdirSync(place.home)).toEqual([])

    const before = read(place)
    const add = await plenum(place, ['add', 'connection', 'db', '--yes', '-q'], { input: 'postgres://u:planted@h/d' })
    expect(add).toMatchObject({ status: 0, stderr: '' })
    const after = read(place)
    expect(after).toBe(
      before.replace(
        'connections: {}',
        'connections:\n      db: { external: true } # plenum: postgres (host, schema, login, password)',
      ),
    )
    expect(await plenum(place, [...UP, '--detach'])).toMatchObject({ status: 0, stderr: '' })
    const whileUp = await plenum(place, ['verify'])
    await plenum(place, ['down'])
    expect(whileUp.stderr).not.toContain('not running')
    for (const check of [['verify'], ['why', 'db']])
      expect(await plenum(place, check)).toMatchObject({
        status: 0,
        stderr: expect.not.stringContaining('is not running'),
      })

    expect(await init(place, '--yes', '--name', 'other')).toMatchObject({
      status: 0,
      stderr: expect.stringContaining('already exists'),
    })
    expect(read(place)).toBe(after)
  })

  it("prefers the installed Airflow's versions to those in the project's files, and shows the source", async () => {
    const place = folderWith({
      'requirements.txt': 'apache-airflow==2.9.3\napache-airflow-providers-hashicorp==4.5.0\n',
      'bin/airflow': '#!/usr/bin/env python\n',
      // This interpreter is inside the project, so `init` must not run it.
      'bin/python': `#!/bin/sh\necho '{"airflow": "3.0.1", "provider": null}'\n`,
      'lib/python3.12/site-packages/apache_airflow-2.11.2rc1.dist-info/METADATA': '',
    })
    const { stdout } = await init(place, '--json', '--name', 'x', '--project', 'null')
    expect(JSON.parse(stdout)).toMatchObject({
      hub: 'x',
      project: 'null',
      airflow: { version: '2.11', source: 'bin/python' },
      provider: { version: '4.5', source: "the project's files" },
    })
    expect(read(place)).not.toContain('assumed')
  })

  it('accepts newer versions than Plenum knows, which only `verify` mentions', async () => {
    const place = folderWith({
      'requirements.txt': 'apache-airflow==3.99.0\napache-airflow-providers-hashicorp==9.0.0\n',
    })
    expect(await init(place, '--yes', '-q')).toMatchObject({ status: 0, stderr: '' })
    expect(read(place)).toMatch(/"3\.99"[^]*"9\.0"/)
    expect(await plenum(place, [...UP, '--detach'])).toMatchObject({ status: 0, stderr: '' })
    const [status, verify] = [await plenum(place, ['status', '-q']), await plenum(place, ['verify', '-q'])]
    await plenum(place, ['down'])
    expect(status).toMatchObject({ status: 0, stderr: '', stdout: expect.not.stringContaining('newer') })
    expect(verify).toMatchObject({
      status: 0,
      stderr: '',
      stdout: expect.stringMatching(/^Airflow 3\.99 is newer.*\nprovider 9\.0 is newer/m),
    })
  })

  it('suggests adopt in an existing project, and requires --yes to continue', async () => {
    const place = folderWith({ '.env': 'AIRFLOW_CONN_DB=postgres://u:planted@h/d\n' })
    expectRefusal(await init(place), { message: /plenum adopt[^]*--yes/, status: 2 })
    expect(readdirSync(place.hub)).toEqual(['.env'])
    expect((await init(place, '--yes')).stderr).toMatch(/created hub[^]*plenum adopt/)
  })

  it('lists the files in a dry run, without --yes', async () => {
    const place = folderWith({ '.env': 'AIRFLOW_CONN_DB=postgres://u:planted@h/d\n', '.gitignore': '.plenum\n' })
    const preview = () => previewIn(dirname(place.hub), () => init(place, '--dry-run'))
    expect(await preview()).toMatch(/^would write plenum.yaml for hub shop .*\nwould add .plenum to .dockerignore\n$/)
    await init(place, '--yes')
    expect(await preview()).toBe('')
  })

  it('reports when the folder is inside another hub', async () => {
    const outer = newPlace()
    expectRefusal(await init(outer, '--hub', 'inner'), { message: /inside the hub defined by plenum.yaml/, status: 2 })
    expect(existsSync(join(outer.hub, 'inner'))).toBe(false)
    expect((await init(outer, '--hub', 'inner', '--yes')).stderr).toContain('cd inner')
  })

  it.each([
    ['--name', 'Big Name'],
    ['--name', 'my-project'],
    ['--project', 'a/b'],
    ['--hub', 'notes.txt'],
    ['--hub', 'notes.txt/below'],
  ])('rejects %s %s and writes nothing', async (...args) => {
    const place = folderWith({ 'notes.txt': '' })
    expectRefusal(await init(place, ...args), { message: /^plenum: /, status: 2 })
    expect(readdirSync(place.hub)).toEqual(['notes.txt'])
  })
})

describe('declaring an environment', () => {
  const declare = (place: Place, environments: string): void =>
    writeFileSync(join(place.hub, 'plenum.yaml'), read(place).replace(/^environments:.*(?:\n .*)*/m, environments))

  it('keeps a dev environment that was in use, and fills the new environment from it', async () => {
    const place = folderWith()
    await init(place)
    await plenum(place, ['add', 'variable', 'region', '--yes'], { input: 'eu' })
    declare(place, 'environments: { staging: { vault: embedded } }')
    const listed = await plenum(place, ['list'])
    expect([listed.status, listed.stdout]).toEqual([0, expect.stringMatching(/region +1 /)])
    expect(listed.stderr).toContain('[environment-undeclared]')

    declare(place, 'environments: { dev: { vault: embedded }, staging: { vault: embedded } }')
    const { stdout, stderr } = await plenum(place, ['up', '-e', 'staging', '--port', '0', '--detach'])
    const filled = await plenum(place, ['up', '-e', 'staging', '--from', 'dev'])
    const verified = await plenum(place, ['verify', '-e', 'staging'])
    await plenum(place, ['down', '-e', 'staging'])
    expect([stdout + stderr, filled.status, verified.status]).toEqual([expect.stringContaining('up --from'), 0, 0])
  })

  it('does not add a dev environment to a hub that never had one', async () => {
    const place = newPlace()
    declare(place, 'environments: { prod: { vault: embedded } }')
    expect((await plenum(place, ['import', 'env-file', '.env', '-e', 'prod', '--yes', '--port', '0'])).status).toBe(0)
    expect(existsSync(place.vault)).toBe(true)
    expectRefusal(await plenum(place, UP), {
      message: /environment "dev" not found[^]*dev: \{ vault: embedded/,
      status: 2,
    })
  })
})

it('import check and finish detect the project of the import, or require --project', async () => {
  const place = folderWith({ 'a.env': 'API_TOKEN=planted-a-1234567890\n', 'b.env': 'B_TOKEN=planted-b-1234567890\n' })
  const run = (line: string) => plenum(place, ['import', ...line.split(' '), '--port', '0'])
  await run('env-file a.env --project trading --yes')
  expect((await run('check env-file a.env')).status).toBe(0)
  expect((await run('check env-file b.env')).status).toBe(1)
  await run('env-file b.env --project billing --yes')
  expectRefusal(await run('finish env-file a.env --yes'), {
    message: /the --project that you used for the import.*trading, billing/,
    status: 2,
  })
})
