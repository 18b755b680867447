import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { openCache } from './cache.ts'

const KEY = Buffer.alloc(32, 1)
let root
const at = (path) => join(root, path)
const open = (env = {}) => openCache(at('repo/hub'), { HOME: at('home'), ...env })
function written() {
  open().write('name', KEY, 'content')
  expect(open().read('name', KEY)).toBe('content')
  const all = at('home/.cache/plenum/parsed')
  const folder = join(all, readdirSync(all)[0])
  return join(folder, readdirSync(folder)[0])
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'plenum-cache-'))
  for (const folder of ['home', 'repo/hub', 'repo/.git']) mkdirSync(at(folder), { recursive: true })
})
afterEach(() => rmSync(root, { recursive: true }))

it('creates private files and folders', () => {
  const file = written()
  expect([file, dirname(file)].map((path) => statSync(path).mode & 0o777)).toEqual([0o600, 0o700])
})

it.each(
  Object.entries({
    empty: (file) => truncateSync(file),
    changed: (file) => writeFileSync(file, readFileSync(file).fill('x', 14, 20)),
    'readable by others': (file) => chmodSync(file, 0o644),
    'a link': (file) => {
      renameSync(file, at('moved'))
      symlinkSync(at('moved'), file)
    },
  }),
)('ignores and replaces a file that is %s', (_, damage) => {
  damage(written())
  expect(open().read('name', KEY)).toBeUndefined()
  written()
})

it('ignores a folder that others can write to', () => {
  chmodSync(dirname(written()), 0o777)
  expect(open().read('name', KEY)).toBeUndefined()
})

it("neither reads another user's file nor writes to their home folder", ({ skip }) => {
  skip(process.getuid() !== 0, 'only root can give a file to another user')
  chownSync(written(), 1234, 1234)
  expect(open().read('name', KEY)).toBeUndefined()
  rmSync(at('home/.cache'), { recursive: true })
  chownSync(at('home'), 1234, 1234)
  open().write('name', KEY, 'content')
  expect(readdirSync(at('home'))).toEqual([])
})

it('is disabled inside the work tree, also through a link, and on request', () => {
  symlinkSync(at('repo'), at('link'))
  for (const env of [{ XDG_CACHE_HOME: at('repo/cache') }, { HOME: at('link') }, { PLENUM_NO_CACHE: '1' }])
    expect(open(env)).toBeUndefined()
})

it('works without a usable folder', () => {
  writeFileSync(at('home/.cache'), '')
  open().write('name', KEY, 'content')
  expect(open().read('name', KEY)).toBeUndefined()
})

it('opens a record only with its key and under its name', () => {
  const file = written()
  expect(readFileSync(file).includes('content')).toBe(false)
  expect(open().read('name', Buffer.alloc(32, 2))).toBeUndefined()
  open().write('other', KEY, 'more')
  for (const name of readdirSync(dirname(file))) writeFileSync(join(dirname(file), name), readFileSync(file))
  expect([open().read('name', KEY), open().read('other', KEY)]).toEqual(['content', undefined])
})

it('keeps the records of the 50 folders that were written last', () => {
  const file = written()
  utimesSync(dirname(file), 0, 0)
  const writeOther = (n) => openCache(at(`repo/${n}`), { HOME: at('home') }).write('name', KEY, 'content')
  for (let n = 1; n < 50; n += 1) writeOther(n)
  expect(existsSync(file)).toBe(true)
  writeOther(50)
  expect(existsSync(file)).toBe(false)
  expect(readdirSync(dirname(dirname(file)))).toHaveLength(50)
})
