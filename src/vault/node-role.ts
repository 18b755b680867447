/**
 * Determines whether a node is active or a standby, which affects what the node writes to its audit log. The requests
 * in this file need no token.
 */
import { requestVault } from './typed-request.ts'
import type { VaultClient } from './client.ts'
import { requestHealth } from './sys.ts'

export interface NodeRole {
  readonly isStandby: boolean
  /** Whether this server's standbys forward every request, in which case only the active node writes an audit log. */
  readonly standbysForward: boolean
  /** When the node became active, in Unix ms. Reported only by the active node of a cluster. */
  readonly activeSince?: number | undefined
}

export async function readNodeRole(client: VaultClient, signal?: AbortSignal): Promise<NodeRole> {
  const health = await requestHealth(client, signal)
  const [sealed, standby] = [health.at('sealed').boolean(), health.at('standby').boolean()]
  const version = health.at('version').string()
  const enterprise = health.at('enterprise').optional()?.boolean()
  // A response without the `enterprise` field is not from HashiCorp Vault, so check the OpenBao version. Since OpenBao
  // 2.5, standbys serve reads instead of forwarding them.
  const standbysForward = enterprise === undefined ? /^2\.[0-4]\./.test(version) : !enterprise
  if (sealed || standby || !standbysForward) return { isStandby: standby && !sealed, standbysForward }
  const { body } = await requestVault(client, 'GET', 'sys/leader', { signal })
  const isLeader = body.at('is_self').optional()?.boolean() === true
  const activeSince = isLeader ? body.at('active_time').optional()?.time() : undefined
  // Go's zero time means that the value is not set.
  return { isStandby: false, standbysForward, activeSince: (activeSince ?? 0) > 0 ? activeSince : undefined }
}

export const HEARTBEAT_PATH = 'sys/internal/ui/mounts'

/** Sends a request that a standby handles locally and records in its own audit log. */
export async function sendHeartbeat(client: VaultClient, signal?: AbortSignal): Promise<void> {
  await requestVault(client, 'GET', HEARTBEAT_PATH, { signal })
}
