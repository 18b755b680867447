/** Tests the built command's bundle, whose modules run on first use. */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { expect, it } from 'vitest'
import { openBundle } from '../../src/cli/bundle.ts'

const dist = new URL('../../dist/', import.meta.url)
const host = { url: dist.href, require: createRequire(dist) }
const node = (...args) => execFileSync(process.execPath, args, { cwd: dist, encoding: 'utf8' }).trim()

const bytes = readFileSync(new URL('cli/plenum.bundle', dist))
const contents = JSON.parse(bytes.subarray(0, bytes.indexOf('\n')).toString())
const sources = bytes.subarray(bytes.indexOf('\n') + 1)

/** Opens the built bundle with another entry point. */
function withEntry(code) {
  const entry = Buffer.from(`(function (exports, require) { ${code} })`)
  const index = contents.with(0, ['entry', sources.length, sources.length + entry.length])
  return openBundle(Buffer.concat([Buffer.from(`${JSON.stringify(index)}\n`), sources, entry]), host)
}

it.each(['first', 'last'])('can run every module, starting with the %s', (start) => {
  const { load } = withEntry('exports.load = require')
  const indexes = [...contents.keys()].slice(1)
  const undefinedExports = (start === 'first' ? indexes : indexes.toReversed()).flatMap((index) => {
    Reflect.get(load(index), 'anything')
    return Object.entries(load(index)).flatMap(([name, value]) =>
      value === undefined ? `${contents[index][0]} ${name}` : [],
    )
  })
  expect(undefinedExports).toEqual([])
})

it('throws on every use of a module that fails', () => {
  const entry = withEntry('throw new Error("broken")')
  expect(() => entry.one).toThrow('broken')
  expect(() => entry.one).toThrow('broken')
})

it('requires only packages that load on a Node that cannot require ES modules', () => {
  const calls = new Set(sources.toString().match(/\brequire\("(?!node:)[^"]+"\)/g))
  expect(calls).toContain('require("lmdb")')
  expect(node('--no-experimental-require-module', '-p', `${[...calls].join(';')}; 'loaded'`)).toBe('loaded')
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
