import { expect, it } from 'vitest'
import {
  parseProjectMap,
  readAirflowExport,
  readCompose,
  readEnvFiles,
  readHelm,
  type Reading,
  type TextFile,
} from './index.ts'

const fileOf = (shown: string, text: string | Buffer): TextFile => ({
  shown,
  path: `/hub/${shown}`,
  bytes: Buffer.from(text),
})
const compose = (files: readonly TextFile[]): Reading =>
  readCompose(files, { env: { get: () => undefined }, files: { read: () => undefined } })
const exported = (files: readonly TextFile[]): Reading => readAirflowExport(files, {})

it.each([
  ['values.yaml', 'CR-only line endings', readHelm, '# ours\renv:\r  - { name: A, value: b }\r'],
  ['Dockerfile', 'CR-only line endings', compose, 'FROM x\rENV A=b\r'],
  ['Dockerfile', 'UTF-16', compose, Buffer.from('FROM x\nENV A=b\n', 'utf16le')],
  ['compose.yaml', 'Markdown', compose, '```yaml\nservices: {}\n```\n'],
  ['variables.json', 'Markdown', exported, '```json\n{}\n```\n'],
  ['variables.json', 'comments are not allowed', exported, '{\n// ours\n"a": 1}'],
  ['variables.json', 'trailing comma', exported, '{"a": 1,\n}'],
] as const)('the finding for %s states the cause: %s', (name, cause, read, written) => {
  const { found, findings } = read([fileOf(name, written)])
  expect([found, findings.map(({ text }) => text)]).toEqual([[], [expect.stringContaining(cause)]])
})

it('a project map with CR line endings is not mistaken for one comment', () => {
  expect(() => parseProjectMap(fileOf('map.yaml', '# ours\rmail: platform\r'))).toThrow('CR-only line endings')
})

it('a UTF-16 line at the end of a UTF-8 env file is reported as UTF-16, and the rest is read', () => {
  const file = fileOf('.env', Buffer.concat([Buffer.from('A=1\n'), Buffer.from('B=2\r\n', 'utf16le')]))
  const { found, findings } = readEnvFiles([file], { env: { get: () => undefined } })
  expect(found.map(({ id }) => id)).toEqual(['A'])
  expect(findings.find(({ where }) => where === '.env:2')?.text).toContain('UTF-16')
})
