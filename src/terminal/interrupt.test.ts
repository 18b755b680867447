import { EventEmitter } from 'node:events'
import { describe, expect, it } from 'vitest'
import { watchInterruption } from './interrupt.ts'

class FakeProcess extends EventEmitter {
  status: number | undefined
  exit(status: number): never {
    this.status = status
    return undefined as never
  }
}

describe('an interruption', () => {
  it.each(['SIGINT', 'SIGTERM', 'SIGHUP'])('by %s aborts, with a hint on how to continue', async (name) => {
    const process = new FakeProcess()
    const { signal, arrived } = watchInterruption(process)
    expect(signal.aborted).toBe(false)
    process.emit(name)
    await arrived
    expect(signal.reason).toMatchObject({ code: 'interrupted', hint: expect.stringContaining('run the command again') })
    expect(process.status).toBeUndefined()
  })

  it('exits the process immediately on a second signal', () => {
    const process = new FakeProcess()
    watchInterruption(process)
    process.emit('SIGINT')
    process.emit('SIGINT')
    expect(process.status).toBe(130)
  })

  it('is not triggered by SIGHUP in a server that reopens its logs on that signal', () => {
    const process = new FakeProcess()
    let hangups = 0
    const { signal, release } = watchInterruption(process, () => {
      hangups += 1
    })
    process.emit('SIGHUP')
    process.emit('SIGHUP')
    expect([hangups, signal.aborted, process.status]).toEqual([2, false, undefined])
    process.emit('SIGTERM')
    expect(signal.aborted).toBe(true)
    release()
    expect(process.listenerCount('SIGHUP')).toBe(0)
  })

  it('is no longer handled after `release`', () => {
    const process = new FakeProcess()
    watchInterruption(process).release()
    expect(['SIGINT', 'SIGTERM', 'SIGHUP'].map((name) => process.listenerCount(name))).toEqual([0, 0, 0])
  })
})
