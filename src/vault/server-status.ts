/**
 * Reads the status of Plenum's embedded server from `sys/plenum/status`. Other Vault servers do not have this endpoint.
 */
import { requestVault } from './typed-request.ts'
import type { VaultClient } from './client.ts'
import type { Field } from './decode.ts'

/** The embedded server's status. Timestamps are in Unix ms. */
export interface ServerStatus {
  /** Plenum's version. */
  readonly version: string
  readonly started: number
  readonly uptimeSeconds: number
  readonly listeners: readonly string[]
  readonly key: { readonly term: number; readonly installed: number; readonly encryptions: number }
  readonly tokens: number
  readonly leases: number
  /** The audit devices, sorted by path. */
  readonly audit: readonly AuditDeviceHealth[]
}

export interface AuditDeviceHealth {
  readonly path: string
  readonly type: string
  readonly place: string
  readonly stored: number
  readonly refused: number
  /** When the audit device started failing. Undefined while the device works. */
  readonly failingSince: number | undefined
  /** The most recent failure. Remains set after the device has recovered. */
  readonly lastFailure: { readonly time: number; readonly reason: string } | undefined
  /** Disk space in bytes, if the audit device writes to disk. `free` and `held` are undefined when unknown. */
  readonly disk:
    | { readonly free: number | undefined; readonly reserve: number; readonly held: number | undefined }
    | undefined
}

/**
 * Reads the embedded server's status.
 * @throws {VaultError} 'vault-denied' if the token lacks permission, or 'vault-not-found' if this is not the embedded
 * server
 */
export async function serverStatus(client: VaultClient, signal?: AbortSignal): Promise<ServerStatus> {
  const reply = await requestVault(client, 'GET', 'sys/plenum/status', { signal })
  const data = reply.body.at('data')
  const audit = data.at('audit')
  const key = data.at('key')
  return {
    version: data.at('version').string(),
    started: data.at('start_time').time(),
    uptimeSeconds: data.at('uptime_seconds').count(),
    listeners: data.at('listeners').strings(),
    key: {
      term: key.at('term').count(),
      installed: key.at('install_time').time(),
      encryptions: key.at('encryptions').count(),
    },
    tokens: data.at('tokens').count(),
    leases: data.at('leases').count(),
    audit: Object.keys(audit.record())
      .sort()
      .map((path) => deviceOf(path, audit.at(path))),
  }
}

function deviceOf(path: string, device: Field): AuditDeviceHealth {
  const failure = device.at('last_failure').optional()
  const disk = device.at('disk').optional()
  return {
    path,
    type: device.at('type').string(),
    place: device.at('place').string(),
    stored: device.at('entries_stored').count(),
    refused: device.at('entries_refused').count(),
    failingSince: device.at('failing_since').optional()?.time(),
    lastFailure: failure && { time: failure.at('time').time(), reason: failure.at('reason').string() },
    disk: disk && {
      free: disk.at('free_bytes').optional()?.count(),
      reserve: disk.at('reserve_bytes').count(),
      held: disk.at('reserve_held_bytes').optional()?.count(),
    },
  }
}
