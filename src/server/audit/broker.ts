/**
 * The audit broker sends every audit entry to every device. A request proceeds if at least one device has stored the
 * entry.
 *
 * Invariant: while a device is enabled, a request is executed only after its request entry is stored. Likewise, a
 * response is sent only after its response entry is stored. With no device, auditing is off and all requests proceed,
 * as in Vault.
 */
import { LogicalError } from '../logical/index.ts'
import { type AuditedRequest, type AuditedResponse, createEntries, type Entries, type EntryOptions } from './entry.ts'
import { createHasher, type Hasher } from './hash.ts'
import type { AuditSink } from './line-sink.ts'

/** A change in the state of an audit device. `error` is the error that the device raised. */
export type AuditEvent =
  | { readonly kind: 'audit-failed'; readonly path: string; readonly error: unknown }
  /** The device accepts entries again after a failure. */
  | { readonly kind: 'audit-recovered'; readonly path: string; readonly refused: number }

interface Device {
  readonly sink: AuditSink
  readonly hasher: Hasher
  readonly entries: Entries
  /** The number of entries that the device failed to store since its last successful write. */
  missed: number
  isFailing: boolean
}

/** The request, and optionally the response, that one write records. */
interface Stored {
  /** The number of audit entries in the write. */
  readonly count: 1 | 2
  readonly request: AuditedRequest
  readonly response?: AuditedResponse
}

export class AuditBroker {
  readonly #devices = new Map<string, Device>()
  readonly #report: (event: AuditEvent) => void
  readonly #now: () => number

  /**
   * `report` is called whenever a device fails to store an entry or cannot be opened, even if another device succeeded.
   * `now` returns Unix milliseconds.
   */
  constructor(report: (event: AuditEvent) => void, now: () => number) {
    this.#report = report
    this.#now = now
  }

  get enabled(): boolean {
    return this.#devices.size > 0
  }

  add(name: string, sink: AuditSink, salt: Buffer, options: EntryOptions): void {
    const hasher = createHasher(salt)
    const entries = createEntries(hasher, options)
    this.#devices.set(name, { sink, hasher, entries, missed: 0, isFailing: false })
  }

  /**
   * Adds a placeholder for a device that cannot be created. The placeholder counts as enabled but fails every write. If
   * no other device works, the server therefore rejects requests instead of serving them unaudited.
   */
  addRefusing(name: string, error: Error): void {
    const sink: AuditSink = {
      write: () => Promise.reject(error),
      reopen() {
        throw error
      },
      close: () => undefined,
    }
    const options: EntryOptions = { hmacAccessor: true, elideListResponses: false }
    this.add(name, sink, Buffer.alloc(0), options)
  }

  remove(name: string): void {
    const device = this.#devices.get(name)
    this.#devices.delete(name)
    device?.sink.close()
  }

  has(name: string): boolean {
    return this.#devices.has(name)
  }

  /** Writes a test entry to verify that a new device works. @throws the device's error. */
  async test(name: string): Promise<void> {
    const device = this.#devices.get(name)
    await device?.sink.write(device.entries.test(this.#now()))
  }

  /** Reopens every device's output (on SIGHUP). A failure is reported and does not affect the other devices. */
  reopen(): void {
    for (const [name, device] of this.#devices) {
      try {
        device.sink.reopen()
      } catch (error) {
        this.#fail(name, device, error)
      }
    }
  }

  /**
   * Records that an enabled device could not be opened. The device stays enabled, and every write tries to open it
   * again.
   */
  failed(name: string, error: unknown): void {
    const device = this.#devices.get(name)
    if (device !== undefined) this.#fail(name, device, error)
  }

  /** Hashes `input` with a device's salt, for `sys/audit-hash`. Returns `undefined` if the device does not exist. */
  hash(name: string, input: string): string | undefined {
    return this.#devices.get(name)?.hasher.text(input)
  }

  /** Stores a request entry. @throws {LogicalError} `internal`, if no device stored it. */
  request(request: AuditedRequest, error: string | undefined): Promise<void> {
    return this.#store({ count: 1, request }, ({ entries }) => entries.request(request, error))
  }

  /** Stores a response entry. @throws {LogicalError} `internal`, if no device stored it. */
  response(request: AuditedRequest, response: AuditedResponse, error: string | undefined): Promise<void> {
    return this.#store({ count: 1, request, response }, ({ entries }) => entries.response(request, response, error))
  }

  /**
   * Stores the request and response entries in one write, for a request without side effects. The caller must await
   * this write before it sends the response.
   * @throws {LogicalError} `internal`, if no device stored the entries.
   */
  exchange(
    request: AuditedRequest,
    refusal: string | undefined,
    response: AuditedResponse,
    error: string | undefined,
  ): Promise<void> {
    return this.#store({ count: 2, request, response }, ({ entries }) =>
      entries.exchange(request, refusal, response, error),
    )
  }

  close(): void {
    for (const name of this.#devices.keys()) this.remove(name)
  }

  async #store(what: Stored, line: (device: Device) => string): Promise<void> {
    if (this.#devices.size === 0) return
    const writes: Promise<boolean>[] = []
    for (const [name, device] of this.#devices) writes.push(this.#storeOn(name, device, what, line))
    let isStored = false
    for (const write of writes) if (await write) isStored = true
    if (!isStored) throw new LogicalError('internal', 'internal error', 'wrapped')
  }

  async #storeOn(
    name: string,
    device: Device,
    { count, request, response }: Stored,
    line: (device: Device) => string,
  ): Promise<boolean> {
    try {
      const long = device.entries.prepare(request, response)
      if (long !== undefined) await long
      await device.sink.write(line(device))
      if (device.isFailing) this.#recover(name, device)
      return true
    } catch (error) {
      device.missed += count
      this.#fail(name, device, error)
      return false
    }
  }

  #fail(name: string, device: Device, error: unknown): void {
    device.isFailing = true
    this.#report({ kind: 'audit-failed', path: name, error })
  }

  #recover(name: string, device: Device): void {
    const refused = device.missed
    device.missed = 0
    device.isFailing = false
    this.#report({ kind: 'audit-recovered', path: name, refused })
  }
}
