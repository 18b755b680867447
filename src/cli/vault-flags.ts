/** Rejects the flags of `vault server` after `plenum server`. */
import { usageError } from '../base/findings/failure.ts'
import { builtInServerError } from '../core/systemd/built-in-server.ts'

/** @throws {CommandError} */
export function rejectVaultFlags([command, ...words]: readonly string[]): void {
  if (command !== 'server') return
  // The unit of a built-in server runs `plenum server -config=FILE`.
  if (words.some((word) => /^--?config\b/.test(word))) throw builtInServerError()
  // Commander would accept `-dev-tls` as `-d -e v-tls`.
  if (words.some((word) => word.startsWith('-dev')))
    throw usageError(
      "`plenum server` does not accept Vault's single-dash flags",
      'run `plenum server --help` for usage',
    )
}
