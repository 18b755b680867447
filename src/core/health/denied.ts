/** Tells a missing permission, which leaves a check undone, from a failure. */
import { CommandError } from '../../base/findings/failure.ts'
import { VaultError } from '../../vault/index.ts'

export function isDenied(error: unknown): boolean {
  return (
    (error instanceof VaultError || error instanceof CommandError) &&
    ['vault-denied', 'entry-denied'].includes(error.code)
  )
}

/** A rejection handler that turns a missing permission into undefined. */
export function ifDenied(error: unknown): undefined {
  if (!isDenied(error)) throw error
}
