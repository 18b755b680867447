/** Writes a file whole or not at all: under a temporary name beside it, which is then renamed. */
import { rmSync } from 'node:fs'
import { CommandError, systemHint } from '../findings/failure.ts'

/**
 * `write` gets the temporary path, writes the file there and renames it to `path`. If it fails, the temporary file is
 * removed.
 * @throws {CommandError} 'file-unwritable' with the name `named`, because the system's own error for a full disk has
 * none.
 */
export function writeWhole(path: string, write: (beside: string) => void, named: string = path): void {
  const beside = `${path}.${process.pid}.new`
  try {
    write(beside)
  } catch (cause) {
    rmSync(beside, { force: true })
    const why = cause instanceof Error ? cause.message : String(cause)
    const hint = systemHint(cause)
    throw new CommandError('file-unwritable', `${named} cannot be written: ${why}`, {
      cause,
      ...(hint === undefined ? {} : { hint }),
    })
  }
}
