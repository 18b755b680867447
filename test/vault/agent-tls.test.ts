/** `plenum agent` in front of a Vault that uses TLS and requires a client certificate. */
import { once } from 'node:events'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { stringify } from 'yaml'
import { startChild } from '../airflow/child.helper.ts'
import { PLENUM_MAIN } from '../support/plenum.helper.ts'
import { freePort } from '../ports.helper.ts'
import { hubFolder } from '../airflow/hub.helper.ts'
import { certify } from '../support/certificate.helper.ts'
import { startVaultWithTls } from '../support/real-server.helper.ts'

const CANARY = 'planted-behind-tls'
const PATIENT = { timeout: 60_000, interval: 100 }

it('needs only its credential folder, and treats a server with a different certificate as an outage', async () => {
  const work = mkdtempSync(join(tmpdir(), 'plenum-agent-tls-'))
  onTestFinished(() => rmSync(work, { recursive: true }))
  const hub = hubFolder(join(work, 'hub'))
  const server = certify(hub.folder, 'server')
  const client = certify(hub.folder, 'client')
  const port = await freePort()
  const vault = await startVaultWithTls(server, client)
  onTestFinished(() => vault.stop())
  const dev = {
    vault: {
      address: `https://127.0.0.1:${vault.tlsPort}`,
      ca_cert: 'server.pem',
      client_cert: 'client.pem',
      client_key: 'client.key',
    },
    agent: { refresh: '1s', ports: { airflow: port } },
  }
  const airflow = { version: '3.3', provider: '4.8', backend: 'provider' }
  const projects = { shop: { variables: { key: { env: 'KEY' } } } }
  writeFileSync(
    join(hub.folder, 'plenum.yaml'),
    stringify({ version: 1, hub: 'tls', airflow, environments: { dev }, projects }),
  )
  const up = await hub.plenum(['up', '--yes'], { VAULT_TOKEN: vault.token, KEY: CANARY })
  expect(up.status, up.errors).toBe(0)
  const worker = join(work, 'worker')
  cpSync(join(hub.folder, '.plenum/credentials/dev/airflow'), worker, { recursive: true })
  rmSync(hub.folder, { recursive: true })

  const agent = startChild(process.execPath, [PLENUM_MAIN, 'agent', '--credentials', worker], { env: { HOME: work } })
  onTestFinished(async () => void (await agent.stop()))
  await expect.poll(() => agent.said(), PATIENT).toContain('serving plenum-tls-airflow')
  const url = `http://127.0.0.1:${port}/v1/secret/data/airflow/variables/key`
  const token = readFileSync(join(worker, 'client_token'), 'utf8')
  const read = async () => (await fetch(url, { headers: { 'x-vault-token': token } })).json()
  const data = { data: { value: CANARY } }
  await expect.poll(read, PATIENT).toMatchObject({ data, warnings: null })

  await vault.stop()
  const { certificate: cert, key } = certify(work, 'other')
  const seen = { connections: 0, requests: 0 }
  const other = createServer({ cert, key }, (_, response) => {
    seen.requests += 1
    response.writeHead(403, { connection: 'close' }).end()
  }).on('connection', (socket) => socket.once('close', () => (seen.connections += 1)))
  onTestFinished(() => other.close().closeAllConnections())
  await once(other.listen(vault.tlsPort, '127.0.0.1'), 'listening')
  await expect.poll(() => seen.connections, PATIENT).toBeGreaterThan(0)
  expect(await read()).toMatchObject({ data, warnings: [expect.stringContaining('s old')] })
  expect(seen.requests).toBe(0)
  expect(agent.said()).not.toContain(CANARY)
})
