/**
 * Tests `plenum server generate-root`, which creates a root token for a stopped server's store from its unseal shares
 * or key file. Runs the built package.
 */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type EmbeddedServer, startServer, writeKeyFile } from '../../../src/server/index.ts'
import { sensitive, staticToken, VaultClient } from '../../../src/vault/index.ts'
import { type Ran, runPlenum } from '../../support/plenum.helper.ts'
import { previewIn } from '../../support/dry-run.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-generate-root-'))
const data = join(work, 'vault')
const audit = join(work, 'audit')
const log = join(audit, 'audit.log')
const configHome = join(work, 'config')
let shares: readonly string[] = []

const open = (): Promise<EmbeddedServer> =>
  startServer({ storage: { kind: 'lmdb', folder: data }, port: 0, auditFolders: [audit] })

function run(args: readonly string[], input = ''): Promise<Ran> {
  const env = { HOME: work, XDG_CONFIG_HOME: configHome }
  return runPlenum(['server', 'generate-root', ...args], { cwd: work, env, input })
}

const onStore = (...args: string[]): string[] => ['--data', data, '--audit-folder', audit, ...args]

function file(name: string, lines: readonly string[]): string {
  const path = join(work, name)
  writeFileSync(path, lines.join('\n'))
  return path
}

/**
 * Returns a wrong share with the same position as the valid share at `index`. The position is random and is stored in
 * the share's last byte.
 */
function foreignShareAt(index: number): string {
  return Buffer.from(shares[index] ?? '', 'base64')
    .fill(7, 0, 32)
    .toString('base64')
}

/** Starts a temporary server on the store and returns its lookup response for the token. */
async function lookUp(token: string): Promise<unknown> {
  const server = await open()
  const client = new VaultClient({ address: server.address, tokens: staticToken(sensitive(token)) })
  try {
    for (const key of shares.slice(0, 2)) await client.request('PUT', 'sys/unseal', { body: { key } })
    return (await client.request('GET', 'auth/token/lookup-self')).body
  } finally {
    await client.close()
    await server.close()
  }
}

beforeAll(async () => {
  mkdirSync(audit)
  const server = await open()
  const made = await server.core.initialize({ shares: 3, threshold: 2 })
  shares = made.keys.map((key) => key.toString('base64'))
  const client = new VaultClient({ address: server.address, tokens: staticToken(sensitive(made.rootToken)) })
  for (const key of shares.slice(0, 2)) await client.request('PUT', 'sys/unseal', { body: { key } })
  await client.request('PUT', 'sys/audit/file', { body: { type: 'file', options: { file_path: log } } })
  await client.request('PUT', 'auth/token/revoke-self')
  await client.close()
  await server.close()
})
afterAll(() => rmSync(work, { recursive: true, force: true }))

