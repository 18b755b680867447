import { describe, expect, it } from 'vitest'
import type { ChangeResult } from '../apply/index.ts'
import { summarizeResults } from './execute-plan.ts'

const result = (id: string, rest: Pick<ChangeResult, 'status'> & Partial<ChangeResult>): ChangeResult => ({
  kind: 'variable',
  address: `variable:${id}`,
  action: 'create',
  ...rest,
})

describe('the summary of results', () => {
  const results = [
    result('a', { status: 'applied', version: 1 }),
    result('b', { status: 'drifted', reason: 'somebody wrote it' }),
    result('c', { status: 'failed', error: Object.assign(new Error('403'), { code: 'vault-denied' }) }),
    result('d', { status: 'skipped', reason: 'the mount was not made' }),
  ]

  it('includes the reason for each change that was not applied, and any hint', () => {
    const { done, notDone, left } = summarizeResults(results, 1.4, false)
    expect(done).toEqual([{ action: 'create', address: 'variable:a' }])
    expect(notDone.map(({ status, message }) => `${status}: ${message}`)).toEqual([
      'drifted: somebody wrote it',
      'failed: 403',
      'skipped: the mount was not made',
    ])
    expect(notDone[1]?.hint).toContain('VAULT_TOKEN')
    expect(left).toBe(0)
  })

  it('counts the changes skipped after an interruption without listing them', () => {
    const { notDone, left } = summarizeResults(results, 0, true)
    expect([notDone.length, left]).toEqual([2, 1])
  })

  it('contains no error objects, so it can be sent to another process', () => {
    expect(JSON.stringify(summarizeResults(results, 0, false))).not.toContain('"error"')
  })
})
