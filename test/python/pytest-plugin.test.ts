/** Installs the package in `python/` with pip as the npm package ships it, and runs its tests. */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { startTestServer } from '../../src/api/testing.ts'
import { AIRFLOW_LINES, pythonOf, run, type RunOptions } from '../airflow/airflow.helper.ts'
import { PLENUM_IN_SHELL } from '../support/plenum.helper.ts'
import { type RunningDatabase, startPostgres } from '../support/postgres.helper.ts'

const root = join(import.meta.dirname, '../..')
const { files, version }: { files: string[]; version: string } = JSON.parse(
  readFileSync(join(root, 'package.json'), 'utf8'),
)
const tools = join(root, '.cache/python-tools')
const work = mkdtempSync(join(tmpdir(), 'plenum-python-'))
const site = join(work, 'site')
let postgres: RunningDatabase | undefined

/** Runs a Python module, expects it to succeed, and returns its output. */
async function succeed(python: string, args: readonly string[], { env, cwd }: RunOptions = {}): Promise<string> {
  const lib = join(tools, 'lib')
  const { status, out, errors } = await run(python, ['-m', ...args], {
    cwd: cwd ?? join(root, 'python'),
    env: {
      HOME: work,
      PATH: `${join(work, 'bin')}:${process.env['PATH']}`,
      PYTHONPATH: `${site}:${join(lib, readdirSync(lib)[0] ?? '', 'site-packages')}`,
      PYTHONDONTWRITEBYTECODE: '1',
      PYTEST_ADDOPTS: '-p no:cacheprovider',
      ...env,
    },
  })
  if (status !== 0) throw new Error(`${args.join(' ')} exited with status ${status}:\n${out.slice(-8000)}${errors}`)
  return out
}

const tool = (...args: string[]): Promise<string> => succeed(join(tools, 'bin/python'), args)

beforeAll(async () => {
  mkdirSync(join(work, 'bin'))
  writeFileSync(join(work, 'bin/plenum'), `#!/bin/sh\nexec ${PLENUM_IN_SHELL} "$@"\n`, { mode: 0o755 })
  const shipped = files.filter((one) => one.startsWith('python/')).join(' ')
  execFileSync('sh', ['-ec', `tar -c ${shipped} | tar -x -C "$0"`, work], { cwd: root })
  const offline = ['--no-index', '--no-deps', '--no-build-isolation']
  await tool('pip', 'install', ...offline, '--target', site, join(work, 'python'))
  postgres = await startPostgres()
})
afterAll(async () => {
  await postgres?.stop()
  rmSync(work, { recursive: true, force: true })
})

it('is installed with its types', () => {
  expect(existsSync(join(site, 'pytest_plenum/py.typed'))).toBe(true)
  expect(readdirSync(site)).toContain(`pytest_plenum-${version}.dist-info`)
})

it('passes its own tests', async () => {
  expect(await tool('pytest', '-W', 'error')).toMatch(/= \d+ passed in/)
})

describe.each(AIRFLOW_LINES)('with Airflow %s', (line) => {
  /**
   * Runs pytest like a developer who has their own Vault and environment variables. Returns the output and the paths
   * that were read from that Vault.
   */
  async function pytest(cwd: string, env: Record<string, string> = {}) {
    await using own = await startTestServer({ secrets: { variables: { in_vault: 'developer' } } })
    const output = await succeed(pythonOf(line), ['pytest'], {
      cwd,
      env: {
        AIRFLOW_HOME: mkdtempSync(join(work, 'airflow-')),
        AIRFLOW__CORE__LOAD_EXAMPLES: 'False',
        AIRFLOW_VAR_IN_ENVIRONMENT: 'developer',
        ...(await own.env('airflow')),
        ...env,
      },
    })
    return { output, read: own.auditEntries().map(({ request }) => request.path) }
  }

  it("runs a DAG on PostgreSQL, and hides the developer's values during the test", async ({ skip }) => {
    if (postgres === undefined) return skip(true, 'needs PostgreSQL')
    const folder = mkdtempSync(join(work, 'dags-'))
    cpSync(join(import.meta.dirname, 'test_with_airflow.py'), join(folder, 'test_with_airflow.py'))
    cpSync(join(root, 'python/tests/plenum.yaml'), join(folder, 'plenum.yaml'))
    const values = { connections: { warehouse: 'postgres://127.0.0.1/test' }, variables: { limits: { rows: 10 } } }
    writeFileSync(join(folder, 'values.json'), JSON.stringify(values))
    writeFileSync(join(folder, 'pytest.ini'), '[pytest]\nplenum_values = values.json')
    const { user, password, host, port } = postgres
    const { output, read } = await pytest(folder, {
      AIRFLOW__CORE__DAGS_FOLDER: folder,
      POSTGRES_URI: `postgres://${user}:${encodeURIComponent(password)}@${host}:${port}/postgres`,
    })
    expect(output).toMatch(/= 7 passed/)
    expect(output).toContain('Set `plenum_always = true`')
    expect(read.filter((path) => /orders|region|watermark/.test(path))).toEqual([])
  })

  it("runs examples/testing, where plenum_always isolates the whole session from the developer's Vault", async () => {
    const folder = mkdtempSync(join(work, 'example-'))
    cpSync(join(root, 'examples/testing'), join(folder, 'testing'), { recursive: true })
    cpSync(join(root, 'examples/hub/plenum.yaml'), join(folder, 'hub/plenum.yaml'))
    const atImport = `from airflow.models import Variable
assert [Variable.get(key, None) for key in ("project_analytics_report_day", "in_environment")] == ["monday", None]`
    writeFileSync(join(folder, 'testing/conftest.py'), atImport)
    const { output, read } = await pytest(join(folder, 'testing'))
    expect(output).toMatch(/= 4 passed/)
    expect(read).toEqual([])
  })
})
