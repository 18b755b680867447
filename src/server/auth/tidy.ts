/** The `tidy` endpoint of an auth method. Allows one run at a time and returns Vault's responses. */
import type { LogicalResponse } from '../logical/index.ts'

export function tidyHandler(work: () => Promise<unknown>): () => Promise<LogicalResponse> {
  let tidying = false
  return async () => {
    if (tidying) return { kind: 'accepted', warnings: ['Tidy operation already in progress.'] }
    tidying = true
    try {
      await work()
    } finally {
      tidying = false
    }
    return { kind: 'accepted', warnings: ['Tidy operation successfully started.'] }
  }
}
