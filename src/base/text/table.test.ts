import { expect, it } from 'vitest'
import { table } from './table.ts'

const rows = (...lines) => lines.map((line) => line.split('|'))

it('aligns columns, and leaves no space at the end of a line', () => {
  expect(table(rows('a|bb|c', 'ddd|e|'))).toEqual(['a    bb  c', 'ddd  e'])
})

it('escapes control characters', () => {
  expect(table(rows('\u001b[2J|x\ny'))).toEqual(['\\u{1b}[2J  x\\u{a}y'])
})

it('does not count colour codes in the width', () => {
  const red = '\u001b[31mx\u001b[39m'
  expect(table(rows(`${red}|1`, 'yy|2'), { colored: true })).toEqual([`${red}   1`, 'yy  2'])
})

it('lets a long cell shift only its own row', () => {
  expect(table(rows('a|1', 'long|2'), { minWidths: [2], maxWidths: [3] })).toEqual(['a   1', 'long  2'])
})

it('lets a single cell span all columns', () => {
  expect(table(rows('a|1', 'and 3 more'))).toEqual(['a  1', 'and 3 more'])
})
