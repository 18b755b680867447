/** Tests the built command's bundle, whose modules run on first use. */
import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { writeBundle } from '../../scripts/write-bundle.mjs'
import { openBundle, readContents, RUNTIME } from '../../src/cli/bundle.ts'

const dist = new URL('../../dist/', import.meta.url)
const host = { url: dist.href, require: createRequire(dist) }
const node = (...args) => execFileSync(process.execPath, args, { cwd: dist, encoding: 'utf8' }).trim()

const readerOf = (bytes) => (start, end) => bytes.subarray(start, end)
const built = readContents(readerOf(readFileSync(new URL('cli/plenum.bundle', dist))))
const modules = built.modules.map(([name, start, end]) => ({ name, source: built.read(start, end).toString() }))

const work = mkdtempSync(join(tmpdir(), 'plenum-bundle-'))
afterAll(() => rmSync(work, { recursive: true }))
const file = join(work, 'plenum.bundle')

/** Opens the built bundle with another entry point. */
function withEntry(code) {
  writeBundle(file, modules.with(0, { name: 'entry', source: `(function (exports, require) { ${code} })` }))
  return openBundle(readerOf(readFileSync(file)), host)
}

it.each(['first', 'last'])('can run every module, starting with the %s', (start) => {
  const { load } = withEntry('exports.load = require')
  const indexes = [...modules.keys()].slice(1)
  const undefinedExports = (start === 'first' ? indexes : indexes.toReversed()).flatMap((index) => {
    Reflect.get(load(index), 'anything')
    return Object.entries(load(index)).flatMap(([name, value]) =>
      value === undefined ? `${modules[index].name} ${name}` : [],
    )
  })
  expect(undefinedExports).toEqual([])
})

it('has no module that builds a suggested command when it loads', () => {
  const { load } = withEntry('exports.load = require')
  const culprits = []
  const builder = load(modules.findIndex(({ name }) => name.endsWith('findings/command-line.js')))
  builder.readSelectionWith(() => void culprits.push(new Error('called').stack))
  for (const index of [...modules.keys()].slice(1)) Reflect.get(load(index), 'anything')
  expect(culprits).toEqual([])
})

it('throws on every use of a module that fails', () => {
  const entry = withEntry('throw new Error("broken")')
  expect(() => entry.one).toThrow('broken')
  expect(() => entry.one).toThrow('broken')
})

it.each([
  ['runs the bytecode of this build of Node', RUNTIME, 'old'],
  ['compiles the source of any other', `${RUNTIME}0`, 'new'],
])('%s', (_, runtime, expected) => {
  const entry = { name: 'entry', source: '(function (exports) { exports.say = () => "old" })' }
  // In a process of its own, because the bytecode records this worker's flags.
  const args = JSON.stringify([file, [entry], runtime])
  node('-e', `import('../scripts/write-bundle.mjs').then(({ writeBundle }) => writeBundle(...${args}))`)
  // V8 compares only the length of the source, so an edit shows which of the two ran.
  const script = `
    const bytes = fs.readFileSync(${JSON.stringify(file)})
    bytes.write('"new"', bytes.indexOf('"old"'))
    import('./cli/bundle.js').then(({ openBundle }) => console.log(openBundle((...range) => bytes.subarray(...range)).say()))`
  expect(node('-e', script)).toBe(expected)
})

it.each([
  ['keeps running when an upgrade replaces the bundle', 'fs.rmSync(bundle)', 'Usage: plenum show'],
  ['runs nothing from a bundle that was overwritten', '', 'overwritten'],
])('%s', (_, before, expected) => {
  const copy = mkdtempSync(join(work, 'package-'))
  for (const name of ['package.json', 'dist/cli/launch.cjs', 'dist/cli/plenum.bundle'])
    cpSync(new URL(`../${name}`, dist), join(copy, name))
  const script = `
    process.chdir(${JSON.stringify(join(copy, 'dist/cli'))})
    const [bundle, { runProcess }] = ['plenum.bundle', require(path.resolve('launch.cjs'))]
    const other = Buffer.alloc(fs.statSync(bundle).size + 1)
    ${before}
    fs.writeFileSync(bundle, other)
    process.argv = ['node', 'plenum', 'show', '--help']
    Promise.resolve().then(runProcess).catch(({ message }) => console.log(message))`
  expect(node('-e', script)).toContain(expected)
})

it('requires only packages that Node can load without waiting', () => {
  const calls = new Set(modules.flatMap(({ source }) => source.match(/\brequire\("(?!node:)[^"]+"\)/g) ?? []))
  expect(calls).toContain('require("lmdb")')
  expect(node('-p', `${[...calls].join(';')}; 'loaded'`)).toBe('loaded')
})

it("changes V8's flags only while the first connection opens", () => {
  const script = `
    require('./cli/launch.cjs')
    const flags = require('node:v8').cachedDataVersionTag
    const before = flags()
    const server = require('node:http').createServer((_, response) => response.end())
    server.listen(0, '127.0.0.1', async () => {
      const client = new (require('undici').Client)('http://127.0.0.1:' + server.address().port)
      let during
      require('node:diagnostics_channel').subscribe('undici:client:beforeConnect', () => (during = flags()))
      await client.request({ method: 'GET', path: '/' })
      console.log([during === before, flags() === before].join())
      process.exit()
    })`
  expect(node('-e', script)).toBe('false,true')
})
