/** Runs the example project after `plenum adopt`, in a real Airflow that has only the Vault settings. */
import { execFileSync } from 'node:child_process'
import { createHmac } from 'node:crypto'
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { silent } from '../../src/core/runtime/observer.ts'
import { openHub } from '../../src/core/runtime/open-hub.ts'
import { holdServer } from '../../src/features/lifecycle/index.ts'
import { project, useProjects, work, YES } from '../support/adopt.helper.ts'
import { adoptAssumingTrial } from '../support/assumed-trial.helper.ts'
import { AIRFLOW_LINES, inTurn, MIGRATE, pythonOf, run } from './airflow.helper.ts'

useProjects()

/**
 * The expected signature. It depends on the hook's key and secret, a connection's password, a variable and an
 * environment variable.
 */
const SIGNATURE = createHmac('sha256', 'bns-example-8be4f19c03')
  .update('bnk-example-61d0c7e2aa&broker-example-31c4&osk-example-b7c2f04e91&stt-example-2c7a90d4')
  .digest('hex')

const SETTINGS = `AIRFLOW_VAR_EXPORT_TARGET='{"bucket": "reports"}'
AIRFLOW_VAR_EXPORT_REGION=north
AIRFLOW_VAR_REPORT_RECIPIENTS=[]
`

const cache = join(import.meta.dirname, '../../.cache')
/** DO_NOT_TRACK stops dag-factory from sending telemetry. */
const FACTORY = { PYTHONPATH: join(cache, 'dag-factory'), DO_NOT_TRACK: '1' }

beforeAll(() => {
  const pinned = join(import.meta.dirname, 'requirements-dag-factory.txt')
  const place = ['--python', pythonOf('3.4'), '--target', FACTORY.PYTHONPATH]
  execFileSync(join(cache, 'uv/bin/uv'), ['pip', 'install', '--quiet', '--no-deps', ...place, '-r', pinned])
  for (const [name, value] of Object.entries(FACTORY)) vi.stubEnv(name, value)
}, 120_000)

it.each(AIRFLOW_LINES)(
  'Airflow %s imports every DAG, and runs one with values from Vault',
  { timeout: 480_000 },
  async (line) => {
    const folder = project()
    const compose = join(folder, 'docker-compose.yml')
    writeFileSync(compose, readFileSync(compose, 'utf8').replace('airflow:3.3.0', `airflow:${line}.1`))
    // A DAG needs these settings to load. Only variables.json has them, and adopt leaves them there.
    appendFileSync(join(folder, '.env'), SETTINGS)
    const { proof } = await adoptAssumingTrial(folder, { ...YES, airflow: pythonOf(line) })
    // Nine DAGs are written in Python, and one in YAML.
    expect(proof?.dags).toEqual({ loaded: 10, broken: [] })

    const held = await holdServer(openHub({ hub: folder, environment: 'dev' }, silent), YES)
    onTestFinished(() => held.release())
    const script = 'set -ae; . .plenum/airflow.env; exec "$0" "$@"'
    const commands = inTurn(MIGRATE, ['dags', 'test', 'trading_statement'])
    const env = {
      ...FACTORY,
      HOME: work,
      AIRFLOW_HOME: join(work, line),
      AIRFLOW__CORE__DAGS_FOLDER: join(folder, 'dags'),
      AIRFLOW__CORE__LOAD_EXAMPLES: 'False',
    }
    const { status, out, errors } = await run('bash', ['-c', script, pythonOf(line), ...commands], { cwd: folder, env })
    expect([status, (out + errors).includes(`signed ${SIGNATURE}`)], (out + errors).slice(-3000)).toEqual([0, true])
  },
)
