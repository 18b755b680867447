import { expect, it } from 'vitest'
import type { Finding } from './found.ts'
import { readLocatedJson } from './located-json.ts'

it("keeps numbers as written, including Python's, and leaves strings that mention them alone", () => {
  const plain = ['NaN', '-Infinity', 'Infinity', '1.50', '12345678901234567890']
  const text = `{"a NaN": [${plain.join(', ')},\n"b, NaN"]}`
  const root = readLocatedJson({ shown: 'x.json', text, findings: [] })
  expect(root?.entries.get('a NaN')).toMatchObject({
    span: { line: 1, column: 2, lastLine: 2 },
    node: {
      items: [
        ...plain.map((one) => ({ node: { text: one, isPlain: true } })),
        { node: { text: 'b, NaN', isPlain: false } },
      ],
    },
  })
})

it.each([
  [' ', '1:2', 'the JSON is empty'],
  ['{"a": "planted",\n}', '2:1', 'a trailing comma is not allowed in JSON'],
  ['{ // planted\n}', '1:3', 'comments are not allowed in JSON'],
  ['```json\n{}', '1:1', 'unexpected Markdown code fence (```) in JSON'],
  ['{"a": planted}', '1:7', 'expected a JSON value, or a key in double quotes'],
  ['{"a": "plan\\xted"}', '1:7', 'a JSON string contains an invalid escape'],
  ['{} "planted"', '1:4', 'unexpected text after the end of the JSON'],
])('locates the mistake in %j without quoting it', (text, at, message) => {
  const findings: Finding[] = []
  expect(readLocatedJson({ shown: 'x.json', text, findings })).toBeUndefined()
  expect(findings).toMatchObject([{ code: 'import-json', where: `x.json:${at}`, text: message }])
})
