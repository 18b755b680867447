import { inspect } from 'node:util'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  DEFAULT_JSON_LIMITS,
  ExactNumber,
  JsonLimitError,
  type JsonLimits,
  JsonSyntaxError,
  type JsonValue,
  parseJson,
  RawJson,
  stringifyJson,
} from './index.ts'

function limitOf(text: string, limits: Partial<JsonLimits> = {}): keyof JsonLimits | undefined {
  try {
    parseJson(text, { ...DEFAULT_JSON_LIMITS, ...limits })
    return undefined
  } catch (error) {
    if (error instanceof JsonLimitError) return error.limit
    throw error
  }
}

describe('parseJson against JSON.parse', () => {
  it('parses what JSON.parse parses', async () => {
    await fc.assert(
      fc.property(fc.json({ maxDepth: 5 }), fc.constantFrom(0, 1, '\t'), (text, indent) => {
        const document = JSON.stringify(JSON.parse(text), null, indent)
        expect(stringifyJson(parseJson(document))).toBe(JSON.stringify(JSON.parse(text)))
      }),
    )
  })
})

describe('numbers', () => {
  it.each(['-0', '1.10', '1e3', '1E3', '1.0', '12345678901234567890', '-0.0', '0e0', '1e400', '0.1000'])(
    'preserves the text of %s',
    (text) => {
      const value = parseJson(text)
      expect(value).toBeInstanceOf(ExactNumber)
      expect(stringifyJson(value)).toBe(text)
    },
  )

  it.each(['0', '-1', '1.5', '9007199254740991', '123456789012345', '1e+21', '1e-7', '0.1'])(
    'parses %s as a JavaScript number',
    (text) => {
      expect(parseJson(text)).toBe(Number(text))
      expect(stringifyJson(parseJson(text))).toBe(text)
    },
  )

  it('preserves the text of every number', async () => {
    const digits = fc.stringMatching(/^-?(0|[1-9][0-9]{0,20})(\.[0-9]{1,20})?([eE][+-]?[0-9]{1,3})?$/)
    await fc.assert(
      fc.property(digits, (text) => {
        expect(stringifyJson(parseJson(`[${text}]`))).toBe(`[${text}]`)
      }),
    )
  })

  it.each(['01', '-', '+1', '.5', '1.', '1e', '1e+', '0x1', 'NaN', 'Infinity', '--1', '-01', '1_0'])(
    'rejects %s',
    (text) => {
      expect(() => parseJson(text)).toThrow(JsonSyntaxError)
    },
  )
})

describe('stringifyJson', () => {
  it('writes what JSON.stringify writes', async () => {
    // Round-trip through JSON first, so that -0 becomes 0 and `__proto__` becomes a plain key.
    await fc.assert(
      fc.property(fc.json(), (text) => {
        const value: unknown = JSON.parse(text)
        expect(stringifyJson(value as JsonValue)).toBe(JSON.stringify(value))
      }),
    )
  })

  it('writes raw JSON and exact numbers verbatim', () => {
    expect(
      stringifyJson({
        a: new RawJson('{"x":1.10}', parseJson),
        b: [new ExactNumber('1e3'), new RawJson('[1.0]', parseJson)],
      }),
    ).toBe('{"a":{"x":1.10},"b":[1e3,[1.0]]}')
  })

  it('escapes control characters and lone surrogates', () => {
    expect(stringifyJson('\u0001"\\\ud800')).toBe('"\\u0001\\"\\\\\\ud800"')
  })
})

describe('S55: keys that are special in JavaScript are ordinary data', () => {
  const text = '{"__proto__":{"admin":true},"constructor":1,"toString":"x","hasOwnProperty":null}'

  it('are preserved when parsed and serialized', () => {
    const value = parseJson(text) as Record<string, unknown>
    expect(Object.getPrototypeOf(value)).toBeNull()
    expect(Object.keys(value)).toEqual(['__proto__', 'constructor', 'toString', 'hasOwnProperty'])
    expect(value['admin']).toBeUndefined()
    expect(stringifyJson(value as never)).toBe(text)
  })

  it('never pollute a prototype', () => {
    parseJson(text)
    expect(({} as Record<string, unknown>)['admin']).toBeUndefined()
  })
})

describe('S9: documents that exceed the limits are rejected', () => {
  it.each([
    ['a million keys', `{${Array.from({ length: 1_000_000 }, (_, i) => `"k${i}":0`).join(',')}}`, 'objectEntries'],
    ['a hundred thousand nested arrays', '['.repeat(100_000), 'depth'],
    ['a hundred thousand nested objects', '{"a":'.repeat(100_000), 'depth'],
    ['a million short strings', `[${'"a",'.repeat(1_000_000)}"a"]`, 'arrayElements'],
    ['many values in small lists', `[${'[0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0],'.repeat(9_000)}0]`, 'values'],
    ['a number of a million digits', '9'.repeat(1_000_000), 'numberLength'],
    ['a string of two million bytes', `"${'é'.repeat(1_000_000)}"`, 'stringBytes'],
    ['a key of two million bytes', `{"${'a'.repeat(2_000_000)}":1}`, 'stringBytes'],
    ['many duplicates of one key', `{${'"a":0,'.repeat(20_000)}"a":0}`, 'objectEntries'],
  ] as const)('%s', (_, text, limit) => expect(limitOf(text)).toBe(limit))

  it('accepts a document that is exactly at a limit', () => {
    expect(limitOf('[[[]]]', { depth: 3 })).toBeUndefined()
    expect(limitOf('[[[]]]', { depth: 2 })).toBe('depth')
    expect(limitOf('{"a":1,"b":2}', { objectEntries: 2 })).toBeUndefined()
    expect(limitOf('[1,2,3]', { arrayElements: 2 })).toBe('arrayElements')
    expect(limitOf('[1,2,3]', { values: 4 })).toBeUndefined()
    expect(limitOf('[1,2,3]', { values: 3 })).toBe('values')
    expect(limitOf('"éé"', { stringBytes: 4 })).toBeUndefined()
    expect(limitOf('"ééa"', { stringBytes: 4 })).toBe('stringBytes')
    expect(limitOf('"\\u00e9\\u00e9"', { stringBytes: 4 })).toBeUndefined()
  })

  it('counts neither empty containers as members, nor brackets and commas in strings', () => {
    expect(limitOf('[ [ ], { } ]', { values: 3, objectEntries: 0 })).toBeUndefined()
    expect(limitOf(String.raw`["\"[[,,", "\\"]`, { depth: 1, values: 3 })).toBeUndefined()
    expect(limitOf(String.raw`["\\", [[]]]`, { depth: 2 })).toBe('depth')
  })

  it('uses the last value of a duplicate key', () => {
    expect({ ...(parseJson('{"a":1,"b":2,"a":3}') as object) }).toEqual({ a: 3, b: 2 })
  })
})

it.each(['{"a":"planted', '{"a":planted}', '{"a":1}planted', '{planted:1}', '["planted" 1]'])(
  'S10: the error for %s does not quote the input',
  (text) => {
    const quotesNothing = expect.toSatisfy(
      (error) => error instanceof JsonSyntaxError && !inspect(error).includes('planted'),
    )
    expect(() => parseJson(text)).toThrow(quotesNothing)
  },
)
