/**
 * `sys/plenum/status`: reports the server's status. Vault does not have this endpoint.
 *
 * The response reveals file paths on the host. The endpoint therefore requires a token with the `read` capability, and
 * requests to it are audited.
 *
 * The counters in the response reset when the server is unsealed.
 */
import type { JsonObject, LogicalResponse, Route } from '../../logical/index.ts'
import { formatInstant } from '../../logical/duration.ts'
import type { AuditDeviceStatusView, SystemHost } from './host.ts'

export function statusRoutes(host: SystemHost): Route[] {
  return [
    {
      pattern: /plenum\/status/,
      about: "Returns the server's status. A Plenum extension that Vault does not have.",
      fields: {},
      operations: { read: () => show(host) },
    },
  ]
}

function show({ status, facts, keys, now }: SystemHost): LogicalResponse {
  const { started, version, apiVersion, storageType, listeners } = status.about()
  const { stored, expiring } = facts.tokens()
  const { term, installed, encryptions } = keys.active()
  return {
    kind: 'data',
    data: {
      version,
      api_version: apiVersion,
      storage_type: storageType,
      start_time: formatInstant(started),
      // Clamped to 0 in case the clock was set back.
      uptime_seconds: Math.max(0, Math.floor((now() - started) / 1000)),
      listeners: [...listeners],
      key: { term, install_time: formatInstant(installed), encryptions },
      tokens: stored,
      leases: expiring,
      audit: Object.fromEntries(status.auditDevices().map((device) => [device.path, deviceOf(device)])),
    },
  }
}

function deviceOf({
  type,
  place,
  stored,
  refused,
  failingSince,
  lastFailure,
  disk,
}: AuditDeviceStatusView): JsonObject {
  return {
    type,
    place,
    entries_stored: stored,
    entries_refused: refused,
    failing_since: failingSince === undefined ? null : formatInstant(failingSince),
    last_failure:
      lastFailure === undefined ? null : { time: formatInstant(lastFailure.time), reason: lastFailure.reason },
    disk:
      disk === undefined
        ? null
        : { free_bytes: disk.free ?? null, reserve_bytes: disk.reserve, reserve_held_bytes: disk.held ?? null },
  }
}
