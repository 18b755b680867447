/**
 * The audit log records every request, its caller and its response, with no secrets in plaintext. `broker.ts` ensures
 * that nothing happens without being logged, `entry.ts` formats lines as Vault does, and `hash.ts` hashes values.
 * `device-settings.ts` parses a device's options, and `device.ts` creates the device: a file or standard output.
 */
export { AuditBroker, type AuditEvent } from './broker.ts'
export { createDevice, type WriteText } from './device.ts'
export { type DeviceSettings, readDeviceSettings } from './device-settings.ts'
export type { AuditedRequest, AuditedResponse } from './entry.ts'
export { AuditWriteError } from './line-sink.ts'
