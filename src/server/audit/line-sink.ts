/**
 * Writes audit lines to a device, combining many lines into one write.
 *
 * Invariant: `write` resolves only after the device has accepted the line. All lines from one event loop turn are
 * written as one batch, in order.
 *
 * If the device fails partway, `write` rejects for the whole batch, even for lines that were already written. This errs
 * on the safe side: no response is sent without an audit entry. A partly written line is terminated with a newline, so
 * that it does not corrupt the next entry.
 */
import { errorMessage } from '../../base/findings/coded-error.ts'
export interface AuditSink {
  /** Writes a line. Rejects with `AuditWriteError` if the device did not accept it. */
  write(line: string): Promise<void>
  /** Reopens the output after log rotation or an outage. @throws {AuditWriteError} if it cannot be opened. */
  reopen(): void
  /** Writes any pending lines and closes the device. */
  close(): void
}

export class AuditWriteError extends Error {
  readonly code = 'audit-write'
}

export interface LineDevice {
  /** The device's name in messages, such as `the audit log /var/log/audit.log`. */
  readonly name: string
  /**
   * Opens the output if needed. Called before each batch. Returns `same` if the output has not changed since the
   * previous batch. Otherwise, returns `whole` if the new output ends with a complete line, or `torn` if it ends
   * mid-line. Throws if the output cannot be opened.
   */
  begin(): 'same' | 'whole' | 'torn'
  /**
   * Writes some or all of the bytes from `offset` onward, and returns how many were written. Throws if it cannot write
   * any.
   */
  take(bytes: Uint8Array, offset: number): number
  reopen(): void
  close(): void
}

interface Batch {
  text: string
  readonly resolve: () => void
  readonly reject: (error: Error) => void
}

const NEWLINE = 0x0a

export function createLineSink(device: LineDevice): AuditSink {
  let waiting: Batch | undefined
  /** The outcome of the latest batch, which all of its lines share. */
  let written = Promise.resolve()
  let midLine = false
  let closed = false

  function flush(): void {
    const batch = waiting
    waiting = undefined
    if (batch === undefined) return
    try {
      if (closed) throw new Error('the device is closed')
      const held = device.begin()
      if (held !== 'same') midLine = held === 'torn'
      takeAll(Buffer.from((midLine ? '\n' : '') + batch.text))
    } catch (cause) {
      batch.reject(new AuditWriteError(`cannot write to ${device.name}: ${errorMessage(cause)}`, { cause }))
      return
    }
    batch.resolve()
  }

  function takeAll(bytes: Buffer): void {
    let offset = 0
    while (offset < bytes.length) {
      const taken = device.take(bytes, offset)
      if (taken <= 0) throw new Error('the device is not accepting more data')
      offset += taken
      midLine = bytes[offset - 1] !== NEWLINE
    }
  }

  return {
    write(line) {
      if (waiting === undefined) {
        written = new Promise((resolve, reject) => {
          waiting = { text: line, resolve, reject }
        })
        setImmediate(flush)
      } else waiting.text += line
      return written
    },
    reopen() {
      if (!closed) device.reopen()
    },
    close() {
      if (closed) return
      flush()
      closed = true
      device.close()
    },
  }
}
