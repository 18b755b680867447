/**
 * Tests the behaviour of the embedded server's audit devices that depends on start options, the disk or the server
 * process.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, describe, expect, it } from 'vitest'
import { type AuditEnvironment, type EmbeddedServer, startServer } from '../../../src/server/index.ts'
import { launchServer, stopServer, stopServers } from '../../support/plenum-server.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { storesOf } from '../../support/stores.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-audit-server-'))
afterAll(() => rmSync(work, { recursive: true, force: true }))

const running = new Set<EmbeddedServer>()
afterEach(async () => {
  for (const server of running) await server.close()
  running.clear()
})

interface Life {
  readonly server: EmbeddedServer
  readonly failures: string[]
  readonly notices: string[]
  call(method: string, path: string, body?: object): Promise<{ readonly status: number; readonly text: string }>
}

/**
 * Creates a hub folder for audit logs and a store. The first `start` initializes the store, and later calls reopen it.
 */
function home(name: string) {
  const folder = join(work, name)
  mkdirSync(join(folder, 'logs'), { recursive: true })
  let key = Buffer.alloc(0)
  let token = ''
  return {
    folder,
    async start(place: Omit<AuditEnvironment, 'keepOut'> = {}): Promise<Life> {
      const failures: string[] = []
      const notices: string[] = []
      const server = await startServer({
        storage: { kind: 'lmdb', folder: join(folder, 'store') },
        port: 0,
        auditFolders: [folder],
        auditPlace: place,
        report(event) {
          if (event.kind === 'audit-notice') notices.push(event.text)
          if (event.kind !== 'audit-failed') return
          failures.push(`${event.path}: ${event.error instanceof Error ? event.error.message : ''}`)
        },
        beforeListen: async (core) => {
          if (!core.initialized) {
            const made = await core.initialize({ shares: 1, threshold: 1 })
            key = Buffer.from(made.keys[0] ?? [])
            token = made.rootToken
          }
          await core.unsealWithKey(Buffer.from(key))
        },
      })
      running.add(server)
      return {
        server,
        failures,
        notices,
        async call(method, path, body) {
          const answer = await fetch(`${server.address}/v1/${path}`, {
            method,
            headers: { 'X-Vault-Token': token },
            ...(body === undefined ? {} : { body: JSON.stringify(body) }),
          })
          return { status: answer.status, text: await answer.text() }
        },
      }
    },
    async stop({ server }: Life): Promise<void> {
      running.delete(server)
      await server.close()
    },
  }
}

const fileAt = (path: string, options: object = {}) => ({ type: 'file', options: { file_path: path, ...options } })

