/** Runs Airflow's image with the files that a chart's pods mount, and with no Vault to reach. */
import { spawnSync } from 'node:child_process'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { parse } from 'yaml'
import { runPlenum } from '../support/plenum.helper.ts'
import { NO_ENGINE } from './engine.helper.ts'

const HUB = `version: 1
hub: pier
teams: apart
airflow: { version: "3.4", provider: "4.8", backend: plenum, options: { core.fernet_key: common/key } }
environments:
  dev:
    chart_values: values.plenum.yaml
    vault:
      address: http://127.0.0.1:1
      airflow_auth: { kubernetes: { service_accounts: [airflow-scheduler], namespaces: [airflow] } }
      team_auth: { cranes: { kubernetes: { service_accounts: [airflow-worker-cranes], namespaces: [airflow] } } }
projects:
  common:
    secrets: { key: { external: true } }
    variables: { token: { external: true, shared: true } }
    env_vars: { FOR_ALL: { variable: token } }
  cranes:
    env_vars: { FOR_CRANES: { external: true } }
`
const folder = mkdtempSync(join(tmpdir(), 'plenum-pod-'))
let values

beforeEach(({ skip }) => skip(NO_ENGINE !== undefined, NO_ENGINE))
beforeAll(async () => {
  writeFileSync(join(folder, 'plenum.yaml'), HUB)
  const { stdout, stderr } = await runPlenum(['airflow', 'config', 'helm', '--trust'], { cwd: folder })
  values = parse(stdout)
  if (values === null) throw new Error(stderr)
  const { stringData, data } = values.extraSecrets['plenum-files-dev']
  const config = Object.entries(values.config).flatMap(([section, options]) => [
    `[${section}]`,
    ...Object.entries(options).map(([key, value]) => `${key} = ${value}`),
  ])
  const files = {
    ...parse(stringData),
    'plenum.zip': Buffer.from(parse(data)['plenum.zip'], 'base64'),
    'airflow.cfg': config.join('\n'),
    token: 'made-up',
    ended: '',
  }
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content)
  chmodSync(folder, 0o755)
  chmodSync(join(folder, 'ended'), 0o666)
})
afterAll(() => rmSync(folder, { recursive: true }))

function inPod(script: string, env: string[] = []) {
  const mounts = [
    ...values.volumeMounts,
    { subPath: 'airflow.cfg', mountPath: '/opt/airflow/airflow.cfg' },
    { subPath: 'ended', mountPath: '/dev/termination-log' },
  ].map(({ subPath = '', mountPath }) => `--volume=${join(folder, subPath)}:${mountPath}`)
  const flags = [...mounts, ...['AIRFLOW__PLENUM__RETRY_SECONDS=1', ...env].map((one) => `--env=${one}`)]
  const command = ['run', '--rm', '--network=none', '--entrypoint=bash', ...flags, 'apache/airflow:3.4.1', '-c', script]
  const { stdout, stderr } = spawnSync('docker', command, { encoding: 'utf8' })
  return stdout + stderr
}

it("exits without its variables, and leaves the cause for the pod's status", () => {
  expect(inPod('airflow scheduler; echo "status $?"; cat /dev/termination-log')).toMatch(
    /^status 1\nplenum: cannot read env_vars from Vault: Vault at \S+ is unreachable[^]*cannot read env_vars from/,
  )
})

it("gives a team's pod the team's list", () => {
  const [{ name, value }] = values.workers.celery.sets[0].env
  const script = `python -c 'import airflow, sys; print(sys.modules["plenum_env_vars"].SOURCE["lists"])'`
  expect(inPod(script, [`${name}=${value}`, 'PLENUM_NO_WAIT=1'])).toMatch(/^\[(?=.*\/shared').*\/team-cranes'/m)
  expect(inPod(script, ['PLENUM_NO_WAIT=1'])).toMatch(/^\['[^']*\/shared'\]$/m)
})

it('sends no request from a liveness probe, or from the wait for the database', () => {
  const probes = [
    'airflow jobs check --help',
    'airflow db check --help',
    'python -m celery --app airflow.providers.celery.executors.celery_executor.app inspect ping --help',
  ]
  const script = probes.map((one) => `timeout 120 ${one} >/dev/null; echo "status $?"`).join('; ')
  expect(inPod(script, ['AIRFLOW__PLENUM__RETRY_SECONDS=600'])).toMatch(/^(?:status 0\n){3}/)
})

it('loads the backend and the plugin from the zip file, and passes it on to a virtualenv', () => {
  const program = `import os
from airflow import configuration, plugins_manager
import plenum_airflow.view.routes
print(type(configuration.get_custom_secret_backend()).__module__, os.environ["PYTHONPATH"])
print([one["name"] for one in plugins_manager.get_plugin_info()])`
  expect(inPod(`python -c '${program}'`, ['PLENUM_NO_WAIT=1'])).toMatch(
    /plenum_airflow.backend \/opt\/plenum.zip\n[^]*'plenum'/,
  )
})
