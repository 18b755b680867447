import { describe, expect, it } from 'vitest'
import { KeyedMutex } from './turns.ts'

const later = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

describe('KeyedMutex', () => {
  it('runs tasks with the same key in sequence, and tasks with different keys concurrently', async () => {
    const turns = new KeyedMutex()
    const log: string[] = []
    const work = (name: string) => async () => {
      log.push(`${name} begins`)
      await later()
      log.push(`${name} ends`)
    }
    await Promise.all([turns.run('a', work('a1')), turns.run('a', work('a2')), turns.run('b', work('b1'))])
    expect(log.indexOf('a1 ends')).toBeLessThan(log.indexOf('a2 begins'))
    expect(log.indexOf('b1 begins')).toBeLessThan(log.indexOf('a1 ends'))
  })

  it('passes an error only to the caller whose task failed', async () => {
    const turns = new KeyedMutex()
    const failing = turns.run('a', () => Promise.reject(new Error('mine')))
    const next = turns.run('a', () => 'fine')
    await expect(failing).rejects.toThrow('mine')
    expect(await next).toBe('fine')
  })
})
