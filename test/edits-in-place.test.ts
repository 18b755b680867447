/**
 * Checks that editing a value in plenum.yaml or a `.env` file preserves every other byte, using the files in
 * `examples/` and generated files.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { isPair, parse, parseDocument, stringify, visit } from 'yaml'
import { parseDotenv, readEnvLayers, renameKey, setValue } from '../src/hub/index.ts'
import { decodeText, encodeLike } from '../src/base/text/index.ts'
import { setVariable } from '../src/sources/clean-up/index.ts'

const example = (name: string): string => readFileSync(join(import.meta.dirname, '../examples', name), 'utf8')
const SEEDED = { seed: 16, numRuns: 300 }
const ODD = fc.string({ unit: fc.constantFrom(...'ab1 #$"\'\\{}:,=\n\té€'), maxLength: 8 })

it("changes each value of the example's projects, and nothing around it", { timeout: 60_000 }, () => {
  const text = example('hub/plenum.yaml')
  let changed = 0
  visit(parseDocument(text), {
    Scalar(role, { range, type }, above) {
      const keys = above.filter(isPair).map(({ key }) => String(key))
      if (role !== 'value' || keys[0] !== 'projects') return
      expect(setValue(text, keys, 'new')).toBe(
        text.slice(0, range?.[0]) + (type === 'PLAIN' ? 'new' : '"new"') + text.slice(range?.[1]),
      )
      changed += 1
    },
  })
  expect(changed).toBeGreaterThan(40)
})

it('replaces, renames, removes and adds a key in YAML of any layout', { timeout: 60_000 }, async () => {
  const layouts = fc.constantFrom(
    ['# top\nm:\n    a: 1 # one\n\n', '    key: @\n', '    # below\n    z:   2\n'],
    ['m:\n  a: 1', '\n  key:  @', ''],
    ['m: { ', 'key: @, ', 'z: 2 } # end\n'],
    ['m: {a: 1', ', key: @', '}\n'],
    ['m: {\n  a: 1, # one\n', '  key: @,\n', '  z: 2,\n}\n'],
    ['{"m": {\n  "a": 1', ',\n  "key": @', '\n}}\n'],
  )
  const olds = fc.constantFrom('old', "'o''d'", '"o\\nd"', '7', '{ env: X }', '[1, 2]')
  await fc.assert(
    fc.property(layouts, olds, fc.constantFrom('\n', '\r\n'), ODD, (layout, old, newline, value) => {
      const [head = '', own = '', tail = ''] = layout.map((part) => part.replaceAll('\n', newline))
      const [before = '', after = ''] = (head + own + tail).split('@')
      const text = before + old + after
      const edited = setValue(text, ['m', 'key'], value)
      const written = edited.slice(before.length, edited.length - after.length)
      expect([edited, parse(written)]).toEqual([before + written + after, value])
      expect(renameKey(text, ['m', 'key'], 'other')).toBe(text.replace('key', 'other'))
      expect(setValue(text, ['m', 'key'], undefined)).toBe(head + tail)
      expect(setValue(setValue(text, ['m', 'more'], value), ['m', 'more'], undefined)).toBe(text)
    }),
    SEEDED,
  )
})

it.each([['two\nlines\n'], [{ a: { b: 1 } }], [[1, 2]]])('replaces and removes the block %j', (block) => {
  const text = `${stringify({ m: { key: block } })}\n# next\nz: 1\n`
  expect(setValue(text, ['m', 'key'], 'new')).toBe('m:\n  key: new\n\n# next\nz: 1\n')
  expect(setValue(text, ['m', 'key'], undefined)).toBe('m: {}\n\n# next\nz: 1\n')
})

it.each(['hub/.env.example', 'before-plenum/.env'])('changes each variable of %s, and nothing around it', (file) => {
  const text = example(file)
  const { values } = parseDotenv(text, new Map())
  expect(values.size).toBeGreaterThan(3)
  for (const [name, { line, lastLine }] of values) {
    const [head = '', tail = ''] = String(setVariable(text, name, 'NEW-VALUE')).split('NEW-VALUE')
    const old = text.slice(head.length, text.length - tail.length)
    expect([head + old + tail, head.split('\n').length, (head + old).split('\n').length]).toEqual([
      text,
      line,
      lastLine,
    ])
    expect(head).toMatch(new RegExp(`${name} *= *["']?$`))
  }
})

it('changes a variable in a .env file of any form and encoding', async () => {
  const lines = fc.array(
    fc.constantFrom('', '# KEY=é', 'A="x\nKEY=y"', "export B = 'b' # c", 'no assignment', 'KEYS=1'),
    { maxLength: 4 },
  )
  const parts = fc.record({
    above: lines,
    below: lines,
    start: fc.constantFrom('KEY=', 'export KEY=', '  KEY = ', 'KEY=first\nKEY='),
    old: fc.constantFrom('old', 'o d#', "'o\nd'", '"o\\"d # x"'),
    end: fc.constantFrom('', '  ', ' # note'),
    newline: fc.constantFrom('\n', '\r\n'),
    form: fc.constantFrom(['utf8', ''], ['utf8', '\uFEFF'], ['utf16le', '\uFEFF']),
  })
  await fc.assert(
    fc.property(parts, ODD, ({ above, below, start, old, end, newline, form: [encoding, mark] }, value) => {
      const bytes = (text: string): Buffer => Buffer.from(text, encoding)
      const [head, tail] = [bytes(mark + [...above, start].join(newline)), bytes([end, ...below].join(newline))]
      const file = { shown: '.env', bytes: Buffer.concat([head, bytes(old), tail]) }
      const edited = encodeLike(file, setVariable(decodeText(file), 'KEY', value) ?? '')
      expect([edited.subarray(0, head.length), edited.subarray(edited.length - tail.length)]).toEqual([head, tail])
      const read = readEnvLayers(['.env'], new Map(), { read: () => edited }).get('KEY')
      expect(read?.kind === 'value' && read.value.reveal()).toBe(value)
    }),
    SEEDED,
  )
})
