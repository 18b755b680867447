/** A HashiCorp Vault or OpenBao with storage of its own, which a test can seal, stop and start again. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Agent, fetch } from 'undici'
import { expect, vi } from 'vitest'
import { type Child, startChild } from '../airflow/child.helper.ts'
import { freePort } from '../ports.helper.ts'
import { certify } from './certificate.helper.ts'
import { PROGRAMS } from './real-server.helper.ts'

export type SealableVault = Awaited<ReturnType<typeof startSealableVault>>

/** With `host`, it listens there, with the certificate `vault.pem` in `folder`. Otherwise it has no TLS, on loopback. */
export async function startSealableVault(server: keyof typeof PROGRAMS, folder: string, host?: string) {
  const [port, peers] = [await freePort(), `127.0.0.1:${await freePort()}`]
  const tls = host && certify(folder, 'vault', { altNames: `IP:${host}`, days: 365 })
  const listen = `${host ?? '127.0.0.1'}:${port}`
  const address = `${tls ? 'https' : 'http'}://${listen}`
  const security = tls ? { tls_cert_file: tls.certificateFile, tls_key_file: tls.keyFile } : { tls_disable: true }
  const config = {
    api_addr: address,
    cluster_addr: `https://${peers}`,
    ...(server === 'vault' && { disable_mlock: true }),
    storage: { raft: { path: 'data', performance_multiplier: '1' } },
    listener: { tcp: { address: listen, cluster_address: peers, ...security } },
  }
  mkdirSync(join(folder, 'data'))
  writeFileSync(join(folder, 'server.json'), JSON.stringify(config))
  const dispatcher = new Agent({ allowH2: false, pipelining: 0, connect: { ca: tls?.certificate } })
  let [token, key] = ['', '']
  let child: Child
  const api = async (path: string, body?: object, method = body === undefined ? 'GET' : 'POST') => {
    const request = { method, dispatcher, headers: { 'X-Vault-Token': token }, body: body && JSON.stringify(body) }
    const answer = await fetch(`${address}/v1/${path}`, request)
    const text = await answer.text()
    expect(answer.ok, text).toBe(true)
    return JSON.parse(text || '{}')
  }
  const answers = (path: string) => vi.waitFor(() => api(path), { timeout: 60_000, interval: 100 })
  const start = async () => {
    child = startChild(PROGRAMS[server], ['server', '-config=server.json'], { cwd: folder, env: { HOME: folder } })
    await answers('sys/seal-status')
  }
  const unseal = async () => {
    await api('sys/unseal', { key })
    await answers('sys/health')
  }
  await start()
  const made = await api('sys/init', { secret_shares: 1, secret_threshold: 1 })
  ;[token, key] = [made.root_token, made.keys[0]]
  await unseal()
  const certificate = tls?.certificate.toString()
  const seal = () => api('sys/seal', {})
  const signal = (name: 'SIGSTOP' | 'SIGCONT') => child.process.kill(name)
  return { address, port, token, key, certificate, api, start, unseal, seal, signal, stop: () => child.stop() }
}
