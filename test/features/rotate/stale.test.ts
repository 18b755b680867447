/**
 * Tests what `rotate` and `monitor` report about a login that was changed outside a rotation, or whose rotation
 * stopped.
 */
import { hostname } from 'node:os'
import { expect, it, onTestFinished, vi } from 'vitest'
import { inSession } from '../../../src/core/entries/find.ts'
import { listRotations } from '../../../src/core/rotation/list.ts'
import { firingOf } from '../../../src/features/monitor/model/alerts.ts'
import { checkRotations as sampleRotations } from '../../../src/core/health/rotations.ts'
import { reasonIn } from '../../../src/features/monitor/model/jobs.ts'
import { type CheckOptions, checkRotations } from '../../../src/features/rotate/check.ts'
import { markUntested } from '../../../src/features/rotate/index.ts'
import { listText } from '../../../src/features/rotate/cli/output.ts'
import { sensitive } from '../../../src/api/index.ts'
import { abandonRotation, rotateDue } from '../../../src/features/rotate/rotate.ts'
import { CANARY } from '../../support/entries.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { FIRST, NOW, RotatingHub } from '../../support/rotation.helper.ts'
import { useTeamsTarget } from '../../support/teams.helper.ts'
import { createContext } from '../../../src/core/health/context.ts'

useTeamsTarget()

const COMMAND = { by: 'command', command: ['sh', 'provider.sh'] }
const PROVIDER = 'case $1 in set) cat > key ;; test) test "$(cat)" = "$(cat key)" ;; esac'

const declaring = (rotate: object, description = 'first') => ({
  connections: { api: { conn_type: 'http', description, password: { prompt: 'key' }, rotate } },
})
const start = async (rotate: object = COMMAND) =>
  (await new RotatingHub().having(declaring(rotate))).put('provider.sh', PROVIDER).put('key', FIRST)
const check = (hub: RotatingHub, options: Partial<CheckOptions> = {}) =>
  hub.run((open, how) => checkRotations(open, { ...how, ...options }))
const alerts = async (hub: RotatingHub): Promise<string[]> => {
  const { samples = [] } = await hub.run((open, how) =>
    inSession(open, how, 'look', (session) => sampleRotations(createContext(session, {}))),
  )
  return firingOf(samples).map(({ name, labels }) => `${name} ${labels['entry']}`)
}
const recordOf = (hub: RotatingHub) => `${hub.name}/data/plenum/${hub.name}/rotation/records/connection/api`

it('reports a changed login until a test shows that it works', async () => {
  const hub = await start()
  await hub.set('api', 'password', `${CANARY}-never-rotated`)
  expect(await alerts(hub)).toEqual([])
  expect(await hub.rotate('api', NOW)).toMatchObject({ login: 'works' })
  expect(await alerts(hub)).toEqual([])

  await hub.set('api', 'password', `${CANARY}-typed`)
  expect(await alerts(hub)).toEqual(['PlenumLoginUntested connection:api'])
  expect(await check(hub)).toMatchObject([{ status: 'stale', hint: expect.stringContaining('plenum rotate api') }])
  expect(await alerts(hub)).toEqual(['PlenumLoginStale connection:api'])

  hub.put('provider.sh', 'exit 75')
  expect(await check(hub)).toMatchObject([{ status: 'untested', cause: 'unreachable' }])
  expect(await hub.run(listRotations)).toMatchObject([{ login: 'stale' }])

  hub.put('provider.sh', PROVIDER)
  expect(await hub.restore('api', 1)).toMatchObject({ status: 'saved', login: { status: 'stale' } })
  expect(await hub.restore('api', 3)).toMatchObject({ login: { status: 'works' } })
  expect(await alerts(hub)).toEqual([])
})

it('keeps the test result through edits of other fields, a rename and a move, but not an outside write', async () => {
  const hub = await start()
  await hub.rotate('api', NOW)
  await hub.having(declaring(COMMAND, 'second'))
  await hub.set('api', 'description', 'third')
  await hub.rename('api', 'partner')
  const moved = { connections: { partner: declaring(COMMAND, 'third').connections.api } }
  await hub.declare({ projects: JSON.stringify({ trading: {}, platform: moved }) }).apply({ atOnce: true })
  expect(await hub.run(listRotations)).toMatchObject([{ id: 'partner', project: 'platform', login: 'works' }])
  await hub.write('connections/platform/partner', { conn_type: 'http', password: FIRST })
  expect(await alerts(hub)).toEqual(['PlenumLoginUntested connection:partner'])
  expect(await hub.run(rotateDue)).toMatchObject({ needsAttention: true, checks: [{ status: 'stale' }] })
})

it("accepts the user's confirmation for an entry that is rotated by hand", async () => {
  const hub = await start({ by: 'hand' })
  await hub.rotate('api', { ...NOW, value: async () => sensitive(CANARY) })
  await hub.rotate('api', { retired: true })
  expect(await check(hub)).toMatchObject([{ status: 'untested', cause: 'by-hand' }])
  await hub.run((open, how) => inSession(open, how, 'change', markUntested))
  expect(await check(hub)).toMatchObject([{ status: 'untested', cause: 'unconfirmed' }])
  expect(await alerts(hub)).toEqual(['PlenumLoginUntested connection:api'])
  expect(await check(hub, { names: ['api'], tested: true })).toMatchObject([{ status: 'works' }])
  expect(await alerts(hub)).toEqual([])
})

