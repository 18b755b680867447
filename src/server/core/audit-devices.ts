/**
 * The persisted table of enabled audit devices. Each device has its own salt.
 *
 * A device must accept a test entry before it is enabled, unless the caller skips the test. If all enabled devices fail
 * to open, the server stays sealed. A missing disk therefore cannot make the server run unaudited. If only some fail,
 * the server reports them and retries them for every entry, as in Vault.
 *
 * Files must be inside the audit folders configured at startup. Otherwise, a caller could write to arbitrary files
 * (security statement S13).
 *
 * Relative paths are stored as written, and are resolved against the first audit folder when they are used. They
 * therefore keep working if that folder is moved along with the store.
 */
import { dirname, isAbsolute, relative, resolve } from 'node:path'
import {
  type AuditBroker,
  AuditWriteError,
  createDevice,
  type DeviceSettings,
  readDeviceSettings,
  type WriteText,
} from '../audit/index.ts'
import type { AuditDeviceView, AuditPort } from '../engines/system/index.ts'
import { invalidRequest } from '../logical/index.ts'
import type { Storage } from '../storage/index.ts'
import { KeyedMutex } from '../../base/concurrency/index.ts'
import type { Report } from './events.ts'
import { errorMessage } from '../../base/findings/coded-error.ts'

/** Stored at `core/audit` as `{"version":1,"devices":[StoredDevice, ...]}`. The salt is hex-encoded. */
interface StoredDevice extends AuditDeviceView {
  readonly salt: string
}
const TABLE_KEY = 'audit'

/** The host process's resources and limits for audit devices. */
export interface AuditEnvironment {
  /** Standard output, for `file_path=stdout`. If omitted, stdout devices are unavailable. */
  readonly stdout?: WriteText
  /**
   * Folders in which audit files are forbidden, such as the server's data folder. Takes precedence over the allowed
   * audit folders. Default: none.
   */
  readonly keepOut?: readonly string[]
  /**
   * Set if the store is a throwaway copy of another server's store. The stored devices belong to that server, so they
   * are never opened. Default: false.
   */
  readonly isCopy?: boolean
}

export interface AuditDevicesOptions {
  readonly storage: Storage
  readonly broker: AuditBroker
  /** Absolute paths of the allowed audit folders. If empty, no file device can be enabled. */
  readonly folders: readonly string[]
  readonly place: AuditEnvironment
  readonly random: (bytes: number) => Buffer
  readonly report: Report
}

export interface AuditDevices extends AuditPort {
  /** Opens the stored devices. @throws {AuditWriteError} if devices are enabled but none can be opened. */
  load(): void
}

