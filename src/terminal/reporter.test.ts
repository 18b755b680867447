import { expect, it } from 'vitest'
import type { ServerEvent } from '../server/index.ts'
import { createReporter } from './reporter.ts'

function plant() {
  const told: string[] = []
  const clock = { now: 0 }
  const note = (message: string) => void told.push(message)
  const tell = createReporter(
    { fail: note, warn: note, annotate: () => undefined, quiet: true, io: process },
    () => clock.now,
  )
  return { told, clock, server: (event: ServerEvent) => tell({ kind: 'server', event }) }
}

const full = Object.assign(new Error('no space left'), { code: 'ENOSPC' })

it('reports errors from the in-process server', () => {
  const { told, server } = plant()
  server({ kind: 'internal-error', error: full, requestId: 'r' })
  server({ kind: 'audit-failed', path: 'file/', error: full })
  server({ kind: 'audit-recovered', path: 'file/', refused: 2 })
  expect(told).toEqual([
    'internal error: no space left',
    'audit device file/ cannot write entries, so requests are rejected unless another device records them: no space left',
    'audit device file/ has recovered; requests made during the failure are missing from its log',
  ])
})

it('reports the same message at most once a minute', () => {
  const { told, clock, server } = plant()
  for (clock.now = 0; clock.now <= 120_000; clock.now += 1000) {
    server({ kind: 'audit-failed', path: 'file/', error: full })
  }
  expect(told).toHaveLength(3)
})
