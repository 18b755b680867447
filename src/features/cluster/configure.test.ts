import { execFileSync } from 'node:child_process'
import { randomBytes, X509Certificate } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { issueDevPair } from '../../base/system/issue-certificate.ts'
import { type ConfigOptions, planClusterFiles, writeClusterFiles } from './configure.ts'
import { readDescription } from '../../core/cluster/folder.ts'

let [base, dir] = ['', '']
beforeEach(() => {
  base = mkdtempSync(join(tmpdir(), 'plenum-config-'))
  dir = join(base, 'prod')
})
afterEach(() => rmSync(base, { recursive: true }))

const node = ['a.test', 'b.test', 'c.test']
const read = (name: string) => readFileSync(join(dir, name), 'utf8')
async function configure(options: Partial<ConfigOptions> = {}): Promise<string[]> {
  const planned = await planClusterFiles({ environment: 'prod', dir, ...options })
  writeClusterFiles(planned)
  return planned.files.filter(({ change }) => change !== 'none').map(({ name }) => name)
}

describe("a cluster's folder", () => {
  it.each([{ node }, { compose: true }])('hides its keys from git and from other users: %j', async (options) => {
    const names = await configure(options)
    const secret = names.filter((name) => /PRIVATE KEY|[\da-f]{48}/.test(read(name)))
    execFileSync('git', ['init', '-q'], { cwd: dir })
    const ignored = execFileSync('git', ['check-ignore', ...names], { cwd: dir, encoding: 'utf8' })
    expect(ignored.trim().split('\n')).toEqual(secret)
    expect(statSync(dir).mode & 0o777).toBe(0o700)
    for (const name of secret)
      expect(statSync(join(dir, name)).mode & 0o777).toBe(name.startsWith('openbao/') ? 0o644 : 0o600)
  })

  it('gives each compose cluster its own project name, and keeps it', async () => {
    const other = await planClusterFiles({ environment: 'prod', dir, compose: true })
    await configure({ compose: true })
    const project = readDescription(dir)?.project
    expect(project).not.toBe(other.cluster.project)
    expect(read('compose.yaml')).toContain(`name: ${project}\n`)
    expect(await configure({ compose: true })).toEqual([])
    rmSync(join(dir, 'cluster.json'))
    expect(await configure({ compose: true })).toEqual(['cluster.json'])
  })

  it('does not name the project of an older folder, which would lose its volumes', async () => {
    await configure({ compose: true })
    for (const name of ['cluster.json', 'compose.yaml'])
      writeFileSync(join(dir, name), read(name).replace(/.*plenum-prod-.*\n/, ''))
    expect(await configure({ compose: true })).toEqual([])
    rmSync(join(dir, 'cluster.json'))
    expect(await configure({ compose: true })).toEqual(['cluster.json'])
  })

  it('replaces the CA and the seal key on request, and never loses a seal key', async () => {
    await expect(configure({ node, newSealKey: true })).rejects.toThrow('needs an existing cluster')
    await configure({ node })
    const names = ['seal.key', 'ca.pem', 'bao-2/node.key']
    const [old, ...tls] = names.map(read)
    rmSync(join(dir, 'ca.key'))
    await configure({ newCa: true, newSealKey: true })
    for (const name of names.slice(1)) expect(tls).not.toContain(read(name))
    expect(['seal.key', 'bao-2/previous-seal.key', 'bao-2/seal.key'].map(read)).toEqual([old, old, read('seal-2.key')])
    expect(read('seal-2.key')).not.toBe(old)
    const previous = { keyId: '1', keyFile: 'seal.key' }
    expect(readDescription(dir)?.seal).toEqual({ kind: 'static', keyId: '2', keyFile: 'seal-2.key', previous })
    await expect(configure({ newSealKey: true })).rejects.toThrow('the previous key (1) is still configured')
    expect(await configure()).toEqual([])

    // A cluster that replaces a lost one needs the key under its old ID.
    const saved = read('seal-2.key')
    rmSync(dir, { recursive: true })
    mkdirSync(dir)
    writeFileSync(join(dir, 'seal-2.key'), saved)
    await configure({ node })
    expect([read('bao-1/seal.key'), readDescription(dir)?.seal]).toMatchObject([saved, { keyId: '2' }])
  })

  it('makes only the requested changes, backs up replaced files, and completes an interrupted run', async () => {
    await configure({ node })
    expect(await configure()).toEqual([])
    rmSync(join(dir, 'cluster.json'))
    expect(await configure({ node })).toEqual(['cluster.json'])
    const before = read('bao-1/node.pem')
    const certificates = [1, 2, 3].map((n) => `bao-${n}/node.pem`)
    expect(await configure({ balancer: 'lb.test' })).toEqual([...certificates, 'haproxy.cfg', 'cluster.json'])
    expect(new X509Certificate(read('bao-1/node.pem')).checkHost('lb.test')).toBe('lb.test')
    expect(read('bao-1/node.pem.before')).toBe(before)
  })

  it.each(['seal.key', 'ca.key'])('does not regenerate a missing %s', async (name) => {
    await configure({ node })
    rmSync(join(dir, name))
    await expect(configure()).rejects.toMatchObject({ code: 'cluster-key-file-missing' })
  })

  it('offers to drop a missing previous key, but never the key that decrypts the data', async () => {
    await configure({ node })
    const saved = read('seal.key')
    rmSync(join(dir, 'seal.key'))
    const { hint } = await configure({ newSealKey: true }).catch((error) => error)
    expect(hint).toMatch(/from your copy of the key$/)
    writeFileSync(join(dir, 'seal.key'), saved)
    await configure({ newSealKey: true })
    for (const name of ['seal.key', 'ca.key']) rmSync(join(dir, name))
    await expect(configure()).rejects.toMatchObject({ hint: expect.stringContaining('--new-ca') })
    await expect(configure({ newCa: true })).rejects.toMatchObject({
      hint: expect.stringContaining('remove "previous"'),
    })
  })

  it('reuses the seal.key of a lost cluster', async () => {
    const key = randomBytes(32).toString('hex')
    mkdirSync(dir)
    writeFileSync(join(dir, 'seal.key'), `${key}\r\n`)
    await configure({ node })
    expect(read('bao-3/seal.key')).toBe(key)
  })

  it.each([
    ['empty', '', 'cluster-unworkable'],
    ['cut off', 'ab'.repeat(31), 'cluster-unworkable'],
    ['not text', Buffer.alloc(32, 0xe9), 'file-not-text'],
  ])('rejects a seal.key that is %s', async (_, key, code) => {
    mkdirSync(dir)
    writeFileSync(join(dir, 'seal.key'), key)
    await expect(configure({ node })).rejects.toMatchObject({ code })
  })

  it('rejects a different seal, renamed nodes, and an unrelated folder', async () => {
    await configure({ node })
    for (const change of [{ seal: 'shamir' as const }, { node: node.toReversed() }, { node, dir: base }])
      await expect(configure(change)).rejects.toMatchObject({ code: 'cluster-unworkable' })
  })

  it.each<Partial<ConfigOptions>>([
    {},
    { node: ['a', 'b'] },
    { node: ['a:8200', 'a:8201', 'b'] },
    { node: ['127.0.0.1', 'b', 'c'] },
    { node: ['http://a'] },
    { node: ['a"\nui = true'] },
    { node: ['a:99999'] },
    { node, compose: true },
    { node, server: 'vault', seal: 'static' },
    { node, seal: 'transit' },
    { compose: true, seal: 'shamir' },
  ])('is not written for %j', async (options) => {
    await expect(configure(options)).rejects.toMatchObject({ code: 'cluster-unworkable', status: 2 })
  })

  it('accepts supplied certificates only if clients would accept them', async () => {
    const issue = (name: string, now = Date.now()) =>
      issueDevPair({ names: [name], commonName: name, now, random: randomBytes })
    const [good, other] = [await issue('a.test'), await issue('b.test')]
    const give = ({ authority, certificate, key }: typeof good) => {
      for (const [name, text] of Object.entries({ 'ca.pem': authority, 'a.test.pem': certificate, 'a.test.key': key }))
        writeFileSync(join(base, name), text)
      return configure({ node: ['a.test'], tlsFrom: base })
    }
    await expect(give(other)).rejects.toThrow('is not valid for a.test')
    await expect(give(await issue('a.test', Date.UTC(2020)))).rejects.toThrow('expired on')
    await expect(give({ ...good, key: other.key })).rejects.toThrow('does not match its private key')
    await expect(give({ ...good, authority: other.authority })).rejects.toThrow('is not signed')
    await expect(give({ ...good, key: 'none' })).rejects.toThrow('not valid, unencrypted PEM')
    await expect(give({ ...good, certificate: good.certificate + good.key })).rejects.toThrow('contains a private key')
    expect(await give(good)).not.toContain('ca.key')
    expect(await configure()).toEqual([])
  })

  it('is read in format 1, and rejected in a newer format', () => {
    const stored = readDescription(resolve(import.meta.dirname, '../../../test/vectors/cluster-folder-1'))
    expect(stored?.nodes).toHaveLength(3)
    writeFileSync(join(base, 'cluster.json'), JSON.stringify({ ...stored, version: 2 }))
    expect(() => readDescription(base)).toThrow('version')
  })
})
