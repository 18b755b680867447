import { expect, it, vi } from 'vitest'
import { Deadline } from './deadline.ts'

it('lets many calls share one signal without triggering a Node warning', () => {
  const warn = vi.spyOn(process, 'emitWarning')
  const { signal } = new AbortController()
  for (const deadline of Array.from({ length: 50 }, () => new Deadline(0, signal, 0))) deadline.dispose()
  expect(warn).not.toHaveBeenCalled()
  warn.mockRestore()
})
