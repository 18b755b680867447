import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { readSummaryRecord } from '../../hub/connection-summary.ts'
import { parseChangeList } from '../store/index.ts'
import { parsePart } from './schema.ts'

const sample = (name: string) =>
  readFileSync(join(import.meta.dirname, '../../../test/older-hubs/index-1', name), 'utf8')

it('reads an index, a change list and a summary of format 1', () => {
  expect(parsePart(sample('index.json'))).toEqual(JSON.parse(sample('index.json')))
  expect(parseChangeList(sample('changes.json'))).toEqual([{ path: 'airflow/connections/trading/warehouse', since: 4 }])
  const marks = JSON.parse(sample('custom_metadata.json'))
  const summary = { type: 'postgres', host: 'db.example.com', port: 5432 }
  expect(readSummaryRecord(marks, { version: 2, at: 1_798_317_600_123 })).toEqual(summary)
  expect(readSummaryRecord(marks, { version: 2, at: 1_798_317_600_124 })).toBeUndefined()
})

it.each([
  ['"format": 1', '"format": 2'],
  ['"parts": 1', '"parts": 1000000'],
  ['"rotatedAt": 1798317600123', '"rotatedAt": 9e15'],
  ['"dags": ["orders"]', '"dags": "orders"'],
])('rejects an index in which %s is replaced with %s', (old, now) => {
  expect(parsePart(sample('index.json').replace(old, now))).toBeUndefined()
})
