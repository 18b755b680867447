/**
 * Writes audit lines in batches to an asynchronous device, such as a socket or another process.
 *
 * Invariant: `write` resolves only after the device has accepted the line. Lines that arrive while a batch is being
 * sent are queued for the next one, so a slower device gets larger batches. If a delivery fails, all its lines are
 * rejected, and the next delivery starts fresh.
 */
import { type AuditSink, AuditWriteError, rejectAll, type WaitingLine } from './line-sink.ts'

export interface BatchDevice {
  /** The device's name in messages, such as `the audit socket tcp localhost:9090`. */
  readonly name: string
  /**
   * Resolves when the device has accepted all lines, and rejects if any line is unconfirmed. Never called concurrently.
   * Must not hang.
   */
  send(lines: readonly string[]): Promise<void>
  /** Resets the device, so that the next delivery opens it again. */
  reopen(): void
  close(): void
}

export function createBatchSink(device: BatchDevice): AuditSink {
  let waiting: WaitingLine[] = []
  let busy = false
  let closed = false

  async function deliver(): Promise<void> {
    while (waiting.length > 0) {
      const batch = waiting
      waiting = []
      try {
        // oxlint-disable-next-line no-await-in-loop -- one delivery at a time keeps the order
        await device.send(batch.map(({ line }) => line))
        for (const { resolve } of batch) resolve()
      } catch (cause) {
        rejectAll(batch, device, cause)
      }
    }
    busy = false
    if (closed) device.close()
  }

  return {
    write(line) {
      if (closed) return Promise.reject(new AuditWriteError(`cannot write to ${device.name}: the device is closed`))
      return new Promise((resolve, reject) => {
        waiting.push({ line, resolve, reject })
        if (busy) return
        busy = true
        setImmediate(() => void deliver())
      })
    },
    reopen() {
      if (!closed) device.reopen()
    },
    close() {
      if (closed) return
      closed = true
      if (!busy) device.close()
    },
  }
}