it('counts a rotated entry without a test result as untested', async () => {
  const hub = await start()
  await hub.rotate('api', NOW)
  const path = `${hub.name}/metadata/airflow/connections/trading/api`
  await hub.target.request('POST', path, { body: { custom_metadata: { hub: hub.name } } })
  expect(await alerts(hub)).toEqual(['PlenumLoginUntested connection:api'])
})

it('reports a failed rotation, even after a rename by a token that cannot see the rotation', async () => {
  const hub = (await start()).put('provider.sh', 'test "$1" = set')
  await expect(hub.rotate('api')).rejects.toMatchObject({ code: 'rotation-provider' })
  expect(await alerts(hub)).toEqual(['PlenumRotationStopped connection:api'])
  await expect(hub.rename('api', 'partner')).rejects.toMatchObject({ code: 'rotation-unfinished' })
  await expect(hub.as('ci', () => hub.rename('api', 'partner'))).rejects.toMatchObject({ code: 'rotation-unfinished' })
  await hub.as('ci-trading', () => hub.rename('api', 'partner'))
  expect(await alerts(hub)).toEqual(['PlenumRotationStopped connection:api', 'PlenumLoginUntested connection:partner'])
})

it('lets the timer detect a value that was changed at the provider', async () => {
  const hub = await start()
  expect(await hub.run(rotateDue)).toMatchObject({ needsAttention: false, checks: [{ status: 'works' }] })
  expect(await hub.put('key', 'other').run(rotateDue)).toMatchObject({ needsAttention: true })
  expect(await alerts(hub)).toEqual(['PlenumLoginStale connection:api'])
  await hub.target.request('DELETE', `${hub.name}/data/airflow/connections/trading/api`)
  expect(listText(await hub.run(listRotations))).toContain('missing from Vault')
})

it('gives the maintenance service the failed test as its reason, whatever passes after it', async () => {
  const hub = await start()
  const { api } = declaring(COMMAND).connections
  await hub.having({ connections: { api, zone: { ...api, rotate: { ...api.rotate, command: ['true'] } } } })
  hub.put('key', 'other')
  const ran = await runPlenum(['rotate', '--due', '--yes'], {
    cwd: hub.folder,
    env: { HOME: hub.folder, VAULT_TOKEN: hub.target.token },
  })
  expect(ran.stdout).toContain('connection zone works')
  expect(reasonIn(ran)).toContain('connection api is stale')
})

it('still reports a waiting rotation after its entry is restored or its rule is deleted', async () => {
  const unfinished = ['PlenumRotationUnfinished connection:api']
  const hub = (await start()).put('provider.sh', 'cat > /dev/null')
  await hub.rotate('api')
  await expect(hub.remove('api')).rejects.toMatchObject({ code: 'rotation-unfinished' })
  await hub.set('api', 'description', 'second')
  expect(await hub.rotate('api')).toMatchObject({ status: 'waiting', isStopped: false })
  await hub.restore('api', 1)
  expect(await alerts(hub)).toEqual(unfinished)

  await hub.having({ connections: { api: { conn_type: 'http', password: { prompt: 'key' } } } })
  expect(await alerts(hub)).toEqual(unfinished)
  expect(listText(await hub.run(listRotations))).toContain('no rule, stopped at stage wait')
  expect(await hub.rotate('api', {}, abandonRotation)).toMatchObject({ status: 'abandoned' })
  expect(await alerts(hub)).toEqual([])
})

it('reports a stopped rotation at each stage, without waiting for the lease', async () => {
  const hub = await start()
  const lease = { run: 'a', until: Date.now() + 600_000 }
  const alive = { ...lease, host: hostname(), pid: process.ppid }
  const dead = { ...alive, pid: 2 ** 22 + 1 }
  for (const [stage, holder, days, alert] of [
    ['set', alive, 0, undefined],
    ['set', dead, 0, 'Stopped'],
    ['test', null, 0, 'Stopped'],
    ['write', { ...alive, host: 'elsewhere' }, 0, 'Stopped'],
    ['wait', null, 7, undefined],
    ['wait', null, 9, 'Unfinished'],
    ['wait', dead, 0, 'Unfinished'],
    ['retire', dead, 0, 'Unfinished'],
  ] as const) {
    const open = { stage, since: Date.now() - days * 86_400_000, rule: '', values: 1, written: [] }
    await hub.target.request('POST', recordOf(hub), { body: { data: { format: 1, rotatedAt: null, open, holder } } })
    expect(await alerts(hub), stage).toEqual(alert === undefined ? [] : [`PlenumRotation${alert} connection:api`])
  }
})

it('reports an entry that was never rotated as overdue, also after Vault has dropped its first version', async () => {
  const hub = await start({ ...COMMAND, every: '30d' })
  const dueAt = async () => Date.parse((await hub.run(listRotations))[0]?.dueAt ?? '')
  const first = await dueAt()
  for (let edit = 0; edit < 11; edit += 1) await hub.set('api', 'host', `host-${edit}`)
  expect(await dueAt()).toBeLessThanOrEqual(first)
  expect(await alerts(hub)).toEqual([])
  vi.useFakeTimers({ toFake: ['Date'], now: first + 2 * 86_400_000 + 1000 })
  onTestFinished(() => void vi.useRealTimers())
  expect(await alerts(hub)).toEqual(['PlenumRotationOverdue connection:api'])
})
