import { PassThrough } from 'node:stream'
import { expect, it } from 'vitest'
import { createScreen, type Screen } from './screen.ts'

function shown(use: (screen: Screen) => void, { json = false, isTTY = false } = {}): string {
  const stream = Object.assign(new PassThrough(), { isTTY })
  const io = { env: { GITHUB_ACTIONS: 'true' }, stdin: new PassThrough(), stdout: stream, stderr: stream }
  use(createScreen({ argv: [], io, json, color: true }))
  return String(stream.read(stream.readableLength))
}

const NAME = 'a\u001b[31m\r\u009b\u202e\n  ::error::b ##[group]'
const ESCAPED = String.raw`a\u{1b}[31m\u{d}\u{9b}\u{202e}`

it.each(['print', 'say', 'sayAlways'] as const)('%s escapes control characters and CI commands', (method) => {
  expect(shown((screen) => screen[method](NAME))).toBe(`${ESCAPED}\n  \\u{3a}:error::b \\u{23}#[group]\n`)
})

it('keeps an error and its annotation on one line each', () => {
  const problem = { code: 'a-b', message: NAME, hint: '::stop-commands::x', at: { file: NAME, line: 1, column: 1 } }
  const lines = shown((screen) => screen.failure({ problems: [problem], status: 1 })).split('\n')
  expect(lines).toEqual([
    `plenum: ${ESCAPED}\\u{a}  ::error::b \\u{23}#[group]  [a-b]`,
    '        \\u{3a}:stop-commands::x',
    expect.stringMatching(/^::error file=[ -~]+::a[ -~]+%0A {2}::error::b [ -~]+$/),
    '',
  ])
})

it('keeps its own colours, but escapes colour codes in user input', () => {
  const text = shown((screen) => screen.print(screen.paint.bad('a\u001b[32m')), { isTTY: true })
  expect(text).toBe('\u001b[31ma\\u{1b}[32m\u001b[39m\n')
})

it('escapes a JSON document without changing its values', () => {
  const value = [NAME, '\u{e0001}\\##[']
  const text = shown((screen) => screen.document({ value }), { json: true })
  expect(text).not.toMatch(/[^\n -~]|##\[/)
  expect(JSON.parse(text)).toEqual({ formatVersion: 1, value })
})

it('leaves ordinary text and requested values alone', () => {
  expect(shown((screen) => screen.print('::1\tgrün ## [x] a::b'))).toBe('::1\tgrün ## [x] a::b\n')
  expect(shown((screen) => screen.verbatim(NAME))).toBe(`${NAME}\n`)
})
