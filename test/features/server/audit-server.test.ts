/**
 * Tests the behaviour of the embedded server's audit devices that depends on start options, the disk or the server
 * process.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, describe, expect, it } from 'vitest'
import { type EmbeddedServer, type ServerOptions, startServer } from '../../../src/server/index.ts'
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
  readonly redirected: string[]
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
    async start(place: ServerOptions['auditPlace'] = {}, auditFolders = [folder]): Promise<Life> {
      const failures: string[] = []
      const redirected: string[] = []
      const server = await startServer({
        storage: { kind: 'lmdb', folder: join(folder, 'store') },
        port: 0,
        auditFolders,
        auditPlace: place,
        report(event) {
          if (event.kind === 'audit-redirected') redirected.push(event.path)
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
        redirected,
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
  it('S13: may write only to the allowed folders, and never to the store', async () => {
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
      [{ type: 'socket', options: { socket_type: 'unix', address: 'audit.sock' } }, 'unknown backend type: "socket"'],
      [fileAt('stdout'), 'this server uses its standard output for something else'],
    ] as const) {
      const { status, text: answer } = await call('PUT', 'sys/audit/x', body)
      expect([status, JSON.parse(answer).errors[0]]).toEqual([400, expect.stringContaining(text)])
    }
    expect((await call('GET', 'sys/audit')).status).toBe(200)
  })

  it('hashes values even with log_raw, except under the top-level keys that the mount allows', async () => {
    const { folder, start } = home('hashed')
    const { call } = await start()
    const config = { audit_non_hmac_request_keys: ['options', 'note'] }
    await call('POST', 'sys/mounts/secret', { type: 'kv', options: { version: '2' }, config })
    await call('PUT', 'sys/audit/file', fileAt('a.log', { log_raw: true }))
    await call('POST', 'secret/data/a', { data: { note: 'planted-below' }, options: { cas: 0 }, note: 'shown-note' })
    const text = readFileSync(join(folder, 'a.log'), 'utf8')
    expect(text).toContain('"note":"shown-note"')
    expect(text).toContain('"options":{"cas":0}')
    expect(text).not.toContain('planted-below')
  })
})

it('S44: withholds a response that no device can log, even if the request was executed', async () => {
  let refuses = false
  const stdout = async (text: string) => {
    if (refuses && text.includes('"type":"response"')) throw new Error('closed')
  }
  const { call } = await home('withheld').start({ stdout })
  await call('PUT', 'sys/audit/out', fileAt('stdout'))
  refuses = true
  const { status, text } = await call('POST', 'auth/token/create', {})
  expect([status, text.includes('client_token')]).toEqual([500, false])
  refuses = false
  expect(JSON.parse((await call('GET', 'auth/token/accessors?list=true')).text).data.keys).toHaveLength(2)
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

describe('a stored audit device that the server cannot serve', () => {
  it('S44: is treated as a failing device', async () => {
    const { start, stop } = home('withdrawn')
    const first = await start({ stdout: async () => undefined })
    await first.call('PUT', 'sys/audit/out', fileAt('stdout'))
    await first.call('PUT', 'sys/audit/plain', fileAt('b.log'))
    await stop(first)

    const second = await start()
    expect(second.failures).toEqual([expect.stringMatching(/^out\/: cannot write the audit log to stdout/)])
    expect((await second.call('GET', 'sys/mounts')).status).toBe(200)
    // No working audit device is left to record the response.
    expect((await second.call('DELETE', 'sys/audit/plain')).status).toBe(500)
    expect((await second.call('GET', 'sys/mounts')).status).toBe(500)
    await stop(second)
    await expect(start()).rejects.toMatchObject({ code: 'audit-write' })
  })

  it('S44: writes to stdout if that is free, and blocks requests when that fails', async () => {
    const { folder, start, stop } = home('elsewhere')
    const first = await start()
    await first.call('PUT', 'sys/audit/file', fileAt(join(folder, 'a.log')))
    await stop(first)
    const before = readFileSync(join(folder, 'a.log'), 'utf8')

    const written: string[] = []
    let isOpen = true
    const stdout = async (text: string) => {
      if (!isOpen) throw new Error('closed')
      written.push(text)
    }
    const { call, redirected } = await start({ stdout }, [])
    expect([(await call('GET', 'sys/mounts')).status, redirected]).toEqual([200, ['file/']])
    expect(written.join('')).toContain('"path":"sys/mounts"')
    expect(readFileSync(join(folder, 'a.log'), 'utf8')).toBe(before)
    isOpen = false
    expect((await call('GET', 'sys/mounts')).status).toBe(500)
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
