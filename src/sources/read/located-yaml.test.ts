import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { stringify } from 'yaml'
import type { Finding } from './found.ts'
import { compactJson } from './json-text.ts'
import type { YamlNode } from './located-tree.ts'
import { readLocatedYaml, yamlPlain } from './located-yaml.ts'

function read(text: string): { readonly nodes: readonly YamlNode[]; readonly findings: Finding[] } {
  const findings: Finding[] = []
  return { nodes: readLocatedYaml({ shown: 'a.yml', text, findings }), findings }
}

it.each([
  ['a block list', `a: b\nhosts:\n${'- a\n'.repeat(200_001)}`, 'a.yml:200001:1'],
  ['a flow list', `a: b\nhosts: [${'a,'.repeat(200_001)}]\n`, 'a.yml:2:1'],
])('skips %s with too many items', (_, text, where) => {
  expect(read(text)).toMatchObject({ nodes: [], findings: [{ code: 'import-yaml-size', where }] })
})

it('does not count the characters of a long value as items', () => {
  expect(read(`a: |\n  ${'- a: [b, c] '.repeat(100_000)}\n`)).toMatchObject({ nodes: [{ kind: 'map' }], findings: [] })
})

function json(text: string): string[] {
  const { nodes, findings } = read(text)
  expect(findings).toEqual([])
  return nodes.map((node) => compactJson(node, yamlPlain))
}

function spanOf(node: YamlNode | undefined, key: string): unknown {
  return node?.kind === 'map' ? node.entries.get(key)?.span : undefined
}

