import { describe, expect, it } from 'vitest'
import type { ApplyResult, NotDone } from '../core/apply/result.ts'
import { applySummary, notDoneLines, problemLines } from './apply-output.ts'
import { PLAIN } from './screen.ts'

const applied = (done: ApplyResult['done'], rest: Partial<ApplyResult> = {}): ApplyResult => ({
  done,
  notDone: [],
  left: 0,
  milliseconds: 412,
  ...rest,
})
const failed: NotDone = {
  action: 'update',
  address: 'connection:x',
  status: 'failed',
  message: '403 permission denied',
  hint: 'use another token',
}

describe('the summary of applied changes', () => {
  it('reports when there was nothing to do', () => {
    expect(applySummary(applied([]))).toBe('no changes')
  })

  it('counts by kind when everything was created', () => {
    const done = ['mount:secret', 'policy:a', 'policy:b', 'connection:x'].map((address) => ({
      action: 'create' as const,
      address,
    }))
    expect(applySummary(applied(done))).toBe('4 of 4 created: 1 mount, 2 policies, 1 connection (0.4 s)')
  })

  it('counts by action when the actions are mixed', () => {
    const done = [
      { action: 'create' as const, address: 'variable:a' },
      { action: 'update' as const, address: 'variable:b' },
      { action: 'delete' as const, address: 'variable:c' },
    ]
    expect(applySummary(applied(done, { notDone: [failed], left: 1 }))).toBe(
      '3 of 5 applied: 1 created, 1 changed, 1 deleted (0.4 s)',
    )
  })

  it('reports when no change succeeded', () => {
    expect(applySummary(applied([], { notDone: [failed] }))).toBe('0 of 1 applied (0.4 s)')
  })
})

it('a change that was not made is shown with its reason and a hint', () => {
  expect(
    notDoneLines([failed, { ...failed, status: 'drifted', hint: undefined, message: 'changed meanwhile' }], PLAIN),
  ).toEqual([
    'x connection  x  403 permission denied',
    `${' '.repeat(17)}use another token`,
    '! connection  x  changed meanwhile',
  ])
})

it('a hint that consecutive lines share is shown once, after the last line', () => {
  const problem = (id: string, hint: string) => ({ address: `secret:${id}`, message: 'gone', hint })
  expect(problemLines([problem('a', 'one\ntwo'), problem('b', 'one\ntwo'), problem('c', 'three')], '!', PLAIN)).toEqual(
    [
      '! secret      a  gone',
      '! secret      b  gone',
      `${' '.repeat(17)}one`,
      `${' '.repeat(17)}two`,
      '! secret      c  gone',
      `${' '.repeat(17)}three`,
    ],
  )
})
