/**
 * How this folder reads and replaces files. The caller passes an implementation: the disk, or files in memory for a
 * test.
 */

export interface FileAccess {
  /** Throws the system's error when it cannot be read. */
  read(path: string): Buffer
  /**
   * Replaces the content `before` with `after`, completely or not at all: a new file is renamed over the old one, with
   * the old one's mode and owner. Throws FinishError 'finish-file-changed' when the content is not `before`, and the
   * system's error when the file cannot be written.
   */
  replace(path: string, before: Buffer, after: Buffer): void
}

/** The system refused: a missing file, no permission, no room. */
export function isSystemError(error: unknown): error is Error & { readonly code: string } {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' && 'syscall' in error
}
