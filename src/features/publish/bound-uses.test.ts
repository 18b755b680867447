import { expect, it } from 'vitest'
import { boundUses } from './bound-uses.ts'

const use = (line: number, dags: string[]) => ({ file: 'dags/helpers.py', line, dags })
const names = (count: number, start = 'dag') => Array.from({ length: count }, (_, at) => `${start}${at}`)

it('keeps a short list of uses in full', () => {
  expect(boundUses([], [])).toEqual({})
  expect(boundUses([use(1, ['a'])], [use(2, [])])).toEqual({
    uses: [use(1, ['a']), { ...use(2, []), isPossible: true }],
  })
})

it('truncates a long list of uses, and counts each DAG once', () => {
  const certain = Array.from({ length: 60 }, (_, line) => use(line, names(500)))
  const { uses = [], useTotals } = boundUses(certain, [use(1, [...names(500), ...names(7, 'other')])])
  expect(useTotals).toEqual({ uses: 61, dags: 500, possibleDags: 7 })
  expect(uses.map(({ dags }) => dags.length)).toEqual([200, 10])
})
