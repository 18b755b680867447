/** Test files share their workers. After each file, this undoes what it may have left for the next one. */
import { afterAll, vi } from 'vitest'

afterAll(() => {
  vi.useRealTimers().restoreAllMocks().unstubAllEnvs()
})
