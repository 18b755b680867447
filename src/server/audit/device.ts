/**
 * Creates an audit device from its settings, without opening it. The first write opens the device. To detect a failure
 * sooner, call `reopen`.
 */
import { dirname } from 'node:path'
import type { DeviceTarget } from './device-settings.ts'
import type { DiskReserves } from './disk-reserve.ts'
import { createFileDevice } from './file-device.ts'
import { type AuditSink, AuditWriteError } from './line-sink.ts'
import { createSocketDevice } from './socket-device.ts'
import { createDiscardDevice, createStdoutDevice, type WriteText } from './special-files.ts'
import { createSyslogDevice } from './syslog-device.ts'

/** The resources that the server provides to its audit devices. */
export interface AuditDeviceContext {
  /**
   * Writes to standard output. `undefined` if stdout is used for something else, in which case a stdout device cannot
   * be enabled.
   */
  readonly stdout: WriteText | undefined
  readonly reserves: DiskReserves
}

/** Creates the device for `target`. @throws {AuditWriteError} if this server cannot provide such a device. */
export function createDevice(target: DeviceTarget, { stdout, reserves }: AuditDeviceContext): AuditSink {
  switch (target.kind) {
    case 'file':
      return createFileDevice({
        path: target.path,
        reserve: reserves.of(dirname(target.path)),
        ...(target.mode === undefined ? {} : { mode: target.mode }),
      })
    case 'stdout':
      if (stdout === undefined)
        throw new AuditWriteError(
          'cannot write the audit log to stdout: this server uses its standard output for something else',
        )
      return createStdoutDevice(stdout)
    case 'discard':
      return createDiscardDevice()
    case 'socket':
      return createSocketDevice(target)
    case 'syslog':
      return createSyslogDevice(target)
  }
}
