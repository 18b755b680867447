import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { readCompose } from './index.ts'
import { withoutComments } from './json-comments.ts'

function read(text: string | Buffer, env: Readonly<Record<string, string>> = {}) {
  const name = '.devcontainer/devcontainer.json'
  const file = { shown: name, path: `/hub/${name}`, bytes: Buffer.from(text) }
  return readCompose([file], { env: { get: (variable) => env[variable] }, files: { read: () => undefined } })
}

describe('devcontainer.json', () => {
  const TEXT = `{
  // a comment with "quotes" and }
  "containerEnv": {
    "A": "x // no comment",
    "B": "\${localEnv:TOKEN}-\${localEnv:NOPE:d}", /* another,
    */
  },
  "remoteEnv": { "A": "y", "GONE": null },
  "build": { "args": { "C": "z", }, },
}
`

  it('sets variables in three sections, and may have comments and trailing commas', () => {
    const { found, findings } = read(TEXT, { TOKEN: 't' })
    expect(
      found.map(({ id, origin, data }) => [id, origin.where.replace(/^.*json/, ''), data.reveal()['value']]),
    ).toEqual([
      ['A', ':4:5', 'x // no comment'],
      ['B', ':5:5', 't-d'],
      ['A', ':8:18', 'y'],
      ['C', ':9:24', 'z'],
    ])
    expect(found[1]?.notes.map(({ text }) => text)).toEqual([
      'the value uses the variable TOKEN from the current environment',
    ])
    expect(findings.map(({ code, text }) => [code, text])).toEqual([
      [
        'import-compose-differs',
        'the value differs between services: one value in .devcontainer/devcontainer.json (containerEnv), another in .devcontainer/devcontainer.json (remoteEnv)',
      ],
    ])
  })

  it.each([
    ['"${localEnv:planted}"', 'environment variable that is not set'],
    ['"planted${containerEnv:PATH}"', 'editor'],
    ['"${planted}"', 'editor'],
    ['5', undefined],
    ['["planted"]', 'not a string'],
  ])('skips a value that cannot be fully resolved: %s', (value, said) => {
    const { found, findings } = read(`{"containerEnv": {"A": ${value}, "B": "1"}}`)
    expect(found.map(({ id }) => id)).toEqual(said === undefined ? ['A', 'B'] : ['B'])
    expect(findings.map(({ code, id }) => [code, id])).toEqual(
      said === undefined ? [] : [['import-devcontainer-variable', 'A']],
    )
    expect(findings[0]?.text ?? '').toContain(said ?? '')
    expect(JSON.stringify(findings)).not.toContain('planted')
  })

  it.each<[string, string]>([
    ['{"containerEnv": ', 'import-json'],
    ['', 'import-json'],
    ['['.repeat(1000), 'import-json'],
    ['{"containerEnv": {"A": "1", "A": "1"}}', 'import-duplicate-key'],
  ])('produces a finding for %j', (text, code) => {
    expect(read(text).findings.map((finding) => finding.code)).toEqual([code])
  })

  it.each(['{}', '[]', '{"containerEnv": []}', '{"build": "x"}', 'null'])(
    'has no entries or findings for %s',
    (text) => {
      const { found, findings } = read(text)
      expect([found, findings]).toEqual([[], []])
    },
  )
})

describe('JSON with comments', () => {
  it('parses to the same value once the comments are removed', async () => {
    const gap = fc.constantFrom('', ' ', '\n', '// c "x" ,]\n', '/* , } */', '/* a\n * b */ ')
    await fc.assert(
      fc.property(fc.jsonValue(), fc.iterator(gap, { minLength: Infinity }), fc.boolean(), (value, gaps, hasComma) => {
        const json = JSON.stringify(value)
        const next = (): string => gaps.next().value ?? ''
        // Insert comments only between tokens. A string counts as one token.
        const tokens = json.match(/"(?:[^"\\]|\\.)*"|[[\]{},:]|[^[\]{},:"]+/g) ?? []
        const text = tokens
          .map((token, at) => {
            const closes = /^[\]}]$/.test(token) && !/^[[{]$/.test(tokens[at - 1] ?? '[')
            return `${closes && hasComma ? `${next()},` : ''}${next()}${token}`
          })
          .join('')
        expect(JSON.parse(withoutComments(`${text}${next()}`))).toEqual(JSON.parse(json))
      }),
    )
  })

  it('preserves line and column positions', () => {
    const text = '{/* a\nb */ "a": 1, // c\r\n}'
    const after = withoutComments(text)
    expect(after).toHaveLength(text.length)
    expect(after.split('\n')).toHaveLength(3)
    expect(JSON.parse(after)).toEqual({ a: 1 })
  })

  it('keeps its length with any number of unclosed comments or commas', () => {
    for (const text of [',/*'.repeat(100_000), ', '.repeat(200_000)])
      expect(withoutComments(text)).toHaveLength(text.length)
  })
})
