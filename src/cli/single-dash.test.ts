import { expect, it } from 'vitest'
import { withDoubleDashes } from './single-dash.ts'

const read = (...words: string[]): string[] => withDoubleDashes(words, new Set(['dev']))

it.each([
  [
    ['server', '-dev'],
    ['server', '--dev'],
  ],
  [
    ['server', '-dev=true'],
    ['server', '--dev'],
  ],
  [
    ['server', '-dev=false', '-config=x.hcl'],
    ['server', '--config=x.hcl'],
  ],
  [
    ['server', '-config', 'x.hcl'],
    ['server', '--config', 'x.hcl'],
  ],
  [
    ['server', '--config=-a=b'],
    ['server', '--config=-a=b'],
  ],
  [
    ['server', '-dev=perhaps'],
    ['server', '--dev=perhaps'],
  ],
  // Commander would parse `-dev-ha` as `-d -e v-ha`, and start a different server from the one requested.
  [
    ['server', '-dev-ha'],
    ['server', '--dev-ha'],
  ],
  [
    ['server', '-d', '-q'],
    ['server', '-d', '-q'],
  ],
  [
    ['plan', '-qe', 'prod'],
    ['plan', '-qe', 'prod'],
  ],
])('%j', (words, expected) => {
  expect(read(...words)).toEqual(expected)
})
