import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { parseDotenv } from './index.ts'

const NOTHING = { get: () => undefined }

function values(text: string, env: Readonly<Record<string, string>> = {}): Record<string, string> {
  const { values: found } = parseDotenv(text, { get: (name) => env[name] })
  return Object.fromEntries([...found].map(([name, { value }]) => [name, value.reveal()]))
}

/** python-dotenv 1.2.4 produces the same result for each of these cases. */
describe('lines as python-dotenv reads them', () => {
  it.each<readonly [string, Record<string, string>]>([
    ['', {}],
    ['A=b', { A: 'b' }],
    ['\uFEFFA=b', { A: 'b' }],
    ['A=b\r\nC=d\rE=f', { A: 'b', C: 'd', E: 'f' }],
    ['  A  =  b  ', { A: 'b' }],
    ['export A=b', { A: 'b' }],
    ['export\tA=b', { A: 'b' }],
    ['exportA=b', { exportA: 'b' }],
    ["'A b'=c", { 'A b': 'c' }],
    ['a.b-c=d', { 'a.b-c': 'd' }],
    ['A=', { A: '' }],
    ['A', {}],
    ['A=1\nA', {}],
    ['A=1\nA=2', { A: '2' }],
    ['# A=b', {}],
    ['  # A=b\nC=d', { C: 'd' }],
    ['A=b # c', { A: 'b' }],
    ['A=b\t#c', { A: 'b' }],
    ['A=b#c', { A: 'b#c' }],
    ['A=#c', { A: '#c' }],
    ['A= # c', { A: '' }],
    ['A=b c  d ', { A: 'b c  d' }],
    ['A=b=c', { A: 'b=c' }],
    ['A="b c" # d', { A: 'b c' }],
    ['A="b # c"', { A: 'b # c' }],
    ["A='b # c'", { A: 'b # c' }],
    ['A="b\nc"\nD=e', { A: 'b\nc', D: 'e' }],
    ["A='b\nc'", { A: 'b\nc' }],
    [String.raw`A="\\ \' \" \n \t \r \a \b \f \v"`, { A: '\\ \' " \n \t \r \x07 \b \f \v' }],
    [String.raw`A="\d \u0041 \0"`, { A: String.raw`\d \u0041 \0` }],
    [String.raw`A='\\ \' \n \"'`, { A: String.raw`\ ' \n \"` }],
    [String.raw`A="b\\"`, { A: 'b\\' }],
    [String.raw`A='b\\'`, { A: 'b\\' }],
    [String.raw`A=b\n"c"`, { A: String.raw`b\n"c"` }],
    ['A=""', { A: '' }],
    ['A=é😀', { A: 'é😀' }],
    ['A=b\n\n\nC=d\n', { A: 'b', C: 'd' }],
  ])('%j', (text, expected) => {
    expect(values(text)).toEqual(expected)
    expect(parseDotenv(text, NOTHING).problems).toEqual([])
  })

  it.each<readonly [string, Record<string, string>, number[]]>([
    ['=b\nC=d', { C: 'd' }, [1]],
    ['export =b\nC=d', { C: 'd' }, [1]],
    ["'A=b\nC=d", { C: 'd' }, [1]],
    ['A b\nC=d', { C: 'd' }, [1]],
    ['C=d\nA="b\nE=f', { C: 'd', E: 'f' }, [2]],
    ["A='b'c\nC=d", { C: 'd' }, [1]],
    ['A="b\n" c\nC=d', { C: 'd' }, [1, 2]],
    ['A="b\r\nB=c\r\n\r\n# d\r\nE="f"\r\nC=d', { C: 'd' }, [1, 2, 5]],
    ["'A=b\nB=c'\nC=d", { C: 'd' }, [2]],
  ])('skips the lines that cannot be read in %j', (text, expected, lines) => {
    expect(values(text)).toEqual(expected)
    expect(parseDotenv(text, NOTHING).problems.map(({ line }) => line)).toEqual(lines)
  })
})

describe('${NAME}', () => {
  it.each<readonly [string, string]>([
    ['A=${B}', 'process'],
    ['A="x${B}y"', 'xprocessy'],
    ['B=file\nA=${B}', 'process'],
    ['C=file\nA=${C}', 'file'],
    ['A=${C}\nC=later', ''],
    ['A=${C:-d}', 'd'],
    ['A=${C:-}', ''],
    ['A=${B:-d}', 'process'],
    ['A=${C-d}', ''],
    ['C=\nA=${C:-d}', ''],
    ['A=$B', '$B'],
    ['A=$(B)`B`', '$(B)`B`'],
    ['A=${B', '${B'],
    ['A=${C:-${B}}', '${B}'],
  ])('expands %j', (text, expected) => {
    expect(values(text, { B: 'process' })['A']).toBe(expected)
  })

  it("is not expanded in single quotes, where python-dotenv's expansion would corrupt a password", () => {
    expect(values("A='pa${B}ss'", { B: 'x' })).toEqual({ A: 'pa${B}ss' })
  })

  it('is not expanded in text that came from another variable', () => {
    expect(values("C='${B}'\nA=${C}", { B: 'x' })['A']).toBe('${B}')
  })
})

