/** Turns errors of the operating system about a file or folder that an import reads into one clear message. */
import { ImportError } from '../../sources/read/index.ts'
import { systemHint } from '../../base/findings/failure.ts'

/**
 * `path` is shown as it was given. Any other error that `read` throws is passed on. @throws {ImportError}
 * 'import-unreadable'
 */
export function reading<T>(path: string, read: () => T): T {
  try {
    return read()
  } catch (cause) {
    if (!(cause instanceof Error && 'syscall' in cause)) throw cause
    throw new ImportError('import-unreadable', `${path} cannot be read: ${cause.message}`, {
      hint: systemHint(cause) ?? 'is the path right?',
      cause,
    })
  }
}
