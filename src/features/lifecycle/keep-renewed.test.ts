import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { CommandError } from '../../base/findings/failure.ts'
import { keepRenewed } from './keep-renewed.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const lasting = (ms, method = 'password') => ({ method, expiresAt: Date.now() + ms })
const refused = () => Promise.reject(new CommandError('token-missing', 'no token'))

it('renews a login before it expires, until it is stopped', async () => {
  const refresh = vi.fn(async () => lasting(60_000))
  const stop = keepRenewed({ identity: lasting(60_000), refresh }, { tell: () => undefined })
  await vi.advanceTimersByTimeAsync(59_000)
  expect(refresh).toHaveBeenCalledTimes(2)
  await stop()
  expect(vi.getTimerCount()).toBe(0)
})

it('warns once about a lost login, and picks up a new one', async () => {
  const [refresh, tell] = [vi.fn(refused), vi.fn()]
  const stop = keepRenewed({ identity: lasting(3000), refresh }, { tell })
  await vi.advanceTimersByTimeAsync(60_000)
  expect(tell.mock.calls).toMatchObject([[{ text: expect.stringContaining('no token') }]])
  refresh.mockResolvedValueOnce(lasting(3000))
  await vi.advanceTimersByTimeAsync(60_000)
  expect(tell).toHaveBeenCalledTimes(2)
  await stop()
})

it('does not retry a rejected secret ID', async () => {
  const refresh = vi.fn(refused)
  const stop = keepRenewed({ identity: lasting(3000, 'approle'), refresh }, { tell: () => undefined })
  await vi.advanceTimersByTimeAsync(600_000)
  expect(refresh).toHaveBeenCalledTimes(1)
  await stop()
})
