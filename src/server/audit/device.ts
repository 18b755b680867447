/**
 * Creates an audit device from its settings, without opening it. The first write opens the device. To detect a failure
 * sooner, call `reopen`.
 */
import { errorMessage } from '../../base/findings/coded-error.ts'
import type { DeviceTarget } from './device-settings.ts'
import { createFileDevice } from './file-device.ts'
import { type AuditSink, AuditWriteError } from './line-sink.ts'

/** Writes a string. Resolves once it has been written, and rejects if the write fails. */
export type WriteText = (text: string) => Promise<void>

/**
 * `stdout` is undefined if the process uses its standard output for something else.
 * @throws {AuditWriteError} if this server cannot provide such a device.
 */
export function createDevice(target: DeviceTarget, stdout: WriteText | undefined): AuditSink {
  if (target.kind === 'file') return createFileDevice(target)
  if (stdout === undefined)
    throw new AuditWriteError(
      'cannot write the audit log to stdout: this server uses its standard output for something else',
    )
  return {
    write: (line) =>
      stdout(line).catch((cause: unknown) => {
        throw new AuditWriteError(`cannot write to the audit log on standard output: ${errorMessage(cause)}`, { cause })
      }),
    reopen: () => undefined,
    close: () => undefined,
  }
}
