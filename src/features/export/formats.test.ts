import { describe, expect, it } from 'vitest'
import { sensitive } from '../../base/sensitive/index.ts'
import type { EnvFormat } from '../services/index.ts'
import { formatItems } from './formats.ts'

function dotenv(variables: Record<string, string>, quoting?: EnvFormat): string[] {
  const items = Object.entries(variables).map(
    ([id, value]) => ({ kind: 'variable', id, project: undefined, value: sensitive(value) }) as const,
  )
  const { text, leftOut } = formatItems(items, 'dotenv', quoting)
  return [...text.reveal().split('\n').slice(1), ...leftOut.map(({ id, reason }) => `${id}: ${reason}`)]
}

describe('dotenv', () => {
  it('writes one line for ids that differ only in case, or none if their values differ', () => {
    expect(dotenv({ a: '1', A: '1' })).toEqual(["AIRFLOW_VAR_A='1'"])
    expect(dotenv({ ab: '1', AB: '1', Ab: '2' })).toEqual([
      'ab: the entry Ab would also be exported as AIRFLOW_VAR_AB, but has a different value',
      'AB: the entry Ab would also be exported as AIRFLOW_VAR_AB, but has a different value',
      'Ab: the entry ab would also be exported as AIRFLOW_VAR_AB, but has a different value',
    ])
  })

  it('allows dots and dashes in names only for Compose', () => {
    expect(dotenv({ 'a.b-c': '1' })).toEqual([expect.stringMatching(/^a.b-c: its id is not valid/)])
    expect(dotenv({ 'a.b-c': '1', 'a=b': '2' }, 'compose')).toEqual([
      'AIRFLOW_VAR_A.B-C="1"',
      expect.stringMatching(/^a=b: its id is not valid/),
    ])
  })

  it('requires a dialect for a value that dotenv parsers would read differently', () => {
    expect(dotenv({ a: "it's $5" })).toEqual([
      expect.stringMatching(/^a: python-dotenv, Docker Compose and shells need different quoting for its value/),
    ])
    expect(dotenv({ a: "it's $5" }, 'shell')).toEqual([String.raw`export AIRFLOW_VAR_A='it'\''s $5'`])
  })

  it.each(['a\0b', 'x'.repeat(70_000)])('omits a value that an environment variable cannot contain (%#)', (value) => {
    expect(dotenv({ a: value }, 'shell')).toEqual([expect.stringMatching(/^a: its value is larger than 64 KiB or/)])
  })
})