describe('parsing YAML into a tree', () => {
  it('keeps scalars as written', () => {
    expect(json('a: 012\nb: "012"\nc: 9007199254740993\nd: no\ne:\nf: 1.50')).toEqual([
      '{"a":12,"b":"012","c":9007199254740993,"d":"no","e":null,"f":1.50}',
    ])
    const { nodes } = read('a: 012')
    expect(nodes[0]?.kind === 'map' && nodes[0].entries.get('a')?.node).toEqual({
      kind: 'scalar',
      text: '012',
      isPlain: true,
      tag: undefined,
    })
  })

  it('records the lines of every entry', () => {
    const { nodes } = read(
      'top:\n  one: 1\n  two: |\n    x\n    y\n  three: {a: 1}\nlist:\n  - a\n  - b: 1\n    c: 2\n',
    )
    const top = nodes[0]?.kind === 'map' ? nodes[0].entries.get('top')?.node : undefined
    expect(spanOf(top, 'one')).toEqual({ line: 2, column: 3, lastLine: 2 })
    expect(spanOf(top, 'two')).toEqual({ line: 3, column: 3, lastLine: 5 })
    expect(spanOf(top, 'three')).toEqual({ line: 6, column: 3, lastLine: 6 })
    const list = nodes[0]?.kind === 'map' ? nodes[0].entries.get('list')?.node : undefined
    expect(list?.kind === 'list' && list.items.map(({ span }) => span)).toEqual([
      { line: 8, column: 3, lastLine: 8 },
      { line: 9, column: 3, lastLine: 10 },
    ])
  })

  it('merges mappings: own keys win, then earlier merges, and each key keeps its original location', () => {
    const text = 'x: &x {a: 1, b: 1}\ny: &y {b: 2, c: 2}\nz:\n  <<: [*x, *y]\n  a: 3\n'
    expect(json(text)).toEqual(['{"x":{"a":1,"b":1},"y":{"b":2,"c":2},"z":{"a":3,"b":1,"c":2}}'])
    const { nodes } = read(text)
    const z = nodes[0]?.kind === 'map' ? nodes[0].entries.get('z')?.node : undefined
    expect(spanOf(z, 'b')).toMatchObject({ line: 1 })
  })

  it.each(['!!merge <<: *x', '!!merge "<<": *x', '!<tag:yaml.org,2002:merge> <<: *x', '? !!merge <<\n  : *x'])(
    'merges a key with an explicit merge tag: %s',
    (merge) => {
      expect(json(`x: &x {a: 1}\ny:\n  ${merge}\n  b: 2\n`)).toEqual(['{"x":{"a":1},"y":{"b":2,"a":1}}'])
    },
  )

  it.each(['"<<": 1', '!!str <<: 1'])('treats %s as an ordinary key', (text) => {
    expect(json(text)).toEqual(['{"<<":1}'])
  })

  it('reads tags, several documents, and empty input', () => {
    const { nodes } = read('a: !reset null\nb: !!str 1')
    expect(nodes[0]?.kind === 'map' && [...nodes[0].entries.values()].map(({ node }) => node.tag)).toEqual([
      '!reset',
      'tag:yaml.org,2002:str',
    ])
    expect(json('a: 1\n---\nb: 2\n')).toEqual(['{"a":1}', '{"b":2}'])
    expect(json('')).toEqual([])
    expect(json('# only this\n')).toEqual([])
  })

  it.each([
    ['an unclosed quote', 'a: "open', 'import-yaml'],
    ['a nested mapping on one line', 'a: b: c', 'import-yaml'],
    ['an unclosed bracket', 'a: [1', 'import-yaml'],
    ['a tab', 'a:\n\t- b', 'import-yaml'],
    ['an undefined alias', 'a: *nowhere', 'import-yaml'],
    ['a cycle', 'a: &a\n  b: *a', 'import-yaml'],
    ['a list as key', '? [x]\n: 1', 'import-yaml'],
    ['a merge key with a string value', 'a:\n  <<: text', 'import-yaml'],
    ['lists nested too deeply', '['.repeat(20_000), 'import-yaml-size'],
    ['mappings nested too deeply', `a: ${'{ a: '.repeat(100)}1${'}'.repeat(100)}`, 'import-yaml-size'],
    ['a duplicate key', 'a: 1\nb: 2\na: 3', 'import-duplicate-key'],
  ])('produces a finding with a location for %s', (_, text, code) => {
    const { nodes, findings } = read(text)
    expect(findings.map((finding) => finding.code)).toContain(code)
    expect(findings[0]?.where).toMatch(/^a\.yml:\d+:\d+$/)
    expect(nodes).toHaveLength(code === 'import-duplicate-key' ? 1 : 0)
  })

  it('reports a no-break space after a colon as the cause', () => {
    const [finding] = read('a: 1\nb:\u00A0x\n').findings
    expect([finding?.where, finding?.text]).toEqual(['a.yml:2:3', expect.stringContaining('found a no-break space')])
  })

  it('quickly rejects a small input whose aliases expand to too many values', () => {
    const levels = Array.from({ length: 30 }, (_, n) => `l${n + 1}: &l${n + 1} [${Array(9).fill(`*l${n}`).join(', ')}]`)
    const { nodes, findings } = read(['l0: &l0 [x]', ...levels].join('\n'))
    expect(nodes).toEqual([])
    expect(findings.map(({ code }) => code)).toEqual(['import-yaml-size'])
  })

  it('accepts a long file without aliases', () => {
    const { nodes, findings } = read(Array.from({ length: 120_000 }, (_, n) => `k${n}: v`).join('\n'))
    expect([nodes.length, findings]).toEqual([1, []])
  })

  it('returns the same result for long mappings and lists in batches as in one pass', async () => {
    const usual = ['x', '', '"y" # note', '|\n    text\n', '\n    a: 1\n    # note\n\n  # more', '{ a: [1] }']
    const odd = ['&a { z: 1 }', '*a', '"open', 'x\n  k3: again', 'x\n  <<: { k200: m }', '{ a }', 'x\n bad: 1']
    const values = fc.array(fc.constantFrom(...usual), { minLength: 100, maxLength: 330, size: 'max' })
    const changes = fc.array(fc.tuple(fc.nat(330), fc.constantFrom(...odd)), { maxLength: 2 })
    await fc.assert(
      fc.property(values, changes, fc.boolean(), (all, changed, isList) => {
        const instead = new Map(changed)
        const lines = all.map((value, at) => `  ${isList ? '-' : `k${at}:`} ${instead.get(at) ?? value}\n`)
        const text = `---\nlong: &long\n${lines.join('')}again: *long\n`
        // Input with a directive is parsed in one pass, not in batches.
        expect(read(`# comment\n${text}`)).toEqual(read(`%YAML 1.2\n${text}`))
      }),
      { numRuns: 40 },
    )
  })

  it('rejects more than a million lines before parsing them', () => {
    expect(read('- a\n'.repeat(1_000_001))).toMatchObject({ nodes: [], findings: [{ code: 'import-yaml-size' }] })
  })

  it('uses the last of two duplicate keys', () => {
    const { nodes } = read('a: 1\na: 3')
    expect(nodes.map((node) => compactJson(node, yamlPlain))).toEqual(['{"a":3}'])
  })

  it('never quotes the input in findings', () => {
    for (const text of ['key: "hunter2', 'hunter2: a: b', 'hunter2: *hunter2', '- hunter2\nhunter2: 1']) {
      const { findings } = read(text)
      expect(findings.length).toBeGreaterThan(0)
      expect(JSON.stringify(findings)).not.toContain('hunter2')
    }
  })

  it('reads everything that the yaml library writes', async () => {
    // The yaml library writes the key << without quotes, which turns it into a merge key.
    const KEY = fc.string({ minLength: 1 }).filter((key) => key !== '<<')
    const value = fc.letrec((tie) => ({
      any: fc.oneof({ depthSize: 'small' }, fc.string(), fc.integer(), fc.boolean(), fc.constant(null), tie('map')),
      map: fc.dictionary(KEY, tie('any'), { noNullPrototype: true }),
    })).map
    await fc.assert(
      fc.property(value, (data) => {
        const [text = ''] = json(stringify(data))
        expect(JSON.parse(text)).toEqual(JSON.parse(JSON.stringify(data)))
      }),
      { numRuns: 300 },
    )
  })
})

it.each([
  ['~', 'null'],
  ['True', 'true'],
  ['+12', '12'],
  ['-0', '-0'],
  ['0o17', '15'],
  ['0xff', '255'],
  ['.5', '0.5'],
  ['5.', '5'],
  ['-00.5e3', '-0.5e3'],
  ['.inf', 'Infinity'],
  ['-.inf', '-Infinity'],
  ['.nan', 'NaN'],
  ['yes', undefined],
  ['1_000', undefined],
  ['1.2.3', undefined],
])('plain %s is %s', (text, expected) => {
  expect(yamlPlain(text)).toBe(expected)
})