export function createAuditDevices({
  storage,
  broker,
  folders,
  place,
  random,
  report,
}: AuditDevicesOptions): AuditDevices {
  const { stdout, keepOut = [] } = place
  const devices = new Map<string, StoredDevice>()
  // Changes run one at a time, because all audit devices are stored in a single document.
  const turns = new KeyedMutex()

  /**
   * Registers a device with the broker and opens it.
   * @throws {AuditWriteError} if it cannot be opened. The device stays registered.
   */
  function start({ path, salt }: StoredDevice, { target, entries }: DeviceSettings): void {
    const sink = createDevice(located(target, folders), stdout)
    broker.add(path, sink, Buffer.from(salt, 'hex'), entries)
    sink.reopen()
  }

  /**
   * A store from another server may have devices that this one cannot serve: a socket, syslog, or a file elsewhere. If
   * standard output is free, their entries go there, so that the store opens and is still audited.
   */
  function storedSettings({ path, type, options }: StoredDevice): DeviceSettings {
    const settings = type === 'file' || stdout === undefined ? readDeviceSettings(type, options) : undefined
    if (settings !== undefined && (stdout === undefined || isAllowed(settings.target, folders))) return settings
    report({ kind: 'audit-redirected', path })
    return readDeviceSettings('file', { file_path: 'stdout' })
  }

  /**
   * Registers and opens a previously enabled device. If opening fails, the device stays registered and the error is
   * returned.
   */
  function restart(device: StoredDevice): AuditWriteError | undefined {
    try {
      start(device, storedSettings(device))
      return undefined
    } catch (cause) {
      const error = cause instanceof AuditWriteError ? cause : unusable(device.path, cause)
      // A device with invalid settings cannot be created, but it must still count as enabled. Register a placeholder
      // that fails every write.
      if (!broker.has(device.path)) broker.addRefusing(device.path, error)
      return error
    }
  }

  function save(): Promise<void> {
    const value = Buffer.from(JSON.stringify({ version: 1, devices: [...devices.values()] }))
    return storage.commit([{ kind: 'put', key: TABLE_KEY, value }])
  }

  return {
    load() {
      const bytes = storage.get(TABLE_KEY)
      if (bytes === undefined || place.isCopy === true) return
      const table = JSON.parse(Buffer.from(bytes).toString('utf8')) as { devices: StoredDevice[] }
      for (const device of table.devices) devices.set(device.path, device)
      const outcomes = table.devices.map((device) => ({ path: device.path, error: restart(device) }))
      const [first] = outcomes
      if (first?.error !== undefined && outcomes.every(({ error }) => error !== undefined)) {
        broker.close()
        throw first.error
      }
      for (const { path, error } of outcomes) if (error !== undefined) broker.failed(path, error)
    },
    list: () =>
      [...devices.values()].map(({ path, type, description, options, local = false }) => ({
        path,
        type,
        description,
        options,
        local,
      })),
    enable: (device) => turns.run(TABLE_KEY, () => enable(device)),
    disable: (path) => turns.run(TABLE_KEY, () => disable(path)),
    hash: (path, input) => broker.hash(path, input),
  }

  async function enable(device: AuditDeviceView): Promise<void> {
    const { path } = device
    if (devices.has(path)) throw invalidRequest('path already in use')
    const settings = readDeviceSettings(device.type, device.options)
    if (settings.target.kind === 'file') confine(settings.target.path, folders, keepOut)
    const stored: StoredDevice = { ...device, salt: random(32).toString('hex') }
    try {
      start(stored, settings)
      if (!settings.skipTest) await broker.test(path)
    } catch (error) {
      broker.remove(path)
      if (error instanceof AuditWriteError)
        throw invalidRequest(`sanity check failed; unable to open or write the audit device: ${error.message}`)
      throw error
    }
    devices.set(path, stored)
    try {
      await save()
    } catch (error) {
      devices.delete(path)
      broker.remove(path)
      throw error
    }
  }

  async function disable(path: string): Promise<void> {
    const device = devices.get(path)
    if (device === undefined) return
    devices.delete(path)
    try {
      await save()
    } catch (error) {
      // The removal could not be saved, so keep the device enabled.
      devices.set(path, device)
      throw error
    }
    broker.remove(path)
  }
}

function unusable(path: string, cause: unknown): AuditWriteError {
  return new AuditWriteError(`cannot use the audit device ${path}: ${errorMessage(cause)}`, { cause })
}

type DeviceTarget = DeviceSettings['target']

/** Returns the target with its relative path resolved against the first audit folder. */
function located(target: DeviceTarget, folders: readonly string[]): DeviceTarget {
  return target.kind === 'file' ? { ...target, path: locate(target.path, folders) } : target
}

function locate(path: string, [first]: readonly string[]): string {
  return first === undefined ? path : resolve(first, path)
}

function isAllowed(target: DeviceTarget, folders: readonly string[]): boolean {
  return target.kind === 'stdout' || isInside(locate(target.path, folders), folders)
}

function isInside(file: string, folders: readonly string[]): boolean {
  return folders.some((folder) => {
    const path = relative(folder, dirname(file))
    return !path.startsWith('..') && !isAbsolute(path)
  })
}

function confine(path: string, folders: readonly string[], keepOut: readonly string[]): void {
  const file = locate(path, folders)
  if (!isInside(file, folders))
    throw invalidRequest('file_path is outside the folders this server may write audit logs to')
  // Appending an audit line to the store's data file would corrupt the store.
  if (isInside(file, keepOut)) throw invalidRequest("file_path must not be inside the server's store folder")
}
