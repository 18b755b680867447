/** Installs the built-in server of an earlier commit by its guide, and moves it to OpenBao by the upgrade page. */
import { afterAll, expect, it } from 'vitest'
import { parse, stringify } from 'yaml'
import { root } from '../../scripts/setup.mjs'
import { agree, blocksIn, follow, pagePart } from './guide.helper.ts'
import { type Host, newSite } from './hosts.helper.ts'
import {
  expectTaskToConnect,
  firstLogin,
  HUB,
  lookUpLogin,
  prepareHub,
  statusOn,
  VARIABLE,
} from './production.helper.ts'

const EARLIER = process.env['PLENUM_TEST_EARLIER'] ?? ''
const INSTALL = blocksIn(pagePart('operate/single-server.md', { to: '## Maintain the server' }, EARLIER))
const part = (from: string, to: string) => blocksIn(pagePart('operate/upgrade.md', { from, to }))
const [COPY, SWITCH] = [part('### Finish what is open', '### Switch'), part('### Switch', '## ')]
const PATIENT = { timeout: 180_000, interval: 2000 }

const site = newSite()
let [laptop, server, airflow, database, next]: Host[] = []
afterAll(site.remove)

const versions = async () =>
  JSON.parse((await laptop.run(`plenum history ${VARIABLE.id} -e prod --json`)).stdout).versions.length

async function editEnvironments(edit): Promise<void> {
  const hub = parse((await laptop.run('cat plenum.yaml')).stdout)
  await laptop.run('cat >plenum.yaml', { stdin: stringify({ ...hub, environments: edit(hub.environments) }) })
}

it('installs the earlier commit', async () => {
  const hosts = await site.start({
    laptop: ['operator'],
    vault: [],
    airflow: ['airflow'],
    db: ['postgres'],
    bao: ['openbao'],
  })
  ;[laptop, server, airflow, database, next] = hosts
  for (const host of [laptop, server, airflow]) host.installPlenum(EARLIER)
  // That release cannot join a unit with a `$` in its environment.
  await airflow.run("sed -i 's/:$PATH//' /etc/systemd/system/airflow.service; systemctl daemon-reload")
  await prepareHub(laptop, database, { every: '90d' })
  const overrides = { shop: { variables: { shop_token: { generate: {} } } } }
  await follow(laptop, INSTALL, { answer: firstLogin, settings: { environments: { prod: { overrides } } } })
  await laptop.type('plenum rotate shop_db -e prod --after 1s --wait --yes', agree)
  await laptop.run(`sed -i s/${VARIABLE.value}/canary-second/ .env; plenum apply -e prod --yes`)
  await laptop.type('plenum people add reader --role read --project shop -e prod', agree)
  await expectTaskToConnect(airflow)
})

it('moves to OpenBao with the history, and names who is left behind', async () => {
  for (const host of [laptop, server, airflow]) host.installPlenum(root)
  const login = await lookUpLogin(airflow)
  expect([login.login, await versions()]).toEqual(['etl_b', 2])
  const key = (await laptop.run('age-keygen -y ~/plenum.key')).stdout.trim()
  const command = (line: string) => line.replace('HUB', HUB).replace('age1…', key)
  await follow(laptop, COPY.slice(0, 1), { command })
  await editEnvironments(({ prod }) => ({ prod, next: prod }))
  expect(await follow(laptop, COPY.slice(1), { command })).toMatch(/may lack: person reader\n/)
  await editEnvironments(({ prod, next: moved }) => ({
    old: prod,
    prod: { ...moved, vault: { ...moved.vault, ca_cert: 'cluster/prod/ca.pem' } },
  }))
  expect(await follow(laptop, SWITCH)).toContain('4 entries: 4 equal')
  expect([await lookUpLogin(airflow), await versions()]).toEqual([login, 2])
  await expect.poll(() => statusOn(laptop), PATIENT).toMatchObject({ status: 0 })
  await next.run('ls /var/backups/plenum/*.age')
})

it('serves a task without the old server', async () => {
  expect((await server.attempt("systemctl is-active plenum 'plenum-maintenance-*'")).status).not.toBe(0)
  await server.delete()
  await laptop.type('plenum rotate shop_db -e prod --yes', agree)
  await expectTaskToConnect(airflow)
})
