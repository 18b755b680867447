/** Tests the upgrade of a shared Vault's policies. releases.test.ts starts from what each release really stored. */
import { expect, it } from 'vitest'
import { silent } from '../../../src/core/runtime/observer.ts'
import { MIGRATIONS } from '../../../src/features/upgrade/migrations.ts'
import { upgradeHub } from '../../../src/features/upgrade/upgrade.ts'
import { deletePolicy, readPolicy, writePolicy } from '../../../src/vault/index.ts'
import { withoutRecordRules, withoutRevision } from '../../support/earlier-vault.helper.ts'
import { field } from '../../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const policy = (hub, name) => readPolicy(hub.target.client, `plenum-${hub.name}-${name}`)

async function as(hub, role, work) {
  const made = await hub.target.request('POST', 'auth/token/create', {
    body: { policies: [`plenum-${hub.name}-${role}`] },
  })
  return hub.withToken(field(made, 'auth', 'client_token'), work)
}

function upgrade(hub, approve = async () => true) {
  const options = { hub: hub.folder, environment: 'dev' }
  return upgradeHub(MIGRATIONS, { options, observer: silent, signal: AbortSignal.timeout(100_000) }, approve)
}

async function earlier(teams, ...policies) {
  const hub = await new TeamsHub().declare({ teams }).up()
  await withoutRevision(hub.target, hub.name)
  for (const name of policies)
    await writePolicy(hub.target.client, `plenum-${hub.name}-${name}`, withoutRecordRules(await policy(hub, name)))
  return hub
}

it('has nothing to do for a new hub, before or after its first apply', async () => {
  const hub = new TeamsHub().declare()
  expect((await upgrade(hub)).changes).toEqual([])
  expect((await upgrade(await hub.up())).changes).toEqual([])
})

it.for([
  ['together', 'ci', undefined],
  ['apart', 'ci-trading', 'trading'],
])('stops a pipeline with teams %s until the operator has upgraded its policy', async ([teams, role, project]) => {
  const hub = (await earlier(teams, role)).edit('AAPL', 'MSFT')
  const apply = () => as(hub, role, () => hub.apply({ project }))
  await expect(apply()).rejects.toMatchObject({ code: 'upgrade-needed' })
  await expect(as(hub, role, () => upgrade(hub))).rejects.toMatchObject({ code: 'entry-denied' })
  const { changes } = await as(hub, 'operator', () => upgrade(hub))
  expect(changes).toContain(`update policy plenum-${hub.name}-${role}`)
  const symbols = () => hub.read(`variables/${project ? 'trading/' : ''}symbols`)
  expect(await symbols()).toEqual({ value: 'AAPL' })
  expect((await upgrade(hub)).changes).toEqual([])
  expect((await apply()).applied.notDone).toEqual([])
  expect(await symbols()).toEqual({ value: 'MSFT' })
})

it('lets a pipeline apply before the upgrade if its policies are current', async () => {
  const hub = (await earlier('together')).edit('AAPL', 'MSFT')
  expect((await as(hub, 'ci', () => hub.apply())).applied.done).toMatchObject([{ address: 'variable:symbols' }])
  expect((await upgrade(hub)).changes).not.toEqual([])
})

it("writes people's policies, and nothing without approval", async () => {
  const hub = await earlier('together', 'edit')
  await deletePolicy(hub.target.client, `plenum-${hub.name}-read`)
  expect(await upgrade(hub, async () => false)).toMatchObject({ isDeclined: true, changes: [] })
  expect(await policy(hub, 'read')).toBeUndefined()
  await upgrade(hub)
  expect(await policy(hub, 'read')).toContain('airflow/connections')
  expect(await policy(hub, 'edit')).toContain('/lease')
})

it('refuses a policy change that was not in the plan', async () => {
  const hub = await earlier('together')
  const changeMeanwhile = async () => {
    await writePolicy(hub.target.client, `plenum-${hub.name}-ci`, withoutRecordRules(await policy(hub, 'ci')))
    return true
  }
  await expect(upgrade(hub, changeMeanwhile)).rejects.toMatchObject({ code: 'upgrade-unfinished' })
  expect((await upgrade(hub)).changes).toContain(`update policy plenum-${hub.name}-ci`)
})
