import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { stringify } from 'yaml'
import { withValue } from '../../../../hub/value.ts'
import { readValues, rewriteValues } from './helm-yaml.ts'

const set = (text, keys, value) => rewriteValues('f', text, withValue(readValues('f', text), keys, value))
const VOLUME = { name: 'plenum', projected: { sources: [{ a: 1 }] } }
const BLOCK = '- name: plenum\n  projected:\n    sources:\n      - a: 1\n'
const indented = (text) => text.replaceAll(/^(?=.)/gm, '  ')

it.each([
  ['an empty file', '', `volumes:\n${indented(BLOCK)}`],
  ['a file with only comments', '# ours\n', `# ours\nvolumes:\n${indented(BLOCK)}`],
  ['an empty list', '# a\nvolumes: []\n\n# b\nb: yes\n', `# a\nvolumes:\n${indented(BLOCK)}\n# b\nb: yes\n`],
  ['a file without a trailing newline', 'a: 0755', `a: 0755\nvolumes:\n${indented(BLOCK)}`],
  ['a file with CRLF line endings', 'a: 1\r\n', `a: 1\nvolumes:\n${indented(BLOCK)}`.replaceAll('\n', '\r\n')],
  ['a file with a duplicate key', 'volumes: 1\nvolumes:\n', `volumes: 1\nvolumes:\n${indented(BLOCK)}`],
])('adds a list to %s', (_, before, after) => {
  expect(set(before, ['volumes'], [VOLUME])).toBe(after)
})

it('keeps the comments in a list when items are added, changed or removed', () => {
  const text = 'volumes:\n# first\n- name: a # why\n- name: b\n  size: 1\n- name: c\nrest: 1\n'
  expect(set(text, ['volumes'], [{ name: 'a' }, { name: 'c' }])).toBe(text.replace('- name: b\n  size: 1\n', ''))
  expect(set(text, ['volumes'], [{ name: 'a' }, { name: 'b', size: 2 }, { name: 'c' }, VOLUME])).toBe(
    text.replace('size: 1', 'size: 2').replace('rest', `${BLOCK}rest`),
  )
})

it('does not let a change propagate through an alias', () => {
  const text = 'volumes: &all\n  - name: a\nworkers:\n  extraVolumes: *all\n'
  expect(readValues('f', set(text, ['volumes'], [{ name: 'a' }, VOLUME]))).toEqual({
    volumes: [{ name: 'a' }, VOLUME],
    workers: { extraVolumes: [{ name: 'a' }] },
  })
})

it('parses values as Helm does', () => {
  expect(readValues('f', 'a: no\nb: 2024-01-02\nc: 12:30\nd: "{{ .Release.Name }}"\n')).toEqual({
    a: false,
    b: '2024-01-02',
    c: '12:30',
    d: '{{ .Release.Name }}',
  })
})

it.each(['a: {{ .Values.tag }}\n', '{{ if x }}\na: 1\n', 'a: 1\n---\nb: 2\n', '- a\n', 'a: *gone\n'])(
  'rejects %j without quoting it',
  (text) => expect(() => readValues('f', text)).toThrow(/^f is not a single YAML mapping\. [^{]*$/),
)

it('can edit any values file to produce any other values', async () => {
  const { map } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom('no', 'a\nb\n', '# x', '', 1, true, null),
      tie('map'),
      fc.array(tie('value'), { maxLength: 3 }),
    ),
    map: fc.dictionary(fc.constantFrom('a', 'b', 'c'), tie('value'), { noNullPrototype: true }),
  }))
  await fc.assert(
    fc.property(map, map, fc.boolean(), (old, wanted, indentSeq) => {
      const text = stringify(old, { version: '1.1', indentSeq, aliasDuplicateObjects: false })
      expect(readValues('f', rewriteValues('f', text, wanted))).toEqual(wanted)
    }),
    { numRuns: 200 },
  )
})
