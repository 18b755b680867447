/** Backup errors. The advice for each error code is in `base/findings/backup.ts`. */
import { CommandError, messageOf } from '../../base/findings/failure.ts'
import type { FindingCode } from '../../base/findings/index.ts'

export class BackupError extends Error {
  readonly code: FindingCode
  constructor(code: FindingCode, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause })
    this.code = code
  }
}

/** Formats any error as one line, for operations that continue after one part has failed. */
export function reasonOf(error: unknown): string {
  const text = messageOf(error)
  return error instanceof CommandError && error.hint !== undefined ? `${text} (${error.hint})` : text
}

export function refuseDamagedRecord(path: string): never {
  throw new BackupError('backup-format', `${path} is not a valid backup record (expected format version 1)`)
}
