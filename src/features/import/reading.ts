/** Converts operating system errors from reading an import's files or folders into a clear message. */
import { ImportError } from '../../sources/read/index.ts'
import { systemHint } from '../../base/findings/failure.ts'

/**
 * Calls `read`, and converts an operating system error into an `ImportError` that names `path`. Other errors are
 * rethrown.
 * @throws {ImportError} 'import-unreadable'
 */
export function reading<T>(path: string, read: () => T): T {
  try {
    return read()
  } catch (cause) {
    if (!(cause instanceof Error && 'syscall' in cause)) throw cause
    throw new ImportError('import-unreadable', `${path} cannot be read: ${cause.message}`, {
      hint: systemHint(cause) ?? 'check that the path is correct',
      cause,
    })
  }
}