describe('an audit device', () => {
  it('S13: may write only to the allowed folders, never to the store, and without a prefix', async () => {
    const { folder, start } = home('confined')
    const { call } = await start()
    const outside = 'outside the folders this server may write audit logs to'
    const inStore = "inside the server's store folder"
    for (const [body, text] of [
      [fileAt('/etc/audit.log'), `file_path is ${outside}`],
      [fileAt('../audit.log'), `file_path is ${outside}`],
      [fileAt(join(folder, '..', 'audit.log')), `file_path is ${outside}`],
      [fileAt('store/audit.log'), `file_path must not be ${inStore}`],
      [fileAt(join(folder, 'logs/../store/data.mdb')), `file_path must not be ${inStore}`],
      [{ type: 'socket', options: { socket_type: 'unix', address: '/var/run/docker.sock' } }, `address is ${outside}`],
      [fileAt('a.log', { prefix: '#!/bin/sh ' }), 'prefix is not allowed on this server'],
      [fileAt('stdout'), 'this server uses its standard output for something else'],
    ] as const) {
      const { status, text: answer } = await call('PUT', 'sys/audit/x', body)
      expect([status, JSON.parse(answer).errors[0]]).toEqual([400, expect.stringContaining(text)])
    }
    expect(existsSync(join(folder, 'a.log'))).toBe(false)
    expect((await call('GET', 'sys/audit')).status).toBe(200)
  })

  it('may use a prefix and stdout if the server was started with those options', async () => {
    const { folder, start } = home('allowed')
    const written: string[] = []
    const stdout = (text: string) => {
      written.push(text)
      return Promise.resolve()
    }
    const { call } = await start({ allowPrefix: true, stdout })
    expect((await call('PUT', 'sys/audit/out', fileAt('stdout'))).status).toBe(204)
    expect((await call('PUT', 'sys/audit/file', fileAt('a.log', { prefix: '@cee: ' }))).status).toBe(204)
    expect((await call('PUT', 'sys/audit/two', fileAt('b.log', { prefix: 'a\nb' }))).status).toBe(400)
    await call('GET', 'sys/mounts')
    expect(written.join('')).toContain('"path":"sys/mounts"')
    const lines = readFileSync(join(folder, 'a.log'), 'utf8').trimEnd().split('\n')
    for (const line of lines) expect(JSON.parse(line.replace(/^@cee: /, ''))).toHaveProperty('type')
    expect(lines.every((line) => line.startsWith('@cee: {'))).toBe(true)
  })

  it('warns that log_raw writes secrets in plaintext', async () => {
    const { start } = home('raw')
    const { call, notices } = await start()
    const { status, text } = await call('PUT', 'sys/audit/raw', fileAt('raw.log', { log_raw: true }))
    const warning = 'audit device raw/ writes all secrets, tokens and passwords in plaintext (log_raw)'
    expect([status, JSON.parse(text).warnings, notices]).toEqual([200, [warning], [warning]])
  })

  it('warns about low disk space and continues', async () => {
    const { start } = home('room')
    const { call, notices } = await start({ reserveBytes: Number.MAX_SAFE_INTEGER })
    expect((await call('PUT', 'sys/audit/file', fileAt('a.log'))).status).toBe(204)
    expect(notices).toEqual([expect.stringMatching(/^only \d+\.\d MiB free on the disk for the audit logs/)])
  })
})

describe('a restart', () => {
  it('S44: tolerates a broken audit device if another works, and refuses to unseal if none does', async () => {
    const { folder, start, stop } = home('restart')
    const first = await start()
    await first.call('PUT', 'sys/audit/one', fileAt('one.log'))
    await first.call('PUT', 'sys/audit/two', fileAt('logs/two.log'))
    await stop(first)

    rmSync(join(folder, 'logs'), { recursive: true })
    const second = await start()
    expect(second.failures).toEqual([expect.stringMatching(/^two\/: cannot open the audit log .*two\.log: ENOENT/)])
    expect((await second.call('GET', 'sys/mounts')).status).toBe(200)
    expect(second.server.core.auditStatus()).toMatchObject([
      { path: 'one/', stored: 2, refused: 0, lastFailure: undefined },
      { path: 'two/', stored: 0, refused: 2, lastFailure: { reason: expect.stringContaining('ENOENT') } },
    ])
    mkdirSync(join(folder, 'logs'))
    await second.call('GET', 'sys/mounts')
    expect(readFileSync(join(folder, 'logs/two.log'), 'utf8').match(/"type":"response"/g)).toHaveLength(1)
    await stop(second)

    rmSync(join(folder, 'logs'), { recursive: true })
    rmSync(join(folder, 'one.log'))
    mkdirSync(join(folder, 'one.log'))
    await expect(start()).rejects.toMatchObject({ code: 'audit-write' })
  })
})

