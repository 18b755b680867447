import { describe, expect, it } from 'vitest'
import type { Finding } from '../../../sources/read/found.ts'
import { ReportFilter } from './reportable.ts'
import type { Outcome } from './outcome.ts'

const CONFLICT: Outcome = { kind: 'conflict', what: 'both-changed' }
const IN_STEP: Outcome = { kind: 'in-step' }

describe('ReportFilter', () => {
  it.each<Outcome>([
    { kind: 'created', version: 1, project: 'p' },
    { kind: 'updated', version: 2, conflict: undefined },
    { kind: 'deleted', version: 2, conflict: undefined },
    { kind: 'recorded', conflict: undefined },
    { kind: 'described' },
    { kind: 'carried-back', version: 3, fields: ['host'] },
  ])('reports each change, every time: $kind', (change) => {
    const news = new ReportFilter()
    expect([news.isNews('variable:x', change), news.isNews('variable:x', change)]).toEqual([true, true])
  })

  it.each<Outcome>([IN_STEP, { kind: 'nothing' }, { kind: 'raced' }])('never reports $kind', (quiet) => {
    expect(new ReportFilter().isNews('variable:x', quiet)).toBe(false)
  })

  it('reports a problem once per entry, until the problem changes', () => {
    const news = new ReportFilter()
    expect(news.isNews('variable:x', CONFLICT)).toBe(true)
    expect(news.isNews('variable:x', CONFLICT)).toBe(false)
    expect(news.isNews('variable:y', CONFLICT)).toBe(true)
    expect(news.isNews('variable:x', { kind: 'conflict', what: 'deleted-in-vault' })).toBe(true)
    expect(news.isNews('variable:x', { kind: 'failed', code: 'vault-denied', text: 'no' })).toBe(true)
    expect(news.isNews('variable:x', { kind: 'failed', code: 'vault-denied', text: 'no' })).toBe(false)
    expect(news.isNews('variable:x', { kind: 'left', why: 'kept' })).toBe(true)
    expect(news.isNews('variable:x', { kind: 'left', why: 'kept' })).toBe(false)
  })

  it.each<Outcome>([IN_STEP, { kind: 'updated', version: 3, conflict: undefined }])(
    'reports a problem again if it recurs after $kind',
    (between) => {
      const news = new ReportFilter()
      news.isNews('variable:x', CONFLICT)
      news.isNews('variable:x', between)
      expect(news.isNews('variable:x', CONFLICT)).toBe(true)
    },
  )

  it('reports findings that are new since the previous pass', () => {
    const news = new ReportFilter()
    const one: Finding = {
      severity: 'error',
      code: 'import-row-key-lost',
      where: 'row 1',
      id: 'x',
      text: 'lost',
      hint: undefined,
    }
    const two: Finding = { ...one, where: 'row 2' }
    expect(news.newFindings([one])).toEqual([one])
    expect(news.newFindings([one, two])).toEqual([two])
    expect(news.newFindings([two])).toEqual([])
    expect(news.newFindings([one, two])).toEqual([one])
  })
})
