/** Commands that write plenum.yaml for a production, and names that only one environment has. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { parse } from 'yaml'
import { startTestServer } from '../../../src/api/testing.ts'
import { foldersOf, newPlace, plenum, usePlaces } from '../../support/hub-place.helper.ts'
import { inTerminal } from '../../support/in-terminal.helper.ts'

usePlaces()
vi.setConfig({ testTimeout: 180_000 })

async function newHub() {
  const place = newPlace()
  const server = await startTestServer({ mount: null, audit: false })
  onTestFinished(() => server.close())
  const env = { VAULT_TOKEN: server.rootToken.reveal() }
  const file = join(place.hub, 'plenum.yaml')
  writeFileSync(
    file,
    `version: 1
hub: quay
airflow: { version: "3.3", provider: "4.8" }
environments:
  dev: { vault: embedded }
  prod: { vault: { address: "${server.address}" } } # live
projects:
  cranes: { variables: { day: monday } }
`,
  )
  async function run(line: string, status = 0, input = 'made-up-7Hq2xP') {
    const { stdout, stderr, ...ran } = await plenum(place, [...line.split(' '), '--trust'], {
      env: line.includes('prod') ? env : {},
      input,
    })
    expect(ran.status, `${line}: ${stdout}${stderr}`).toBe(status)
    return stdout + stderr
  }
  await run('up --detach --port 0 -e dev')
  await run('apply --yes -e prod')
  const text = () => readFileSync(file, 'utf8')
  return { place, run, text, hub: () => parse(text()) }
}

it('keeps a name that starts in production to that environment, until the other has it too', async () => {
  const { run, text, hub } = await newHub()
  await run('set PAGER_KEY --yes -e prod')
  await run('add variable berth --yes -e prod')
  const own = { env_vars: { PAGER_KEY: { external: true } }, variables: { berth: { external: true } } }
  expect(hub().environments.prod.overrides).toEqual({ cranes: own })
  expect(text()).toContain('\n  prod: # live\n    vault: { address')
  expect(await run('plan -e dev')).toContain('no changes')

  await run('set PAGER_KEY --yes -e dev', 0, 'made-up-of-dev')
  await run('promote --from prod --to dev berth --yes --share-secrets')
  expect(hub().environments.prod.overrides).toBeUndefined()
  expect(hub().projects.cranes).toMatchObject(own)
  expect(await run('show PAGER_KEY --reveal -e prod')).toContain('made-up-7Hq2xP')
  expect(await run('show berth --reveal -e dev')).toContain('made-up-7Hq2xP')
})

it('adds a project, whose entries a promotion serves without an apply', async () => {
  const { place, run, text } = await newHub()
  const before = text()
  await run('add project Bad!Name', 1)
  await run('add project cranes', 1)
  expect(text()).toBe(before)
  await run('add project tugs')
  await run('set PROD_KEY --project tugs --yes -e prod')
  await run('status -e dev')
  await run('set TUGS_KEY --yes -e dev', 2)
  const answers = { 'Project (cranes, tugs)': 'tugs\r', 'value of TUGS_KEY': 'made-up-key\r', Yes: 'y' }
  const typed = await inTerminal(['set', 'TUGS_KEY', '-e', 'dev'], { cwd: place.hub, env: foldersOf(place) }, answers)
  expect(typed.status, typed.said).toBe(0)
  await run('promote --from dev --to prod TUGS_KEY --yes --share-secrets')
  expect(await run('plan -e prod')).toContain('no changes')
})

it("declares a new cluster's environment once", async () => {
  const { run, text, hub } = await newHub()
  const config = 'cluster config -e next --server openbao --node vault.example.com'
  expect(await run(config)).not.toContain('environments:')
  expect(hub().environments.next).toEqual({
    vault: { address: 'https://vault.example.com:8200', ca_cert: 'cluster/next/ca.pem' },
  })
  const before = text()
  await run(config)
  expect(text()).toBe(before)
})
