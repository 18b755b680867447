import { expect, it } from 'vitest'
import * as z from 'zod'
import { listOf, parseStoredJson } from './stored.ts'

const listed = (item: string, count: number): string => `[${Array.from({ length: count }, () => item).join(',')}]`

it('parses a long list of minimal findings, and rejects text that needs many times its size in memory', () => {
  expect(parseStoredJson(listed('{"file":"a","code":"abc","id":""}', 100_000))).toHaveLength(100_000)
  for (const text of [listed('{}', 200_000), listed('0', 200_000), `${'['.repeat(200_000)}${']'.repeat(200_000)}`, '{'])
    expect(parseStoredJson(text)).toBeUndefined()
})

it('reports only the first invalid item of a list', () => {
  const numbers = listOf(z.number())
  expect(numbers.parse([1, 2])).toEqual([1, 2])
  expect(numbers.safeParse([1, 'a', 'b']).error?.issues).toMatchObject([{ message: 'item 1 is invalid' }])
  expect(numbers.safeParse({}).success).toBe(false)
})