describe('plenum server generate-root', () => {
  it('checks the shares, the output file and the lock in a dry run', async () => {
    const args = onStore('--dry-run', '--shares', file('dry.txt', shares))
    expect(await previewIn(work, () => run(args))).toMatch(/^would create a root token .*\nwould print the token\n$/)
    expect(await previewIn(work, () => run([...args, '--out', 'dry-token']))).toContain('write the token to dry-token')
    expect((await run([...args, '--out', 'dry.txt'])).stderr).toContain('already exists')
    const wrong = await run(onStore('--dry-run', '--shares', '-'), `${shares[0]}\n${foreignShareAt(1)}\n`)
    expect(wrong.stderr).toContain('cannot unseal the store')
    const server = await open()
    const locked = await run(args)
    await server.close()
    expect(locked.stderr).toContain('[store-locked]')
  })

  it('creates a root token from shares in files and on stdin, twice in a row', async () => {
    const first = await run(
      onStore('--shares', file('one.txt', [shares[0] ?? '', '']), '--shares', '-'),
      `${shares[2]}\n`,
    )
    expect(first.status, first.stderr).toBe(0)
    const again = await run(onStore('--shares', file('all.txt', ['', ...shares])))
    expect(again.status, again.stderr).toBe(0)
    const tokens = [first.stdout, again.stdout].map((out) => out.trim())
    expect(tokens[0]).toMatch(/^hvs\.[A-Za-z0-9]{24}$/)
    expect(tokens[1]).not.toBe(tokens[0])
    for (const token of tokens)
      expect(await lookUp(token)).toMatchObject({ data: { policies: ['root'], path: 'auth/token/root', ttl: 0 } })
    for (const secret of [...shares, ...tokens]) expect(first.stderr + again.stderr).not.toContain(secret)
  })

  it('fails when no store is specified and no hub is found', async () => {
    const { status, stdout, stderr } = await run([])
    expect([status, stdout]).toEqual([1, ''])
    expect(stderr).toContain(`no store specified, and no plenum.yaml found in ${work}`)
    expect(stderr).toContain("pass the store's folder with --data")
  })

  it('S16: audits the request and the response without logging a share or the token', async () => {
    const before = readFileSync(log, 'utf8').split('\n').length
    const { stdout, status } = await run(onStore('--shares', file('all.txt', shares), '--json'))
    expect(status).toBe(0)
    const { token } = JSON.parse(stdout) as { readonly token: string }
    const lines = readFileSync(log, 'utf8')
      .split('\n')
      .slice(before - 1, -1)
    expect(lines.map((line) => JSON.parse(line) as unknown)).toMatchObject([
      { type: 'request', request: { path: 'sys/generate-root/update', operation: 'update' } },
      {
        type: 'response',
        request: { path: 'sys/generate-root/update' },
        response: { data: { complete: true, root_token: expect.stringMatching(/^hmac-sha256:/) } },
      },
    ])
    for (const secret of [...shares, token]) expect(lines.join('\n')).not.toContain(secret)
  })

  it('creates no token when no audit device accepts the entry', async () => {
    rmSync(audit, { recursive: true })
    writeFileSync(audit, 'in the way')
    const out = join(work, 'unaudited')
    const { status, stdout, stderr } = await run(onStore('--shares', file('all.txt', shares), '--out', out))
    rmSync(audit)
    mkdirSync(audit)
    expect([status, stdout, existsSync(out)]).toEqual([1, '', false])
    expect(stderr).toContain('audit')
  })

  it('writes the token to a new file with mode 0600, and never overwrites a file', async () => {
    const out = join(work, 'token')
    const { status, stdout, stderr } = await run(onStore('--shares', file('all.txt', shares), '--out', out))
    expect([status, stdout], stderr).toEqual([0, ''])
    expect(statSync(out).mode & 0o777).toBe(0o600)
    const token = readFileSync(out, 'utf8')
    expect(await lookUp(token.trim())).toMatchObject({ data: { policies: ['root'] } })
    const again = await run(onStore('--shares', file('all.txt', shares), '--out', out))
    expect(again.status).toBe(1)
    expect(again.stderr).toContain('choose a file that does not exist yet')
    expect(readFileSync(out, 'utf8')).toBe(token)
  })

  it('uses the key file of plenum up, from the default path or from --key-file', async () => {
    const hub = join(work, 'hub')
    mkdirSync(join(hub, '.plenum'), { recursive: true })
    writeFileSync(join(hub, 'plenum.yaml'), 'version: 1\nhub: demo\n')
    const server = await startServer({ storage: { kind: 'lmdb', folder: join(hub, '.plenum/vault') }, port: 0 })
    const { keys } = await server.core.initialize({ shares: 1, threshold: 1 })
    const id = server.core.storeId
    await server.close()
    const path = join(configHome, 'plenum/unseal', `${id}.json`)
    writeKeyFile(path, keys[0] ?? Buffer.alloc(0), id)
    for (const args of [
      ['--hub', hub],
      ['--hub', hub, '--key-file', path],
      ['--data', join(hub, '.plenum/vault')],
    ]) {
      const { status, stdout, stderr } = await run(args)
      expect(status, stderr).toBe(0)
      expect(stdout).toMatch(/^hvs\.\w{24}\n$/)
    }
    rmSync(path)
    writeKeyFile(path, Buffer.alloc(32, 7), id)
    const old = await run(['--hub', hub])
    expect([old.status, old.stdout]).toEqual([1, ''])
    expect(old.stderr).toMatch(/cannot unseal the store with .*config\/plenum\/unseal.*\n.*--shares/)
    const other = await run(onStore('--key-file', path))
    expect([other.status, other.stdout]).toEqual([1, ''])
    expect(other.stderr).toContain('belongs to a different store')
  })

  it('fails while a server has the store open', async () => {
    const server = await open()
    try {
      const { status, stdout, stderr } = await run(onStore('--shares', file('all.txt', shares)))
      expect([status, stdout]).toEqual([1, ''])
      expect(stderr).toMatch(/open|process/)
    } finally {
      await server.close()
    }
  })

  it.each([
    ['too few', () => [shares[0] ?? ''], /need 2 different shares, got 1/],
    ['duplicates', () => [shares[0] ?? '', shares[0] ?? ''], /need 2 different shares/],
    [
      'from another store',
      () => [shares[0] ?? '', foreignShareAt(1)],
      /cannot unseal the store with these unseal shares/,
    ],
    ['from another store, with a duplicate index', () => [shares[0] ?? '', foreignShareAt(0)], /do not belong/],
    [
      'of different lengths',
      () => [shares[0] ?? '', Buffer.alloc(20, 7).toString('hex')],
      /do not belong to the same key/,
    ],
    ['malformed', () => ['hvs.thisIsNoShareAtAll'], /bad\.txt, line 1: not a valid unseal share/],
  ])('rejects shares that are %s, without printing them', async (_, given, message) => {
    const lines = given()
    const { status, stdout, stderr } = await run(onStore('--shares', file('bad.txt', lines)))
    expect([status, stdout]).toEqual([1, ''])
    expect(stderr).toMatch(message)
    for (const line of lines) expect(stderr).not.toContain(line)
  })

  it('rejects invalid usage and does not create a missing store', async () => {
    const nobody = await run(onStore())
    expect([nobody.status, nobody.stdout]).toEqual([2, ''])
    expect(nobody.stderr).toContain('prompting for unseal shares requires a terminal')
    expect((await run(onStore('--shares', 'x', '--key-file', 'y'))).stderr).toContain(
      '--shares and --key-file cannot be used together',
    )
    expect((await run(['--dev'])).stderr).toContain('a dev server has no stored data')
    expect((await run(onStore('--shares', join(work, 'absent')))).stderr).toContain(
      'cannot read the unseal shares file',
    )
    expect((await run(onStore(shares[0] ?? ''))).status).toBe(2)
    const nowhere = await run(['--data', join(work, 'nothing'), '--shares', file('all.txt', shares)])
    expect([nowhere.status, nowhere.stdout]).toEqual([1, ''])
    expect(nowhere.stderr).toContain('no store found in')
    expect(readdirSync(work)).not.toContain('nothing')
  })
})