describe('an audit device that the start options no longer allow', () => {
  it('S44: is treated as a failing device', async () => {
    const { start, stop } = home('withdrawn')
    const first = await start({ allowPrefix: true })
    await first.call('PUT', 'sys/audit/prefixed', fileAt('a.log', { prefix: '@cee: ' }))
    await first.call('PUT', 'sys/audit/plain', fileAt('b.log'))
    await stop(first)

    const second = await start()
    expect(second.failures).toEqual([
      'prefixed/: cannot use the audit device prefixed/: prefix is not allowed on this server',
    ])
    expect((await second.call('GET', 'sys/mounts')).status).toBe(200)
    // No working audit device is left to record the response.
    expect((await second.call('DELETE', 'sys/audit/plain')).status).toBe(500)
    expect((await second.call('GET', 'sys/mounts')).status).toBe(500)
    await stop(second)
    await expect(start()).rejects.toMatchObject({ code: 'audit-write' })
  })
})

describe('a log file of a running server', () => {
  it('is recreated after it is deleted or replaced, and no entry is lost', async () => {
    const { folder, start } = home('rotation')
    const { call, failures } = await start()
    const path = join(folder, 'a.log')
    await call('PUT', 'sys/audit/file', fileAt('a.log'))
    await call('GET', 'sys/mounts')
    rmSync(path)
    await call('GET', 'sys/auth')
    expect(readFileSync(path, 'utf8').match(/"path":"sys\/auth"/g)).toHaveLength(2)
    renameSync(path, `${path}.1`)
    writeFileSync(path, '')
    await call('GET', 'sys/policy')
    expect(readFileSync(path, 'utf8').match(/"path":"sys\/policy"/g)).toHaveLength(2)
    expect(failures).toEqual([])
  })

  it('is reopened on SIGHUP by `plenum server`, which keeps serving', async () => {
    const folder = join(work, 'hangup')
    const { child, address } = await launchServer(
      ['--dev', '--dev-root-token-id', 'root', '--port', '0', '--audit-folder', folder],
      { folder: work },
    )
    try {
      const call = (method: string, path: string, body?: object) =>
        fetch(`${address}/v1/${path}`, {
          method,
          headers: { 'X-Vault-Token': 'root' },
          ...(body === undefined ? {} : { body: JSON.stringify(body) }),
        })
      expect((await call('PUT', 'sys/audit/file', fileAt('a.log'))).status).toBe(204)
      renameSync(join(folder, 'a.log'), join(folder, 'a.log.1'))
      child.kill('SIGHUP')
      // No request is sent here, so the signal alone must recreate the file.
      await expect.poll(() => existsSync(join(folder, 'a.log')), { timeout: 10_000 }).toBe(true)
      expect((await call('GET', 'sys/mounts')).status).toBe(200)
      expect(readFileSync(join(folder, 'a.log'), 'utf8')).toContain('"path":"sys/mounts"')
      expect(await stopServer(child)).toBe(0)
    } finally {
      await stopServers()
    }
  })

  it('is reopened on SIGHUP by `plenum up --detach`, which keeps serving', async () => {
    const hub = join(work, 'hub')
    mkdirSync(hub)
    writeFileSync(
      join(hub, 'plenum.yaml'),
      `version: 1
hub: hangup
airflow: { version: "3.3", provider: "4.8" }
environments:
  dev: { vault: embedded }
projects:
  one: { variables: { symbols: "A,B" } }
`,
    )
    const env = { HOME: work, XDG_CONFIG_HOME: join(work, '.config') }
    const plenum = async (...args: string[]) => {
      const { status, stderr } = await runPlenum([...args, '--hub', hub], { env })
      expect(status, stderr).toBe(0)
    }
    await plenum('up', '--detach', '--port', '0')
    try {
      const log = join(storesOf(hub, env), 'audit.log')
      const { pid } = JSON.parse(readFileSync(join(storesOf(hub, env), 'server.json'), 'utf8')) as { pid: number }
      renameSync(log, `${log}.1`)
      process.kill(pid, 'SIGHUP')
      await expect.poll(() => existsSync(log), { timeout: 10_000 }).toBe(true)
      await plenum('plan')
      expect(readFileSync(log, 'utf8')).toContain('"path":"sys/mounts"')
    } finally {
      await plenum('down')
    }
  })
})
