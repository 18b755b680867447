/** Tests that a task gets the same empty and missing fields from Vault as it got before the import. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { AIRFLOW_LINES, pythonOf, run } from './airflow.helper.ts'
import { hubFolder } from './hub.helper.ts'

const SOURCES = {
  bare: 'aws://',
  no_schema: 'http://api.example.com',
  no_login: 'http://:made-up-4711@api.example.com',
  no_password: 'mysql://root:@db.example.com/shop',
  no_extra: 'http://api.example.com?__extra__=%7B%7D',
  empty: '{"conn_type": "http", "host": "", "login": "", "password": "", "schema": "", "extra": "{}"}',
  missing: '{"conn_type": "http"}',
}
const variables = Object.entries(SOURCES).map(([id, text]) => [`AIRFLOW_CONN_${id.toUpperCase()}`, text])

const PROGRAM = `import json, sys
from airflow import configuration, models
from airflow.secrets.environment_variables import EnvironmentVariablesBackend
classes = [models.Connection]
if sys.argv[1] != "2.11":
    from airflow.sdk import Connection
    classes.append(Connection)
results = []
for backend in (EnvironmentVariablesBackend(), configuration.get_custom_secret_backend()):
    results.append({})
    for index, one in enumerate(classes):
        getattr(backend, "_set_connection_class", id)(one)
        for name in sys.argv[2:]:
            found = backend.get_connection(name)
            fields = ("host", "login", "password", "schema", "port", "extra")
            results[-1][f"{name} {index}"] = {field: getattr(found, field) for field in fields}
print(json.dumps(results))`

const hub = hubFolder(mkdtempSync(join(tmpdir(), 'plenum-empty-')))
beforeAll(async () => {
  const file = join(hub.folder, 'old.env')
  writeFileSync(file, variables.map(([name, text]) => `${name}='${text}'\n`).join(''))
  const args = ['import', 'env-file', file, '--yes', '--port', '0', '--airflow-version', '2.11', '--provider', '4.7.1']
  expect(await hub.plenum(args)).toMatchObject({ status: 0 })
  await hub.up()
  // A later write must keep the other fields as they are.
  for (const id of ['empty', 'no_extra']) {
    const set = [process.execPath, ...hub.command(['set', id, 'description', '--yes'])]
    expect(await run('sh', ['-c', 'echo kept | "$@"', 'sh', ...set], { env: hub.env })).toMatchObject({ status: 0 })
  }
})
afterAll(async () => {
  await hub.down()
  rmSync(hub.folder, { recursive: true })
})

it.for(AIRFLOW_LINES)('gives Airflow %s the same fields', async (line) => {
  const env = { ...Object.fromEntries(variables), AIRFLOW_HOME: join(hub.folder, line), PYTHONDONTWRITEBYTECODE: '1' }
  const program = [pythonOf(line), '-c', PROGRAM, line, ...Object.keys(SOURCES)]
  const { status, out, errors } = await run('sh', ['-ac', '. "$0"; exec "$@"', hub.settings, ...program], { env })
  expect(status, errors).toBe(0)
  const [before, after] = JSON.parse(out.trimEnd().split('\n').at(-1))
  expect([before['no_schema 0'].schema, before['missing 0'].schema]).toEqual(['', null])
  expect(after).toEqual(before)
  expect(await hub.plenum(['verify', '--airflow', pythonOf(line)])).toMatchObject({ status: 0 })
})
