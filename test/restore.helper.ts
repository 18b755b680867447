/** Restores timers, mocks and environment variables after each test file, because test files share workers. */
import { afterAll, vi } from 'vitest'

afterAll(() => {
  vi.useRealTimers().restoreAllMocks().unstubAllEnvs()
})