describe('${NAME} anywhere in a value', () => {
  const known: Readonly<Record<string, string>> = { A: 'one', B: '${A}', '': 'empty' }
  const env = { get: (name: string) => known[name] }

  it('is found exactly where a regular expression finds it', async () => {
    const piece = fc.constantFrom('${', '}', ':', ':-', 'A', 'B', '$', '{', '-', ' ', 'x')
    await fc.assert(
      fc.property(fc.array(piece, { maxLength: 14 }), (pieces) => {
        const text = pieces.join('')
        const expected = text.replace(
          /\$\{([^}:]*)(?::-([^}]*))?\}/g,
          (_, name: string, fallback: string | undefined) => known[name] ?? fallback ?? '',
        )
        expect(parseDotenv(`K="${text}"`, env).values.get('K')?.value.reveal()).toBe(expected)
      }),
      { numRuns: 2000 },
    )
  })

  it.each(['${A:-', '${A', '${A:'])('is parsed quickly when many are never closed: %s', (opening) => {
    const text = `${opening.repeat(200_000)} `
    expect(parseDotenv(`K="${text}"`, env).values.get('K')?.value.reveal()).toBe(text)
  })
})

describe('the references of a value', () => {
  it('record where each substituted value came from', () => {
    const env = { get: (name: string) => (name === 'P' ? 'process' : undefined) }
    const { values: found } = parseDotenv("F=1\nA=${P}${F}${N}${D:-d}\nB='${P}'", env)
    expect(found.get('A')?.references).toEqual([
      { name: 'P', from: 'environment', isEmpty: false },
      { name: 'F', from: 'file', isEmpty: false },
      { name: 'N', from: 'nowhere', isEmpty: true },
      { name: 'D', from: 'default', isEmpty: false },
    ])
    expect(found.get('B')?.references).toEqual([])
  })
})

describe('line numbers', () => {
  it('include the lines inside quotes', () => {
    const { values: found } = parseDotenv('# c\nA="b\nc"\n\nD=e', NOTHING)
    expect([...found].map(([name, { line }]) => [name, line])).toEqual([
      ['A', 2],
      ['D', 5],
    ])
  })

  it('are reported for problems, without the content of the line', () => {
    expect(parseDotenv('planted value', NOTHING).problems).toEqual([
      { line: 1, text: 'skipped this line: expected KEY=value' },
    ])
  })

  it('are reported for a bad quote, without the variable name', () => {
    expect(parseDotenv("A=\"b\nB='c' d", NOTHING).problems).toEqual([
      { line: 1, text: 'skipped this line: missing closing quote' },
      { line: 2, text: 'skipped this line: unexpected text after the closing quote' },
    ])
  })

  it('are reported for each line that an open quote swallows', () => {
    expect(parseDotenv('A="b\nC="planted"', NOTHING).problems).toEqual([
      { line: 1, text: 'skipped this line: unexpected text after the closing quote' },
      { line: 2, text: 'skipped this line: a quote on line 1 is still open' },
    ])
  })

  it.each<readonly [string, number[]]>([
    ['A="b\nB=c\ntext\nexport d = e\nF="', [2, 4, 5]],
    ['A="-----BEGIN KEY-----\nbWFkZQ==\nbWFkZSA=\nQQ==\n-----END KEY-----"', []],
    ["A='bWFk\nbWFkZSA='", []],
  ])('are listed for assignments inside the valid value %j', (text, enclosed) => {
    expect(parseDotenv(text, NOTHING)).toMatchObject({ problems: [], enclosed })
  })

  it('show where a value ends, which lines it overrides, and which lines set nothing', () => {
    const { values: found, bare } = parseDotenv('A=1\nB\nA="2\n3" # c\nC=4\nC\n', NOTHING)
    expect([...found].map(([name, { line, lastLine, earlier }]) => [name, line, lastLine, earlier])).toEqual([
      ['A', 3, 4, [1]],
    ])
    expect(bare).toEqual([2, 6])
  })
})
