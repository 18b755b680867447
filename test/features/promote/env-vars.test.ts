/** Promotes and compares environment variables by name. */
import { expect, it } from 'vitest'
import { sensitive } from '../../../src/api/index.ts'
import { compareEnvironments } from '../../../src/features/promote/compare.ts'
import type { PromoteOptions } from '../../../src/features/promote/promote.ts'
import { revoke } from '../../../src/features/revoke/revoke.ts'
import { readSecret } from '../../../src/vault/index.ts'
import { CANARY, clean } from '../../support/entries.helper.ts'
import { clientOf, HOW, TwoVaults, useTwoVaults } from '../../support/two-vaults.helper.ts'

useTwoVaults()

const DEV = { TILL_KEY: `${CANARY}-till`, MAIL_KEY: `${CANARY}-mail`, RETRIES: '3' }
const SHARE = { shareSecrets: true }

async function hubWith(prod?: Record<string, string>) {
  const hub = new TwoVaults(`
projects:
  shop:
    connections: { stock: { conn_type: http, host: stock.example.com } }
    env_vars:
      TILL_KEY: { external: true }
      MAIL_KEY: { external: true }
      RETRIES: { external: true, setting: true }
      STOCK_HOST: { connection: stock, field: host }`)
  for (const [environment, data] of [
    ['dev', DEV],
    ['prod', prod],
  ] as const) {
    await hub.apply(environment)
    for (const [name, value] of Object.entries(data ?? {}))
      await clientOf(environment).request('POST', `${hub.name}/data/projects/shop/env/${name}`, {
        body: { data: { value } },
      })
  }
  return {
    hub,
    async inProd() {
      const read = async (name: string) =>
        (await readSecret(clientOf('prod'), hub.name, `projects/shop/env/${name}`)).data?.reveal().value
      const values = await Promise.all(Object.keys(DEV).map(async (name) => [name, await read(name)]))
      return Object.fromEntries(values.filter(([, value]) => value !== undefined))
    },
    actions: async (options: Partial<PromoteOptions>) =>
      (await hub.promote({ ...SHARE, ...options })).plan.steps.map(
        ({ id, envVar, action }) => `${action} ${envVar ?? id}`,
      ),
    compare: async (...names: string[]) =>
      clean(await compareEnvironments([hub.open('dev'), hub.open('prod')], { ...HOW, names })),
  }
}

it('promotes one variable into an environment that has none', async () => {
  const { actions, inProd } = await hubWith()
  expect(await actions({ ids: ['TILL_KEY'] })).toEqual(['create TILL_KEY'])
  expect(await actions({ ids: ['TILL_KEY'] })).toEqual(['unchanged TILL_KEY'])
  expect(await inProd()).toEqual({ TILL_KEY: DEV.TILL_KEY })
})

it('holds back a secret variable, but not a setting, unless a value is entered', async () => {
  const { actions, inProd } = await hubWith()
  const how = { ids: ['RETRIES', 'TILL_KEY'], shareSecrets: false }
  expect(await actions(how)).toEqual(['create RETRIES', 'held TILL_KEY'])
  expect(await inProd()).toEqual({ RETRIES: '3' })
  await actions({ ...how, prompts: { offer: async () => true, ask: async () => sensitive(`${CANARY}-own`) } })
  expect(await inProd()).toEqual({ RETRIES: '3', TILL_KEY: `${CANARY}-own` })
})

it("keeps the target's other variables, and replaces its own value only with --overwrite", async () => {
  const own = { TILL_KEY: `${CANARY}-own-till`, MAIL_KEY: `${CANARY}-own-mail` }
  const { actions, inProd } = await hubWith(own)
  expect(await actions({ ids: ['RETRIES', 'TILL_KEY'] })).toEqual(['create RETRIES', 'conflict TILL_KEY'])
  expect(await inProd()).toEqual({ ...own, RETRIES: '3' })
  await actions({ ids: ['TILL_KEY'], overwrite: true })
  expect(await actions({})).toContain('conflict MAIL_KEY')
  expect(await inProd()).toEqual({ ...DEV, MAIL_KEY: own.MAIL_KEY })
})

it('does not promote a revoked value', async () => {
  const { hub, actions, inProd } = await hubWith()
  await revoke(hub.open('dev'), 'TILL_KEY', HOW)
  expect(await actions({ ids: ['TILL_KEY'], overwrite: true })).toEqual(['blocked TILL_KEY'])
  await hub.promote(SHARE)
  expect(await inProd()).toEqual({ MAIL_KEY: DEV.MAIL_KEY, RETRIES: '3' })
})

it('names the connection for a variable that is one of its fields', async () => {
  const { hub } = await hubWith()
  await expect(hub.promote({ ids: ['STOCK_HOST'] })).rejects.toThrow('STOCK_HOST is the host of connection stock')
})

it('compares one variable, and does not call an equal setting a shared secret', async () => {
  const { compare } = await hubWith({ TILL_KEY: DEV.TILL_KEY, RETRIES: '3' })
  const all = await compare()
  expect(all.envVars.map(({ name, cells }) => [name, ...cells])).toEqual([
    ['MAIL_KEY', 1, 'missing'],
    ['RETRIES', 1, 1],
    ['TILL_KEY', 1, 1],
  ])
  expect(all.sharedSecrets.flat().map(({ envVar }) => envVar)).toEqual(['TILL_KEY', 'TILL_KEY'])
  expect(await compare('RETRIES')).toMatchObject({ entries: [], envVars: [{ name: 'RETRIES' }], sharedSecrets: [] })
  await expect(compare('MISSPELT')).rejects.toMatchObject({ code: 'entry-unknown' })
})
