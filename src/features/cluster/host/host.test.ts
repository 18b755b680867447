import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createServer } from 'node:tls'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { sensitive } from '../../../base/sensitive/index.ts'
import { checkSecondsOf, isExpiring, isRenewalDue, validityOf } from '../../../core/cluster/certificate-lifetime.ts'
import { requireClusterFolder } from '../../../core/cluster/folder.ts'
import { hostPathsOf } from '../../../core/cluster/host-paths.ts'
import { certificateFiles } from '../../../core/credentials/certificates.ts'
import { readInstalledServer } from '../../../core/systemd/installed-server.ts'
import { type ConfigOptions, planClusterFiles, writeClusterFiles } from '../configure.ts'
import { loopbackNodes } from '../local-cluster.ts'
import { renewCertificates } from '../renew-certificates.ts'
import { type Bundle, bundleDocument, parseBundle, readBundle } from './bundle.ts'
import { configToInstall, requireSameNode, tlsToInstall } from './keep.ts'
import { layoutOf } from './layout.ts'
import { settingsOf, withoutSecrets } from './settings.ts'

let base = ''
beforeEach(() => {
  base = mkdtempSync(join(tmpdir(), 'plenum-host-'))
})
afterEach(() => {
  vi.useRealTimers()
  rmSync(base, { recursive: true })
})

async function exported(options: Partial<ConfigOptions> = {}): Promise<Bundle> {
  const where = { environment: 'prod', dir: join(base, 'prod') }
  writeClusterFiles(await planClusterFiles({ ...where, node: ['a.test', 'b.test', 'c.test'], ...options }))
  return readBundle(requireClusterFolder(where), 'bao-2')
}

const parsed = (document: unknown): Bundle => parseBundle(sensitive(JSON.stringify(document)))
const later = (ms: number) => vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + ms })

async function filesOf(bundle: Bundle) {
  const config = bundle.file('server.hcl')
  const tls = await tlsToInstall(bundle, {})
  return layoutOf(bundle, { config, tls }).files
}

it("recognizes a built-in server by its host's record", () => {
  const file = join(import.meta.dirname, '../../../../test/vectors/installed-1.json')
  expect(() => readInstalledServer(file)).toThrow(expect.objectContaining({ code: 'server-built-in' }))
})

it("reads an installed node's record and listener", async () => {
  const bundle = await exported()
  const record = (await filesOf(bundle)).find(({ path }) => path.endsWith('installed.json'))
  writeFileSync(join(base, 'installed.json'), String(record?.text))
  expect(readInstalledServer(join(base, 'installed.json'))).toMatchObject({
    server: 'openbao',
    auditFolder: '/opt/openbao/logs',
  })
  const listenerOf = (address: string) =>
    settingsOf(bundle.file('server.hcl').replace('0.0.0.0:8200', address), hostPathsOf('openbao')).listener
  expect([':8200', '[::]:443', '10.0.0.7:8300'].map(listenerOf)).toMatchObject([
    { host: '0.0.0.0', port: 8200, certificate: '/opt/openbao/node.pem' },
    { host: '::', port: 443 },
    { host: '10.0.0.7', port: 8300 },
  ])
  expect(() => listenerOf('no port')).toThrow('has no listener with TLS')
})

