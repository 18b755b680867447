import { expect, it } from 'vitest'
import { load, project, shownMessages } from './hub-text.helper.ts'
import { readHubText } from './hub-text.ts'

const TEXT = project('variables: { a: b }')

it.each([
  ['CR-only line endings', TEXT.replaceAll('\n', '\r')],
  ['Markdown', ['```yaml', TEXT, '```'].join('\n')],
])('reports the cause when plenum.yaml has %s', (cause, text) => {
  expect(readHubText('/hub/plenum.yaml', text)).toMatchObject({ error: { text: expect.stringContaining(cause) } })
})

it.each([
  ['', 'plenum.yaml:1:1: the file is empty'],
  ['airflow:\n  version: 2.10\n\tprovider: 4.8\n', 'plenum.yaml:3:1: tabs cannot be used for indentation'],
])('reports the cause for %j', (text, message) => {
  expect(shownMessages(load(text))).toEqual([expect.stringContaining(message)])
})
