/** Writes a file atomically, by writing a temporary file next to it and renaming it into place. */
import { rmSync } from 'node:fs'
import { CommandError, systemHint } from '../findings/failure.ts'

/**
 * Calls `write` with a temporary path. `write` must create the file at that path and rename it to `path`. If it fails,
 * the temporary file is deleted.
 * @throws {CommandError} 'file-unwritable', with `named` as the file name, because the system's error for a full disk
 * does not include one.
 */
export function writeAtomically(path: string, write: (temporary: string) => void, named: string = path): void {
  const temporary = `${path}.${process.pid}.new`
  try {
    write(temporary)
  } catch (cause) {
    rmSync(temporary, { force: true })
    const why = cause instanceof Error ? cause.message : String(cause)
    const hint = systemHint(cause)
    throw new CommandError('file-unwritable', `cannot write ${named}: ${why}`, {
      cause,
      ...(hint === undefined ? {} : { hint }),
    })
  }
}
