/**
 * The interface through which the clean-up reads and replaces files. The caller passes an implementation backed by the
 * disk or, in tests, by memory.
 */

export interface FileAccess {
  /** Returns the file's content. Throws the system error if the file cannot be read. */
  read(path: string): Buffer
  /**
   * Changes a file's content from `before` to `after`. The change is an atomic rename that preserves the file's mode
   * and owner. Throws FinishError 'finish-file-changed' if the current content differs from `before`. Throws the system
   * error if the file cannot be written.
   */
  replace(path: string, before: Buffer, after: Buffer): void
}

/** Checks whether an error came from a system call, such as a missing file, denied permission or a full disk. */
export function isSystemError(error: unknown): error is Error & { readonly code: string } {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' && 'syscall' in error
}
