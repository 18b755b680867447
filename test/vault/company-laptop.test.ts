/** A proxy and a token helper, with a HashiCorp Vault that requires a client certificate. */
import { execFile } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect, promisify } from 'node:util'
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest'
import { stringify } from 'yaml'
import { acceptedCertificate } from '../../src/core/cluster/served-certificate.ts'
import { Relay, VaultClient } from '../../src/vault/index.ts'
import { folderConnection } from '../../src/vault/service-folder.ts'
import { withClient } from '../../src/vault/with-client.ts'
import { freePort } from '../ports.helper.ts'
import { certify } from '../support/certificate.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { PROGRAMS, startVaultWithTls } from '../support/real-server.helper.ts'
import { startProxy } from './proxy.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-laptop-'))
const [server, client] = [certify(work, 'server'), certify(work, 'client')]
const tls = {
  caCert: String(server.certificate),
  clientCert: String(client.certificate),
  clientKey: String(client.key),
}
let vault: Awaited<ReturnType<typeof startVaultWithTls>>
let address: string
let home: string
let hub: string

beforeAll(async () => {
  vault = await startVaultWithTls(server, client)
  address = `https://localhost:${vault.tlsPort}`
})
afterAll(async () => {
  await vault.stop()
  rmSync(work, { recursive: true })
})
beforeEach(() => {
  home = mkdtempSync(join(work, 'home-'))
  hub = join(home, 'hub')
  mkdirSync(hub)
  declare({ address, ca_cert: server.certificateFile, client_cert: client.certificateFile, client_key: client.keyFile })
})

function declare(target: unknown): void {
  const [airflow, projects] = [{ version: '3.3', provider: '4.8' }, { shop: { variables: { shift: 'night' } } }]
  writeFileSync(
    join(hub, 'plenum.yaml'),
    stringify({ version: 1, hub: 'laptop', airflow, environments: { dev: { vault: target } }, projects }),
  )
}

const plenum = (command: string, env = {}) =>
  runPlenum(command.split(' '), { cwd: hub, env: { HOME: home, VAULT_MAX_RETRIES: '0', ...env } })
const lookUp = (options: object) =>
  withClient(new VaultClient({ address, ...tls, token: vault.token, maxRetries: 0, ...options }), (one) =>
    one.request('GET', 'auth/token/lookup-self'),
  )

it.each(['http', 'https', 'socks5'])(
  'connects through a proxy (%s), and still verifies both certificates',
  async (scheme) => {
    const { url: proxy, seen } = await startProxy(scheme, server)
    const relay = new Relay({ address, ...tls, proxy })
    onTestFinished(() => relay.close())
    expect((await lookUp({ proxy })).status).toBe(200)
    expect(
      (await relay.pass({ method: 'GET', path: 'sys/health', query: '', signal: AbortSignal.timeout(60_000) })).status,
    ).toBe(200)
    expect(await acceptedCertificate({ ...tls, proxy }, address)).toMatchObject({ subject: { CN: 'localhost' } })
    expect((await lookUp({ proxy, address: vault.address })).status).toBe(200)
    const tunnel = `${scheme === 'socks5' ? 'SOCKS' : 'CONNECT'} ${new URL(address).host}`
    expect(seen).toEqual([
      tunnel,
      tunnel,
      tunnel,
      scheme === 'socks5' ? `SOCKS ${new URL(vault.address).host}` : `GET ${vault.address}/v1/auth/token/lookup-self`,
    ])

    await expect(lookUp({ proxy, tlsServerName: 'other' })).rejects.toThrow('ALTNAME_INVALID')
    await expect(lookUp({ proxy, address: `https://127.0.0.2:${vault.tlsPort}` })).rejects.toThrow('ALTNAME_INVALID')
    await expect(lookUp({ proxy, caCert: undefined })).rejects.toThrow('SELF_SIGNED')
    await expect(lookUp({ proxy, clientKey: String(server.key) })).rejects.toMatchObject({ code: 'vault-tls' })
    for (const one of [address, vault.address]) {
      const error = inspect(
        await lookUp({ proxy: proxy.replace('ada', 'eve'), address: one }).catch((cause: unknown) => cause),
      )
      expect(error).toContain('rejected the user name and password')
      expect(error).not.toContain('planted')
    }
  },
)

it("uses only Vault's own proxy variables, and never goes around a proxy or prints its password", async () => {
  const { url, seen } = await startProxy('http')
  const whoami = (env: object) => plenum('whoami --trust', { VAULT_TOKEN: vault.token, ...env })
  expect(await whoami({ HTTP_PROXY: url, HTTPS_PROXY: url, ALL_PROXY: url })).toMatchObject({ status: 0 })
  expect(seen).toEqual([])
  expect(await whoami({ VAULT_HTTP_PROXY: url, NO_PROXY: '*' })).toMatchObject({ status: 0 })
  expect(seen).not.toEqual([])
  for (const [proxy, code] of [
    [`http://ada:planted@127.0.0.1:${await freePort()}`, 'vault-unreachable'],
    ['ada:planted@127.0.0.1', 'vault-setting'],
  ]) {
    const { stderr } = await whoami({ VAULT_PROXY_ADDR: proxy, VAULT_HTTP_PROXY: url })
    expect(stderr).toContain(code)
    expect(stderr).not.toContain('planted')
  }
})

