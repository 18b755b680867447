import { expect, it } from 'vitest'
import { project } from './hub-text.helper.ts'
import { readHubText } from './hub-text.ts'

const TEXT = project('variables: { a: b }')

it.each([
  ['CR alone', TEXT.replaceAll('\n', '\r')],
  ['Markdown', ['```yaml', TEXT, '```'].join('\n')],
])('names the cause when plenum.yaml has %s', (cause, text) => {
  expect(readHubText('/hub/plenum.yaml', text)).toMatchObject({ error: { text: expect.stringContaining(cause) } })
})
