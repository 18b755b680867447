/**
 * A real Airflow queries PostgreSQL and MariaDB while `plenum rotate` changes their passwords. Every second rotation is
 * killed partway. Only the database sessions and the audit log determine when an old password may be retired. `npm run
 * soak -- rotation` runs more rounds.
 */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { silent } from '../../src/api/index.ts'
import { configureAirflow } from '../../src/features/lifecycle/airflow-config.ts'
import { startBetween } from '../support/between.helper.ts'
import { PLENUM_MAIN } from '../support/plenum.helper.ts'
import { accepts, type Provider, RotatingHub, startProvider } from '../support/rotation.helper.ts'
import { useTeamsTarget } from '../support/teams.helper.ts'
import { environmentOf, inTurn, MIGRATE, pythonOf } from './airflow.helper.ts'
import { startChild, until } from './child.helper.ts'

useTeamsTarget()

const ROUNDS = Number(process.env['PLENUM_TEST_ROTATIONS'] ?? 4)
const SEED = process.env['PLENUM_TEST_SEED'] ?? '1'
/** The number of writes to Vault from the start of a rotation until the old password is retired. */
const WRITES = 13

async function startDag(hub: RotatingHub, providers: readonly Provider[]) {
  const home = join(hub.folder, 'home')
  cpSync(join(import.meta.dirname, 'querying_dag.py'), join(home, 'dags/querying.py'))
  const settings = await configureAirflow(hub.open(), { format: 'json', project: 'trading', observer: silent })
  const env = {
    ...environmentOf(home),
    ...JSON.parse(settings.text),
    AIRFLOW__CORE__DAGBAG_IMPORT_TIMEOUT: '200',
    CONNECTIONS: providers.map(({ kind }) => kind).join(' '),
  }
  const dag = startChild(pythonOf('3.4'), inTurn(MIGRATE, ['dags', 'test', 'querying']), { cwd: home, env })
  onTestFinished(async () => void (await dag.stop()))
  const hasBegun = async () => existsSync(join(home, 'rounds')) || (dag.process.exitCode ?? undefined)
  expect(await until(hasBegun, { everyMs: 200, timeoutMs: 300_000 }), dag.said()).toBe(true)
  return dag
}

/** Runs `plenum rotate`, and kills it once Vault has executed `writes` of its write requests. */
async function rotate(hub: RotatingHub, id: string, log: string, writes = Infinity) {
  let left = writes
  const between = await startBetween(hub.target.address, ({ method, url }) => {
    if (method !== 'GET' && !url.includes('/sys/')) left -= 1
    if (left === 0) child.process.kill('SIGKILL')
  })
  mkdirSync(join(hub.folder, id), { recursive: true })
  hub.put(`${id}/plenum.yaml`, hub.text('plenum.yaml').replace(hub.target.address, between.address))
  const child = startChild(
    process.execPath,
    [PLENUM_MAIN, 'rotate', id, '-e', 'dev', '--yes', '--wait', '--audit-log', log],
    {
      cwd: join(hub.folder, id),
      env: { VAULT_TOKEN: hub.target.token, HOME: hub.folder },
    },
  )
  const [status, signal] = await once(child.process, 'close')
  await Promise.all([child.stop(), between.close()])
  expect(status ?? signal, `seed ${SEED}: ${child.said()}`).toBe(writes === Infinity ? 0 : 'SIGKILL')
  return child.said()
}

it('fails no task, and every old password is eventually rejected', { timeout: 400_000 + ROUNDS * 30_000 }, async () => {
  const providers = (await Promise.all([startProvider('postgres'), startProvider('mysql')])).filter(
    (one) => one !== undefined,
  )
  for (const provider of providers) onTestFinished(() => provider.stop())
  const hub = await new RotatingHub().using(providers)
  const log = join(hub.folder, '../audit.log')
  const device = { type: 'file', options: { file_path: log } }
  expect((await hub.target.request('PUT', 'sys/audit/file', { body: device })).status).toBe(204)
  const dag = await startDag(hub, providers)
  const ended = once(dag.process, 'close')
  const rotations = providers.map(async (provider) => {
    const id = provider.kind
    for (let round = 0; round < ROUNDS; round += 1) {
      const old = await hub.login(id)
      const chance = createHash('sha256').update(`${SEED} ${id} ${round}`).digest().readUInt32BE()
      if (round % 2 === 1) await rotate(hub, id, log, 1 + (chance % WRITES))
      const said = await rotate(hub, id, log)
      const next = await hub.login(id)
      expect([await accepts(provider, old), await accepts(provider, next)]).toEqual([false, true])
      for (const { password } of [old, next]) expect(said).not.toContain(password)
    }
  })
  expect(await Promise.race([Promise.all(rotations).then(() => 'done'), ended]), `seed ${SEED}: ${dag.said()}`).toBe(
    'done',
  )
  hub.put('home/stop', '')
  expect(await ended, dag.said()).toEqual([0, null])
  expect(hub.text('home/rounds').split('\n').length).toBeGreaterThan(ROUNDS)
  expect(await hub.pending()).toEqual([])
})