it("gives a service's unit the proxy, unless the URL has credentials", async () => {
  writeFileSync(join(home, '.vault-token'), vault.token)
  const unit = () =>
    readdirSync(join(hub, 'schedule'))
      .map((name) => readFileSync(join(hub, 'schedule', name), 'utf8'))
      .join()
  const { url } = await startProxy('http')
  const schedule = (proxy: string) => plenum('monitor --schedule systemd --trust', { VAULT_PROXY_ADDR: proxy })
  expect((await schedule(url)).stderr).toContain('put VAULT_PROXY_ADDR in')
  expect(unit()).not.toContain('planted')
  await schedule(new URL(url).origin)
  expect(unit()).toContain(`VAULT_PROXY_ADDR=${new URL(url).origin}`)
})

it("does not use the proxy for Plenum's own servers", async () => {
  const { url, seen } = await startProxy('http')
  const env = { VAULT_PROXY_ADDR: url }
  declare('embedded')
  expect(await plenum('run -- true', env)).toMatchObject({ status: 0 })
  expect(await plenum('whoami', { ...env, VAULT_ADDR: vault.address, VAULT_TOKEN: vault.token })).toMatchObject({
    status: 0,
  })
  expect(seen).toEqual([])
  const proxyFor = async (one: string) => (await folderConnection(hub, '', { addresses: [one] }, env)).proxy?.reveal()
  expect(await Promise.all([address, vault.address, 'https://openbao:8200'].map(proxyFor))).toEqual([
    url,
    undefined,
    undefined,
  ])
})

/** Returns a function that lists the helper's runs. */
function installHelper(script: string, folder = home): () => string[] {
  const log = join(home, 'runs')
  writeFileSync(join(folder, 'helper'), `#!/bin/sh\necho "$1 $VAULT_ADDR" >>${log}\n${script}\n`, { mode: 0o755 })
  writeFileSync(join(folder, '.vault'), `# From IT\ntoken_helper = "${folder}/helper"\n`)
  return () => (existsSync(log) ? readFileSync(log, 'utf8').trim().split('\n') : [])
}

it('uses the token that `vault login` gave to the helper, with consent and one run per command', async () => {
  const runs = installHelper('touch ~/kept; if [ $1 = store ]; then cat >~/kept; else cat ~/kept; fi')
  expect((await plenum('apply --dry-run')).stderr).toContain('address-untrusted')
  expect(runs()).toEqual([])
  await promisify(execFile)(PROGRAMS.vault, ['login', vault.token], {
    env: { PATH: process.env['PATH'], HOME: home, VAULT_ADDR: vault.address },
  })
  rmSync(join(home, 'runs'))
  writeFileSync(join(home, '.vault-token'), 'stale')
  expect(await plenum('up --yes --trust', { VAULT_PROXY_ADDR: (await startProxy('http')).url })).toMatchObject({
    status: 0,
  })
  expect(runs()).toEqual([`get ${address}`])

  rmSync(join(home, '.vault'))
  writeFileSync(join(home, 'other.json'), JSON.stringify({ token_helper: join(home, 'helper') }))
  const { stdout } = await plenum('whoami --json --trust', { VAULT_CONFIG_PATH: '~/other.json' })
  expect(JSON.parse(stdout)).toMatchObject({ source: 'token-helper', privilege: 'root' })
})

it.each([
  ['echo planted; echo planted >&2; exit 3', 'exited with status 3'],
  ['echo planted twice', 'something other than a token'],
  ['true', 'has no token'],
])('works with other credentials if the helper is broken: %s', async (script, why) => {
  const runs = installHelper(script)
  expect(await plenum('whoami --trust', { VAULT_TOKEN: vault.token })).toMatchObject({ status: 0 })
  expect(runs()).toEqual([])
  const { stderr } = await plenum('whoami --trust')
  expect(stderr).toMatch(new RegExp(`${why}[^]*token-missing`))
  expect(stderr).not.toContain('planted')
  writeFileSync(join(home, '.vault-token'), vault.token)
  expect(await plenum('whoami --trust')).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('~/.vault-token'),
    stderr: expect.stringContaining(why),
  })
})

it("never lets a repository's files choose the helper, and never quotes ~/.vault", async () => {
  const runs = installHelper(`echo ${vault.token}`, hub)
  writeFileSync(join(hub, '.env'), `VAULT_CONFIG_PATH=${hub}/.vault\nHOME=${hub}\n`)
  writeFileSync(join(hub, 'plenum.yaml'), 'env_files: [.env]\n', { flag: 'a' })
  expect((await plenum('whoami --trust', { VAULT_CONFIG_PATH: '.vault' })).stderr).toContain('absolute path')
  for (const text of ['token_helper = "./helper"', 'planted', 'token_helper = planted']) {
    writeFileSync(join(home, '.vault'), text)
    const { stderr } = await plenum('whoami --trust')
    expect(stderr).toContain('token-missing')
    expect(stderr).not.toContain('planted')
  }
  expect(runs()).toEqual([])
})
