/** Tests which nodes the commands contact, and how they report a broken node. The node is a fake. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TLSSocket } from 'node:tls'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { afterAll, beforeEach, expect, it, vi } from 'vitest'
import { sensitive } from '../../../base/sensitive/index.ts'
import { planClusterFiles, writeClusterFiles } from '../configure.ts'
import { servedCertificate } from '../../../core/cluster/served-certificate.ts'
import { describeFailure } from '../../../base/findings/failure.ts'
import { issueDevPair } from '../../../base/system/issue-certificate.ts'
import { silent } from '../../../core/runtime/observer.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { initCluster } from './init.ts'
import { firstRootToken, newRootToken } from './root-token.ts'
import { passwordSession } from '../../../core/runtime/new-session.ts'
import { logIn } from '../../login/login.ts'
import { clusterStatus } from './status.ts'
import { unsealCluster } from './unseal.ts'

const home = mkdtempSync(join(tmpdir(), 'plenum-nodes-'))
const tls = await issueDevPair({ names: ['localhost'], commonName: 'node', now: Date.now(), random: randomBytes })
let [requests, complaint] = [0, '']
const server = createServer({ cert: tls.certificate, key: tls.key }, (_, response) => {
  requests += 1
  response.writeHead(500).end(JSON.stringify({ errors: [complaint] }))
}).listen(0, 'localhost')
await once(server, 'listening')
const address = `https://localhost:${(server.address() as AddressInfo).port}`
writeFileSync(join(home, 'ca.pem'), tls.authority)
writeFileSync(
  join(home, 'plenum.yaml'),
  `version: 1
hub: nodes
airflow: { version: "3.3", provider: "4.8" }
environments: { prod: { vault: { address: "${address}", ca_cert: ca.pem } } }
projects: { a: {} }`,
)
const hub = openHub({ hub: home, environment: 'prod' }, silent, 'unchecked')
const how = {
  observer: silent,
  signal: new AbortController().signal,
  waitMs: 0,
  holders: [await identityToRecipient(await generateX25519Identity())],
  handOut: () => undefined,
  identities: { files: [] },
  shares: async () => [sensitive('share')],
  admin: 'admin',
  password: async () => sensitive('password'),
}

beforeEach(() => {
  requests = 0
  vi.stubEnv('VAULT_ADDR', undefined).stubEnv('VAULT_MAX_RETRIES', '0')
})
afterAll(() => {
  vi.unstubAllEnvs()
  server.close()
  rmSync(home, { recursive: true })
})

const signIn = (open, options) =>
  logIn(open, {
    ...options,
    authenticate: async (at) => passwordSession(at, { mount: 'userpass', name: 'admin' }, await options.password()),
  })

it.each(Object.entries({ initCluster, unsealCluster, signIn, firstRootToken, newRootToken }))(
  "%s sends nothing to a VAULT_ADDR that is not one of the environment's addresses",
  async (_, operation) => {
    vi.stubEnv('VAULT_ADDR', `${address}/other`)
    await expect(operation(hub, how)).rejects.toMatchObject({ code: 'call-wrong' })
    expect(requests).toBe(0)
  },
)

it('rejects the folder of another cluster', async () => {
  const dir = join(home, 'other')
  writeClusterFiles(await planClusterFiles({ environment: 'prod', dir, node: ['other.test'] }))
  await expect(initCluster(hub, { ...how, dir })).rejects.toThrow(
    'does not contain the configuration of the cluster at',
  )
  expect(requests).toBe(0)
})

it('immediately explains how to recover from an init that a full disk interrupted', async () => {
  complaint = 'core: barrier reports initialized but no seal configuration found'
  await expect(initCluster(hub, { ...how, waitMs: Infinity })).rejects.toMatchObject({
    problems: [{ code: 'cluster-keys-lost', message: expect.stringContaining(address) }],
  })
})

it('reports the address of a node that responds with an error', async () => {
  complaint = 'internal error'
  expect((await clusterStatus(hub, how)).errors).toMatchObject([{ message: expect.stringContaining(address) }])
})

it('suggests checking the disks when the leader cannot write its audit log', async () => {
  complaint = 'internal error'
  expect(await signIn(hub, how).catch(describeFailure)).toMatchObject({
    problems: [{ code: 'vault-server', hint: expect.stringContaining('check for a full disk') }],
  })
})

it('sends the host name (SNI) when it requests a certificate, as clients do', async () => {
  const connected = once(server, 'secureConnection')
  await servedCertificate(address, { ca: tls.authority })
  expect(((await connected) as TLSSocket[])[0]?.servername).toBe('localhost')
})
