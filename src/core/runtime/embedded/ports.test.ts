import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silent } from '../observer.ts'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { type OpenHub, openHubText } from '../open-hub.ts'
import { portFor, rememberPort } from './ports.ts'
import { prepareHome } from '../store-location.ts'

const HUB = `version: 1
hub: demo
airflow: { version: "3.3", provider: "4.8" }
environments:
  staging: { vault: embedded }
  qa: { vault: embedded }
  dev: { vault: embedded }
projects: { trading: { variables: { project_trading_x: "1" } } }
`
let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'plenum-ports-'))
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

function open(environment: string): OpenHub {
  const options = { environment, processEnv: { HOME: join(folder, 'home') } }
  const hub = openHubText({ folder, file: join(folder, 'plenum.yaml') }, HUB, options, silent, 'unchecked')
  prepareHome(hub)
  return hub
}

it('uses port 8200 for the first environment, and a different port for each other one', async () => {
  const [dev, staging, qa] = [open('dev'), open('staging'), open('qa')]
  expect(await portFor(dev)).toBe(8200)
  const port = await portFor(staging)
  expect(port).toBeGreaterThan(8200)
  // Airflow is configured with this port, although nothing is listening on it now.
  rememberPort(staging.run, `http://127.0.0.1:${port}`)
  expect(await portFor(qa)).toBeGreaterThan(port)
})

it('keeps the port that Airflow is configured with, even if it is in use, unless one is specified', async () => {
  const dev = open('dev')
  const other = createServer()
  await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve))
  const { port } = other.address() as AddressInfo
  rememberPort(dev.run, `http://127.0.0.1:${port}`)
  expect([await portFor(dev), await portFor(dev, 21_000)]).toEqual([port, 21_000])
  await new Promise((resolve) => other.close(resolve))
})

it('maps port 0 to a port that no outgoing connection can take while the server is down', async () => {
  const port = await portFor(open('dev'), 0)
  expect(port).toBeGreaterThanOrEqual(14_000)
  expect(port).toBeLessThan(32_768)
})

it.each(['', 'x', '0', '70000', '82 00'])('ignores a port file that contains %j', async (text) => {
  const dev = open('dev')
  mkdirSync(dev.run.home, { recursive: true })
  writeFileSync(dev.run.portFile, text)
  expect(await portFor(dev)).toBe(8200)
})
