/** Tests `plenum uses`, which compares the entries that DAG code needs with a hub and its Vault. */
import { beforeAll, expect, it } from 'vitest'
import { withoutSamples } from '../../../src/features/uses/index.ts'
import { listUses, type UsesOptions, type UsesReport } from '../../../src/features/uses/list.ts'
import { CANARY, EntriesHub } from '../../support/entries.helper.ts'
import { useTeamsTarget } from '../../support/teams.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'

useTeamsTarget()

const PROJECTS = `trading:
  connections:
    db: { conn_type: postgres, password: { env: DB } }
    old: { conn_type: postgres, password: { env: DB } }
  variables: { limit_eu: "1" }`
const DAG = `with DAG("orders"):
    PostgresHook("db"), PostgresHook("DB"), S3Hook()
    Variable.get("later"), Variable.get("Zone"), Variable.get("spare", "${CANARY}"), Variable.get(f"limit_{region}")
    os.environ["FEED_TOKEN"], os.environ["HOME"]
    Variable.set("made", 1), Variable.update("mark", 1), Variable.delete("stale")`
let hub: EntriesHub

beforeAll(async () => {
  hub = new EntriesHub()
    .put('.env', `DB=${CANARY}-9Zq\nAIRFLOW_VAR_ZONE=eu\n`)
    .put('orders.py', DAG)
    .declare({ teams: 'together', projects: PROJECTS })
  await hub.apply()
  hub.edit('limit_eu', 'later: "2", limit_eu')
})

const uses = (options: Partial<UsesOptions> = {}) =>
  hub.run((_, how) => listUses({ hub: hub.folder, environment: 'dev', ...how, ...options }))
const states = ({ entries }: UsesReport) => Object.fromEntries(entries.map(({ id, state }) => [id, state]))

it('reports missing and unused entries', async () => {
  expect(states(await uses())).toEqual({
    db: 'ok',
    DB: 'missing',
    old: 'unused',
    aws_default: 'optional',
    later: 'missing',
    Zone: 'ok',
    spare: 'optional',
    'limit_*': 'dynamic',
    limit_eu: 'dynamic',
    made: 'ok',
    mark: 'missing',
    stale: 'optional',
    FEED_TOKEN: 'unknown',
  })
})

it('counts a sample file only if compose or env_files loads it', async () => {
  const stateOf = async () => states(await uses({ offline: true, id: 'mark' }))['mark']
  hub.put('.env.example', 'AIRFLOW_VAR_MARK=1\n').put('env.template', 'AIRFLOW_VAR_MARK=1\n')
  expect(await stateOf()).toBe('missing')
  hub.put('compose.yaml', 'services: { worker: { image: apache/airflow, env_file: [env.template] } }\n')
  expect(await stateOf()).toBe('ok')
  const at = { file: 'env.template', line: 1, column: 1 }
  const definitions = [{ kind: 'variable', id: 'mark', store: 'environment', at } as const]
  expect(withoutSamples({ definitions, services: [] }, '/hub', ['/hub/env.template'])).toEqual(definitions)
  hub.put('compose.yaml', '')
})

it('relies on the declaration when Vault is not queried', async () => {
  expect(states(await uses({ offline: true, id: 'later' }))).toEqual({ later: 'ok' })
})

it('compares values only on request, and never shows them', async () => {
  expect((await uses()).duplicates).toBeNull()
  expect((await uses({ duplicates: true, id: 'db' })).duplicates).toEqual([
    ['connection db: password', 'connection old: password'],
  ])
})

it('shows the code locations that may build an ID, and rejects an unknown ID', async () => {
  expect((await uses({ id: 'limit_eu' })).entries[0]?.uses).toMatchObject([
    { file: 'orders.py', line: 3, dags: ['orders'] },
  ])
  await expect(uses({ id: 'variable:db' })).rejects.toMatchObject({ code: 'entry-unknown' })
})

it('scans a project large enough for two threads, and exits with status 1 for missing entries', async () => {
  const large = new EntriesHub().put('.env', '').declare({ teams: 'together', projects: PROJECTS })
  large.put('common.py', 'def read(key):\n    return Variable.get(key)')
  for (let n = 0; n < 600; n += 1) large.put(`d${n}.py`, `from common import read\nDAG("d${n}", schedule=read("cron"))`)
  const { status, stdout } = await runPlenum(['uses', 'cron', '--offline'], {
    cwd: large.folder,
    env: { HOME: large.folder },
  })
  expect([status, stdout.match(/\.py:2:/g)?.length]).toEqual([1, 600])
})
