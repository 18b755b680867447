/** `plenum adopt -e prod` asks a running Airflow, which has rows, variables and a secrets backend of its own. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { startTestServer } from '../../src/api/testing.ts'
import { makeKey } from '../support/airflow-tables.helper.ts'
import { newPlace, plenum, usePlaces } from '../support/hub-place.helper.ts'
import { AIRFLOW_LINES, environmentOf, inTurn, MIGRATE, pythonOf, run } from './airflow.helper.ts'
import { startChild } from './child.helper.ts'

usePlaces()

const DAG = `from airflow.models import Variable

def load():
    Variable.get("old_store")
    Variable.get("Api_Token")
    Variable.set("watermark", "now")
`

it.each(AIRFLOW_LINES)('keeps what Airflow %s gets, from wherever it gets it', { timeout: 600_000 }, async (line) => {
  const vault = await startTestServer({ mount: null, audit: false })
  onTestFinished(() => vault.close())
  const place = newPlace()
  const at = (path: string) => join(place.hub, path)
  mkdirSync(at('dags'))
  writeFileSync(at('dags/load.py'), DAG)
  writeFileSync(at('old.json'), '{"old_store": "canary-old-store-4711", "shadowed": "from the backend"}')
  writeFileSync(at('key.json'), '{"private_key": "canary-own-key-4711"}\n')
  writeFileSync(
    at('plenum.yaml'),
    `version: 1
hub: quay
airflow: { version: "${line}", provider: "4.8", backend: provider, options: { core.fernet_key: main/fernet_key } }
environments:
  prod: { vault: { address: "${vault.address}" } }
projects:
  main:
    connections: { shop: { external: true } }
    variables: { shadowed: { external: true }, empty: { external: true } }
    secrets: { fernet_key: { external: true } }
    env_vars: { KEY_FILE: { external: true, as: file } }
`,
  )
  const fernetKey = makeKey()
  const env = {
    ...environmentOf(at('home')),
    SPT_NOENV: '1',
    KEY_FILE: at('key.json'),
    AIRFLOW_VAR_API_TOKEN: 'canary-Zq7Xw2Lm9Rt4Kp8v',
    AIRFLOW_VAR_EMPTY: '',
    AIRFLOW__CORE__FERNET_KEY: fernetKey,
    AIRFLOW__SECRETS__BACKEND: 'airflow.secrets.local_filesystem.LocalFilesystemBackend',
    AIRFLOW__SECRETS__BACKEND_KWARGS: JSON.stringify({ variables_file_path: at('old.json') }),
  }
  const commands = [
    MIGRATE,
    ['connections', 'create-default-connections'],
    [
      'connections',
      'add',
      'shop',
      '--conn-uri',
      'postgresql://clerk:canary-own-shop-4711@db:5432/shop?sslmode=require',
    ],
    ...['shadowed', 'watermark', 'page_size'].map((key) => ['variables', 'set', key, 'from the row']),
  ]
  const prepared = await run(pythonOf(line), inTurn(...commands), { env })
  expect(prepared.status, prepared.errors).toBe(0)
  const bin = dirname(pythonOf(line))
  const airflow = startChild(join(bin, 'airflow'), ['triggerer', '--skip-serve-logs'], { env, cwd: place.hub })
  onTestFinished(async () => void (await airflow.stop()))
  await expect.poll(airflow.said, { timeout: 240_000 }).toMatch(/Starting the triggerer/)

  const token = vault.rootToken.reveal()
  const adopted = await plenum(place, ['adopt', '-e', 'prod', '--yes', '--trust'], {
    env: { VAULT_TOKEN: token, PATH: `${bin}:${process.env['PATH']}` },
  })
  expect(adopted.status, adopted.stderr).toBe(0)
  expect(adopted.stdout + adopted.stderr).not.toContain('canary-')
  expect(adopted.stderr).toContain("other IDs in Airflow's present LocalFilesystemBackend")
  expect(adopted.stdout.match(/\w+(?=: { external)/g)?.toSorted()).toEqual(['Api_Token', 'old_store'])
  expect(adopted.stderr).toMatch(/stay in Airflow's database.*page_size/)
  const stored = async (path: string) =>
    (await (await fetch(`${vault.address}/v1/secret/data/${path}`, { headers: { 'X-Vault-Token': token } })).json())
      .data?.data
  expect(await stored('airflow/connections/shop')).toEqual({
    conn_type: 'postgres',
    host: 'db',
    login: 'clerk',
    password: 'canary-own-shop-4711',
    port: 5432,
    schema: 'shop',
    extra: { sslmode: 'require' },
  })
  expect(await stored('airflow/variables/shadowed')).toEqual({ value: 'from the backend' })
  expect(await stored('airflow/variables/empty')).toEqual({ value: '' })
  expect(await stored('projects/main/fernet_key')).toEqual({ value: fernetKey })
  expect(await stored('projects/main/env/KEY_FILE')).toEqual({ value: '{"private_key": "canary-own-key-4711"}\n' })
})
