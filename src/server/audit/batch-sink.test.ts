import { describe, expect, it } from 'vitest'
import { type BatchDevice, createBatchSink } from './batch-sink.ts'
import { AuditWriteError } from './line-sink.ts'

/** Returns a fake device whose deliveries stay pending until the test finishes them, with or without an error. */
function device() {
  const deliveries: { readonly lines: readonly string[]; finish(error?: Error): void }[] = []
  const calls: string[] = []
  const to: BatchDevice = {
    name: 'it',
    send: (lines) =>
      new Promise((resolve, reject) => {
        deliveries.push({ lines, finish: (error) => (error === undefined ? resolve() : reject(error)) })
      }),
    reopen: () => void calls.push('reopen'),
    close: () => void calls.push('close'),
  }
  return { to, deliveries, calls }
}

const turn = () => new Promise(setImmediate)

describe('a batch sink', () => {
  it('batches lines while a delivery is in progress, and keeps their order', async () => {
    const { to, deliveries } = device()
    const sink = createBatchSink(to)
    const first = [sink.write('a\n'), sink.write('b\n')]
    await turn()
    const second = [sink.write('c\n'), sink.write('d\n')]
    await turn()
    expect(deliveries.map(({ lines }) => lines)).toEqual([['a\n', 'b\n']])
    deliveries[0]?.finish()
    await Promise.all(first)
    expect(deliveries.map(({ lines }) => lines)).toEqual([
      ['a\n', 'b\n'],
      ['c\n', 'd\n'],
    ])
    deliveries[1]?.finish()
    await Promise.all(second)
  })

  it('S44: rejects every line of a failed delivery, but none of the next one', async () => {
    const { to, deliveries } = device()
    const sink = createBatchSink(to)
    const failing = Promise.allSettled([sink.write('a\n'), sink.write('b\n')])
    await turn()
    const next = sink.write('c\n')
    deliveries[0]?.finish(new Error('gone'))
    const outcomes = await failing
    for (const outcome of outcomes) {
      expect(outcome).toMatchObject({
        status: 'rejected',
        reason: { code: 'audit-write', message: 'cannot write to it: gone' },
      })
    }
    deliveries[1]?.finish()
    await next
  })

  it('flushes pending lines when it closes, and rejects later writes', async () => {
    const { to, deliveries, calls } = device()
    const sink = createBatchSink(to)
    const write = sink.write('a\n')
    sink.close()
    sink.close()
    sink.reopen()
    await expect(sink.write('b\n')).rejects.toBeInstanceOf(AuditWriteError)
    await turn()
    expect(calls).toEqual([])
    deliveries[0]?.finish()
    await write
    await turn()
    expect(calls).toEqual(['close'])
  })

  it('closes immediately when no delivery is in progress', () => {
    const { to, calls } = device()
    const sink = createBatchSink(to)
    sink.reopen()
    sink.close()
    expect(calls).toEqual(['reopen', 'close'])
  })
})
