/**
 * S46: damages a store's file at random with flipped bits, damaged pages, truncation, or pages from an older copy or
 * another store. The server must either refuse to open the store and say what to do, or serve the intact data and
 * return errors for the rest. It must never serve wrong data, report existing data as missing, or crash. PLENUM_DAMAGES
 * sets the number of cases (default 80), and PLENUM_SEED selects them. The test uses the built package, so run `npm run
 * build` first.
 */
import { spawnSync } from 'node:child_process'
import { chmodSync, cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { startServer } from '../../src/server/index.ts'

const COUNT = Number(process.env['PLENUM_DAMAGES'] ?? '80')
const SEED = process.env['PLENUM_SEED'] ?? '1'
const root = mkdtempSync(join(tmpdir(), 'plenum-damage-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

/**
 * Messages that LMDB prints when it reads a damaged tree: a page past the end of the file, a loop of pages, or a page
 * of the wrong type. A case that prints one must still finish normally.
 */
const LMDB_MESSAGES =
  /^(?:page \d+ not found error|excess cursor stack error|internal error, index points to a \w+ page!\?)\n/gm

interface Served {
  readonly right: number
  readonly refused: number
  readonly wrong: readonly string[]
  readonly absent: readonly string[]
  readonly errors: readonly string[]
}

it(`S46: ${COUNT} damaged files are rejected or serve only correct data`, { timeout: 60_000 + COUNT * 2000 }, () => {
  const script = join(import.meta.dirname, 'store-damage.mjs')
  const { stdout, stderr, status, signal } = spawnSync(
    process.execPath,
    [script, join(root, 'random'), SEED, String(COUNT)],
    { encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 },
  )
  const lines = stdout.trim().split('\n')
  const unexpected = stderr.replaceAll(LMDB_MESSAGES, '')
  // If the process crashed, the last line shows which case caused it.
  expect({ status, signal, last: lines.at(-1), seed: SEED, stderr: unexpected }).toMatchObject({
    status: 0,
    signal: null,
    stderr: '',
  })
  const ends = lines.filter((line) => !line.endsWith(' begins'))
  expect(ends).toHaveLength(COUNT)
  const refusals = ends.filter((line) => line.split(' ')[1] === 'refused')
  for (const line of refusals)
    expect(line, `seed ${SEED}`).toMatch(/"code":"store-corrupt".* is damaged: .*; restore the folder from a backup/)
  for (const line of ends.filter((end) => !refusals.includes(end))) {
    const served = JSON.parse(line.slice(line.indexOf('{'))) as Served
    expect(served, `seed ${SEED}: ${line}`).toMatchObject({ wrong: [], absent: [] })
  }
  expect(refusals.length).toBeGreaterThan(COUNT / 3)
  expect(refusals.length).toBeLessThan(COUNT)
})

describe('S46: a store with foreign files', () => {
  const KEY = 'key'
  async function makeStore(name: string): Promise<{ folder: string; [KEY]: Buffer }> {
    const folder = join(root, name)
    const server = await startServer({ storage: { kind: 'lmdb', folder } })
    const { keys } = await server.core.initialize({ shares: 1, threshold: 1 })
    await server.close()
    return { folder, [KEY]: Buffer.from(keys[0] ?? []) }
  }
  const open = async (folder: string, key: Buffer): Promise<string> => {
    const server = await startServer({ storage: { kind: 'lmdb', folder } })
    try {
      await server.core.unsealWithKey(Buffer.from(key))
      return 'open'
    } finally {
      await server.close()
    }
  }

  it('cannot unseal the data of another store with its own key', async () => {
    const one = await makeStore('one')
    const other = await makeStore('other')
    cpSync(join(other.folder, 'data.mdb'), join(one.folder, 'data.mdb'))
    await expect(open(one.folder, one[KEY])).rejects.toThrow('unseal failed, invalid key')
    expect(await open(one.folder, other[KEY])).toBe('open')
  })

  it('fails to authenticate a barrier entry from another store', async () => {
    const one = await makeStore('mixed')
    const other = await makeStore('mixed-in')
    const { open: openLmdb } = await import('lmdb')
    const lmdb = (folder: string) =>
      openLmdb<Buffer, Buffer>({ path: folder, noSubdir: false, encoding: 'binary', keyEncoding: 'binary' })
    const key = Buffer.from('core/keyring')
    const from = lmdb(other.folder)
    const foreign = from.get(key)
    await from.close()
    const to = lmdb(one.folder)
    await to.put(key, foreign ?? Buffer.alloc(0))
    await to.close()
    await expect(open(one.folder, one[KEY])).rejects.toThrow(
      'is damaged: its contents do not match the stored checksum',
    )
    writeFileSync(join(one.folder, 'store.json'), '{"format":"plenum-store","version":3,"data":"damaged"}')
    await expect(open(one.folder, one[KEY])).rejects.toThrow(
      /the key belongs to another store, or the keyring was altered/,
    )
  })

  it('opens without its lock files, which contain no data, and fixes overly permissive modes', async () => {
    const { folder, key } = await makeStore('locks')
    for (const name of readdirSync(folder)) if (name.includes('lock')) rmSync(join(folder, name))
    for (const name of readdirSync(folder)) chmodSync(join(folder, name), 0o666)
    expect(await open(folder, key)).toBe('open')
    writeFileSync(join(folder, 'lock.mdb'), Buffer.alloc(9000, 0xa7))
    expect(await open(folder, key)).toBe('open')
  })

  it('is left unchanged if it has a newer format version', async () => {
    const { folder, key } = await makeStore('newer')
    writeFileSync(join(folder, 'store.json'), '{"format":"plenum-store","version":99,"data":"present"}')
    const before = readFileSync(join(folder, 'data.mdb'))
    await expect(open(folder, key)).rejects.toThrow(
      /has format version 99, but this version of Plenum supports formats 1 to 3: upgrade Plenum to at least the version that wrote the store/,
    )
    expect(readFileSync(join(folder, 'data.mdb')).equals(before)).toBe(true)
  })
})
