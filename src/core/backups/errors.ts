/** What goes wrong with a backup. The advice for each code is in `base/findings/backup.ts`. */
import type { FindingCode } from '../../base/findings/index.ts'

export class BackupError extends Error {
  readonly code: FindingCode
  constructor(code: FindingCode, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause })
    this.code = code
  }
}