describe('a bundle', () => {
  it('of format 1 is still read', () => {
    const stored = readFileSync(new URL('../../../../test/vectors/node-bundle-1.json', import.meta.url), 'utf8')
    expect(parseBundle(sensitive(stored)).node.name).toBe('vault-1')
  })

  it('cannot choose where a file is written', async () => {
    const document = bundleDocument(await exported()).reveal()
    const { cluster } = parsed(document)
    const seal = { ...cluster.seal, keyFile: '../../escaped' }
    const files = await filesOf(parsed({ ...document, cluster: { ...cluster, caFile: '/escaped', seal } }))
    expect(JSON.stringify(files)).not.toContain('escaped')
    expect(() => parsed({ ...document, files: { ...document.files, '../escaped': '' } })).toThrow('unexpected file')
    const nodes = [{ name: '../escaped', address: 'https://a.test:8200' }]
    expect(() => parsed({ ...document, node: '../escaped', cluster: { ...cluster, nodes } })).toThrow('nodes.0.name')
  })

  it('is rejected if it is incomplete, without being quoted', async () => {
    const document = bundleDocument(await exported()).reveal()
    expect(() => parseBundle(sensitive(''))).toThrow('the input is empty')
    expect(() => parseBundle(sensitive(JSON.stringify(document).slice(0, -9)))).toThrow(/^[^{]+incomplete[^{]+$/)
    expect(() => parsed({ ...document, files: { ...document.files, 'ca.key': undefined } })).toThrow(
      'ca.key is missing',
    )
    expect(() => parsed({ ...document, node: 'bao-4' })).toThrow('no node')
  })

  it("gives the CA's key only to root, and the other keys also to the server", async () => {
    const transitTokenFile = join(base, 'token')
    writeFileSync(transitTokenFile, 'made-up-token')
    const bundle = await exported({ seal: 'transit', transitKey: 'https://t.test/transit/key', transitTokenFile })
    const keys = (await filesOf(bundle)).filter(({ text }) =>
      /PRIVATE KEY|made-up-token/.test(typeof text === 'string' ? text : text.reveal()),
    )
    expect(keys.filter(({ text }) => typeof text === 'string')).toEqual([])
    expect(keys.map(({ path, mode, group = 'root' }) => `${path} ${mode.toString(8)} ${group}`)).toEqual([
      '/opt/openbao/node.key 640 openbao',
      '/opt/openbao/seal.env 640 openbao',
      '/etc/plenum/cluster/ca.key 600 root',
      '/etc/plenum/cluster/bao-2/node.key 600 root',
      '/etc/plenum/cluster/bao-2/seal.env 600 root',
      '/etc/plenum/cluster/bao-1/seal.env 600 root',
    ])
    const document = bundleDocument(bundle).reveal()
    const files = { ...document.files, 'seal.env': 'VAULT_TOKEN=a\nPATH=/tmp\n' }
    expect(() => parsed({ ...document, files })).toThrow('only VAULT_TOKEN')
  })
})

describe('installing again', () => {
  it('refuses another node, a lost seal key and a replaced CA', async () => {
    const old = await exported()
    later(5000)
    const next = await exported({ newCa: true, newSealKey: true })
    const hostWith = ({ file }: Bundle) => ({ nodeId: 'bao-2', ca: file('ca.pem'), sealKey: file('seal.key') })
    expect(() => requireSameNode(next, hostWith(old))).not.toThrow()
    expect(() => requireSameNode(old, hostWith(next))).toThrow('lacks the seal key')
    expect(() => requireSameNode(old, { ca: next.file('ca.pem') })).toThrow('CA is older')
    expect(() => requireSameNode(old, { nodeId: 'bao-1' })).toThrow('runs node bao-1')
  })

  it("keeps the host's certificate until it is due, or until the lifetime or the names change", async () => {
    const bundle = await exported({ certificateLifetime: 600_000 })
    later(3_600_000)
    const tls = await tlsToInstall(bundle, {})
    expect(await tlsToInstall(bundle, tls)).toEqual(tls)
    expect(await tlsToInstall(await exported({ balancer: 'all.test' }), tls)).not.toEqual(tls)
    const longer = { ...bundle, cluster: { ...bundle.cluster, certificateSeconds: 6000 } }
    expect(await tlsToInstall(longer, tls)).not.toEqual(tls)
    later(301_000)
    expect(await tlsToInstall(bundle, tls)).not.toEqual(tls)
  })

  it('keeps edits to the configuration, and never overwrites them', async () => {
    const bundle = await exported()
    const wanted = bundle.file('server.hcl')
    expect(configToInstall(bundle, { config: 'old', installedConfig: 'old' })).toBe(wanted)
    expect(configToInstall(bundle, { config: 'edited', installedConfig: wanted })).toBe('edited')
    expect(() => configToInstall(bundle, { config: 'edited', installedConfig: 'old' })).toThrow('was edited')
  })
})

it.each([180, 300, 86_400, 31_536_000])('renews a certificate of %i s before anything reports it', async (seconds) => {
  const bundle = await exported({ certificateLifetime: seconds * 1000 })
  const validity = validityOf((await tlsToInstall(bundle, {})).certificate)
  const period = checkSecondsOf(bundle.cluster) * 1000
  let now = Date.now()
  while (!isRenewalDue(bundle.cluster, validity, now)) now += period
  expect(now).toBeGreaterThan(Date.now() + period)
  expect(isExpiring(validity, now + period, 30 * 86_400_000)).toBe(false)
  expect(isExpiring(validity, validity.expiresAt - period)).toBe(true)
})

it("ignores the operator's copy of a certificate that the host renews, unless the host falls behind", async () => {
  const [place = ''] = await loopbackNodes(1, 18_300)
  const where = { environment: 'prod', dir: join(base, 'cluster', 'prod') }
  const hub = { hub: { file: join(base, 'plenum.yaml') }, environment: 'prod' }
  writeFileSync(hub.hub.file, '')
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() - 3_600_000 })
  writeClusterFiles(await planClusterFiles({ ...where, node: [place], certificateLifetime: 600_000 }))
  vi.useRealTimers()
  const folder = requireClusterFolder(where)
  const { certificate: cert, key } = await tlsToInstall(readBundle(folder, 'bao-1'), {})
  const server = createServer({ cert, key }, (socket) => socket.end()).listen(Number(place.split(':')[1]), '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')

  const listed = await certificateFiles({
    ...hub,
    env: { all: () => ({}) },
    target: { kind: 'remote', address: `https://${place}` },
  })
  expect(listed.filter(({ isOfNode }) => isOfNode)).toMatchObject([validityOf(cert)])
  const deploy = 'exit 7'
  expect(await renewCertificates(folder, { deploy })).toMatchObject({ nodes: [{ renewed: false }], problems: [] })
  // `cluster config` replaces the expired copy, which is then newer than what the host serves.
  later(5000)
  writeClusterFiles(await planClusterFiles(where))
  expect((await renewCertificates(folder, { deploy })).problems).toEqual([])
  later(550_000)
  expect((await renewCertificates(folder, { deploy })).problems).toMatchObject([
    { message: 'the --deploy command for bao-1 failed with 7' },
  ])
})

it("hides a seal's secrets in the configuration that is shown", () => {
  const text = 'token = "canary"\n"secret_key": "can\\"ary"\ncurrent_key = "file://seal.key"\ntls_key_file = "node.key"'
  expect(withoutSecrets(text)).toBe(text.replace('canary', '(hidden)').replace('can\\"ary', '(hidden)'))
})
