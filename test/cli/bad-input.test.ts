/**
 * Tests the built `plenum` when a hub's files or server are damaged or in use. It must print one clear message that
 * says what to do, exit with an error status, lose no data, leave no partial writes and show no stack trace. Permission
 * errors and full disks are tested in `machine-limits.test.ts`. Usage errors, invalid files and unreachable servers are
 * tested in `test/cli/transcripts`, and requests that exceed a limit in `test/server/http.test.ts`.
 */
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, createServer } from 'node:net'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type EmbeddedServer, startServer } from '../../src/server/index.ts'
import { openLmdbStorage } from '../../src/server/storage/index.ts'
import {
  type Place,
  expectRefusal,
  goodPlace,
  keyFile,
  newPlace,
  plenum,
  UP,
  useGoodPlace,
} from '../support/hub-place.helper.ts'

useGoodPlace()

/** Hashes all files under a folder, except the lock file and the server log, which starting the server may modify. */
function digest(folder: string): string {
  const hash = createHash('sha256')
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' }).toSorted()) {
    const path = join(folder, name)
    if (!statSync(path).isFile() || /lock\.mdb$|server\.log$/.test(name)) continue
    hash.update(name).update(readFileSync(path))
  }
  return hash.digest('hex')
}

describe('a store that cannot be opened', () => {
  const overwrite = (path: string, from: RegExp, to: string): void => {
    const text = readFileSync(path, 'utf8')
    expect(text).toMatch(from)
    writeFileSync(path, text.replace(from, to))
  }

  it.each<{ name: string; spoil: (place: Place) => void; message: RegExp; opened?: boolean }>([
    {
      name: 'the format version is too new',
      spoil: ({ vault }) => overwrite(join(vault, 'store.json'), /"version":3/, '"version":7'),
      message:
        /has format version 7, but this version of Plenum supports formats 1 to 3: upgrade Plenum to at least the version that wrote the store/,
    },
    {
      name: 'store.json is corrupt',
      spoil: ({ vault }) => writeFileSync(join(vault, 'store.json'), '{'),
      message: /store\.json is damaged: restore the folder from a backup/,
    },
    {
      name: 'the data file is truncated',
      spoil: ({ vault }) => truncateSync(join(vault, 'data.mdb'), 20_000),
      message: /data\.mdb is damaged: .*restore the folder from a backup/,
    },
    {
      name: 'the data file contains garbage',
      spoil: ({ vault }) => writeFileSync(join(vault, 'data.mdb'), Buffer.alloc(100_000, 0x5a)),
      message: /data\.mdb is damaged: .*restore the folder from a backup/,
    },
    {
      name: 'the data file is missing',
      spoil: ({ vault }) => rmSync(join(vault, 'data.mdb')),
      message: /data\.mdb is missing; restore the folder from a backup/,
    },
    {
      name: 'the store path is a file',
      spoil: ({ vault }) => {
        rmSync(vault, { recursive: true })
        writeFileSync(vault, 'x')
      },
      message: /cannot open the store .*: ENOTDIR/,
    },
    {
      name: '.plenum is a file',
      spoil: ({ run }) => {
        rmSync(run, { recursive: true })
        writeFileSync(run, 'x')
      },
      message: /\.plenum'  \[system\]\n +expected a folder, but found a file/,
    },
    {
      name: 'the audit log path is a folder',
      spoil: ({ data }) => {
        rmSync(join(data, 'audit.log'))
        mkdirSync(join(data, 'audit.log'))
      },
      message: /cannot open the audit log .*\n +check that .*the server rejects requests that it cannot audit/,
      opened: true,
    },
    {
      name: 'the store was copied without its key',
      spoil: ({ unseal }) => rmSync(unseal, { recursive: true }),
      message: /key file .* not found.*\n +put the key back/,
    },
    {
      name: 'the key file is readable by other users',
      spoil: (place) => chmodSync(keyFile(place), 0o644),
      message: /is accessible to other users.*chmod 600/,
    },
    {
      name: 'the key file is corrupt',
      spoil: (place) => writeFileSync(keyFile(place), 'nonsense'),
      message: /is not a valid key file for this version of Plenum: restore/,
    },
    {
      name: 'the key file belongs to another store',
      spoil: (place) => overwrite(keyFile(place), /"store":"......../, '"store":"00000000'),
      message: /belongs to a different store: specify the correct key file/,
    },
    {
      name: 'the key file contains the wrong key',
      spoil: (place) => overwrite(keyFile(place), /"key":"......../, '"key":"00000000'),
      message: /does not unseal this store: restore the store's original key file/,
    },
  ])('$name', async ({ spoil, message, opened = false }) => {
    const place = goodPlace()
    spoil(place)
    const before = digest(dirname(place.hub))
    expectRefusal(await plenum(place, UP), { message })
    // A store that was opened may have changed.
    if (!opened) expect(digest(dirname(place.hub))).toBe(before)
    expect(existsSync(join(place.data, 'server.json'))).toBe(false)
  })

  it('because another process has locked it', async () => {
    const place = goodPlace()
    const storage = openLmdbStorage({ folder: place.vault })
    try {
      const message = new RegExp(`the store is in use by process ${process.pid} .*: stop that process`)
      expectRefusal(await plenum(place, UP), { message })
      expectRefusal(await plenum(place, [...UP, '--detach']), { message })
    } finally {
      await storage.close()
    }
    expect(await plenum(place, [...UP, '--detach'])).toMatchObject({ status: 0, stderr: '' })
    expect(await plenum(place, ['down', '-q'])).toMatchObject({ status: 0 })
  })

  it('opens once the process that locked it has exited, even if that process is a zombie', async ({ skip }) => {
    if (!existsSync('/proc/self/stat')) skip('needs /proc')
    // `sleep` replaces the shell and never reaps the shell's child, so the child becomes a zombie.
    const parent = spawn('sh', ['-c', 'sleep 0.3 & echo $!; exec sleep 60'], { stdio: ['ignore', 'pipe', 'ignore'] })
    try {
      const pid = Number(await new Promise<Buffer>((resolve) => parent.stdout.once('data', resolve)))
      const stat = () => readFileSync(`/proc/${pid}/stat`, 'utf8')
      await expect.poll(stat).toContain(') Z ')
      const place = goodPlace()
      const started = `${readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()}:${stat().split(' ')[21] ?? ''}`
      writeFileSync(join(place.vault, 'server.lock'), JSON.stringify({ pid, started }))
      expect(await plenum(place, [...UP, '--detach'])).toMatchObject({ status: 0, stderr: '' })
      expect((await plenum(place, ['down', '-q'])).status).toBe(0)
    } finally {
      parent.kill()
    }
  })

  it('opens after its folder was moved, and continues its audit log', async () => {
    const place = goodPlace()
    const [{ data }, moved] = [place, newPlace()]
    rmSync(moved.hub, { recursive: true })
    renameSync(place.hub, moved.hub)
    const audited = () => statSync(join(data, 'audit.log')).size
    const before = audited()
    const theirs = { ...moved, home: place.home }
    expect(await plenum(theirs, [...UP, '--detach'])).toMatchObject({ status: 0, stderr: '' })
    expect((await plenum(theirs, ['down', '-q'])).status).toBe(0)
    expect(audited()).toBeGreaterThan(before)
    expect(existsSync(place.hub)).toBe(false)
  })

  it('shows a stack trace with --debug, and the error code with --json', async () => {
    const place = goodPlace()
    writeFileSync(join(place.vault, 'store.json'), '{')
    const debug = await plenum(place, [...UP, '--debug'])
    expect(debug.stderr).toMatch(/^\s+at .*:\d+:\d+\)?$/m)
    const { status, stdout } = await plenum(place, [...UP, '--json'])
    expect([status, JSON.parse(stdout)]).toMatchObject([1, { errors: [{ code: 'store-corrupt' }] }])
  })
})

describe('a server', () => {
  const portOf = (server: { address(): unknown }): number => (server.address() as AddressInfo).port

  it('fails to start when its port is in use', async () => {
    const place = newPlace()
    const other = createServer()
    await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve))
    try {
      const port = String(portOf(other))
      const message = /is in use by another process.*\n +find the process/
      expectRefusal(await plenum(place, ['up', '--port', port, '-q']), { message })
      expectRefusal(await plenum(place, ['server', '--dev', '--port', port]), { message })
    } finally {
      other.close()
    }
    expect(existsSync(join(place.data, 'server.json'))).toBe(false)
  })

  it("is not mistaken for the server of a copy of its hub's folder", async () => {
    const place = goodPlace()
    expect(await plenum(place, [...UP, '--detach'])).toMatchObject({ status: 0 })
    try {
      const copy = newPlace()
      cpSync(place.hub, copy.hub, { recursive: true })
      const theirs = { ...copy, home: place.home }
      for (const command of ['verify', 'down'])
        expectRefusal(await plenum(theirs, [command]), { message: /store-untrusted/ })
      expect((await plenum(place, ['plan'])).stdout).toMatch(/^no changes/)
    } finally {
      expect((await plenum(place, ['down', '-q'])).status).toBe(0)
    }
  })

  it('is stopped by `down` after its folder has moved', async () => {
    const place = goodPlace()
    expect(await plenum(place, [...UP, '--detach'])).toMatchObject({ status: 0 })
    const moved = { ...place, hub: `${place.hub}-moved` }
    renameSync(place.hub, moved.hub)
    expect(await plenum(moved, ['down'])).toMatchObject({ status: 0, stderr: expect.stringContaining('stopped') })
  })

  it('counts as not running when its server.json is corrupt', async () => {
    const place = goodPlace()
    for (const text of ['', '{"pid":', JSON.stringify({ pid: process.pid, address: 'nowhere', storeId: 'x' })]) {
      writeFileSync(join(place.data, 'server.json'), text)
      expectRefusal(await plenum(place, ['verify']), { message: /is not running/ })
      expect((await plenum(place, ['down'])).stderr).toBe('not running\n')
    }
  })

  it('is reported when it is not Vault or does not use TLS', async () => {
    const place = newPlace()
    const other = createHttpServer((_, response) => response.end('<html>hello</html>'))
    await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve))
    try {
      const env = { VAULT_TOKEN: 'planted-token', VAULT_MAX_RETRIES: '0' }
      const at = `127.0.0.1:${portOf(other)}`
      const plain = await plenum(place, ['plan'], { env: { ...env, VAULT_ADDR: `http://${at}` } })
      expectRefusal(plain, { message: /but the response does not appear to come from Vault/ })
      const tls = await plenum(place, ['plan'], { env: { ...env, VAULT_ADDR: `https://${at}` } })
      expectRefusal(tls, { message: /the server does not use TLS on this port/ })
      expect(plain.stderr + tls.stderr).not.toContain('planted-token')
    } finally {
      other.close()
    }
  })

  describe('that responds', () => {
    let server: EmbeddedServer
    beforeAll(async () => {
      server = await startServer({ storage: { kind: 'memory' }, port: 0 })
    })
    afterAll(() => server.close())
    const ask = (token: string, args: readonly string[] = ['plan']) =>
      plenum(newPlace(), args, { env: { VAULT_ADDR: server.address, VAULT_TOKEN: token, VAULT_MAX_RETRIES: '0' } })

    it('that it is sealed', async () => {
      expectRefusal(await ask('planted-token'), { message: /sealed|not initialized/i })
      const { keys } = await server.core.initialize({ shares: 1, threshold: 1 })
      expectRefusal(await ask('planted-token'), {
        message: /Vault is sealed.*\n +run `vault operator unseal`, or ask the Vault administrator/,
      })
      for (const key of keys) await server.core.unsealWithKey(key)
      expect(server.core.initialized).toBe(true)
    })

    it('that the token is invalid', async () => {
      for (const args of [['plan'], ['apply', '--yes']]) {
        const ran = await ask('planted-token', args)
        expectRefusal(ran, { message: /403 permission denied.*\n +run `plenum whoami` to see which token is used/ })
        expect(ran.stderr).not.toContain('planted-token')
      }
    })
  })
})

describe('a failed write to stdout', () => {
  it('is not an error when the reader closed the pipe', async () => {
    for (const args of [['--help'], ['airflow', 'config', '-q']]) {
      const { status, stderr } = await plenum(newPlace(), args, { redirect: '| true' })
      expect([status, stderr]).toEqual([0, ''])
    }
  })

  it('is an error when data was lost', async ({ skip }) => {
    if (!existsSync('/dev/full')) skip('needs /dev/full')
    const { status, stderr } = await plenum(newPlace(), ['airflow', 'config', '-q'], { redirect: '> /dev/full' })
    expect([status, stderr]).toEqual([
      1,
      'plenum: cannot write to standard output: ENOSPC: no space left on device, write  [system]\n',
    ])
  })
})
