/** One web UI for two environments that share a Vault. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { openHub, silent } from '../../src/api/index.ts'
import { newPlace, usePlaces } from '../support/hub-place.helper.ts'
import { SharedVaultHub } from '../support/shared-vault.helper.ts'
import { openTarget } from '../support/target.helper.ts'
import { serve, useBrowser, visit, SERVERS, signInAt } from './visitor.helper.ts'

useBrowser()
usePlaces()

let hub: SharedVaultHub

beforeAll(async () => {
  hub = await new SharedVaultHub(await openTarget(), 'orchard').declareBoth().up()
})
afterAll(() => hub.vault.close())

it.each([
  { served: 'prod', used: 'staging', name: 'orchard.staging', own: 'staging/airflow', other: 'airflow' },
  { served: 'staging', used: 'prod', name: 'orchard', own: 'airflow', other: 'staging/airflow' },
])('started for $served, signs in to $used and changes only its entry', async ({ served, used, name, own, other }) => {
  await hub.ok(`people add ada --role edit --all-projects -e ${used} --yes`)
  const password = `password-in-${used}`
  await hub.vault.request('POST', `auth/plenum-${name}/users/ada/password`, { body: { password } })
  const processEnv = { HOME: hub.place.home, XDG_CONFIG_HOME: `${hub.place.home}/config` }
  const ui = await serve(openHub({ hub: hub.place.hub, environment: served, processEnv }, silent))
  const before = await hub.stored(`${other}/connections/ledger`, 'password')

  const ada = await visit(`${ui.address}/ui/sign-in?env=${used}`)
  await ada.type('Username', 'ada')
  await ada.enter('Password', password)
  await ada.press('Entries', 'ledger')
  await ada.type('Password', `changed-in-${used}`)
  await ada.key('Control+Enter')
  await ada.save(2)

  expect(await hub.stored(`${own}/connections/ledger`, 'password')).toBe(`changed-in-${used}`)
  expect(await hub.stored(`${other}/connections/ledger`, 'password')).toBe(before)
  await ada.press('Access')
  await ada.sees(`plenum-${name}-airflow`)
})

it.for(SERVERS)("does not show production's entries in an environment that lacks its prefix (%s)", async (server) => {
  const file = join(newPlace().hub, 'plenum.yaml')
  writeFileSync(file, readFileSync(join(hub.place.hub, 'plenum.yaml'), 'utf8').replace(/(?:, )?prefix: staging/, ''))
  const processEnv = { HOME: hub.place.home, XDG_CONFIG_HOME: `${hub.place.home}/config` }
  const ui = await serve(openHub({ hub: file, environment: 'staging', processEnv }, silent, 'unchecked'))
  const visitor = await signInAt(server, await visit(`${ui.address}/ui/?env=staging`), hub.vault.token)
  await visitor.sees('belongs to environment prod, not staging')
  await visitor.sees('No entries were checked.')
  await visitor.press('Entries')
  await visitor.sees('belongs to environment prod, not staging')
  expect(await visitor.page.content()).not.toContain('ledger')
})
