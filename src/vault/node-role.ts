/** What one node does in its cluster, as far as audit logs depend on it. No request needs a token. */
import { ask } from './ask.ts'
import type { VaultClient } from './client.ts'
import { askHealth } from './sys.ts'

export interface NodeRole {
  readonly isStandby: boolean
  /** The standbys of this server forward every request, so only the active node writes an audit log. */
  readonly standbysForward: boolean
  /** Unix ms. Only the active node of a cluster reports it. */
  readonly activeSince?: number | undefined
}

export async function readNodeRole(client: VaultClient, signal?: AbortSignal): Promise<NodeRole> {
  const health = await askHealth(client, signal)
  const [sealed, standby] = [health.at('sealed').boolean(), health.at('standby').boolean()]
  const version = health.at('version').string()
  const enterprise = health.at('enterprise').optional()?.boolean()
  // Only HashiCorp Vault reports `enterprise`. OpenBao's standbys serve reads from 2.5 on.
  const standbysForward = enterprise === undefined ? /^2\.[0-4]\./.test(version) : !enterprise
  if (sealed || standby || !standbysForward) return { isStandby: standby && !sealed, standbysForward }
  const { body } = await ask(client, 'GET', 'sys/leader', { signal })
  const isLeader = body.at('is_self').optional()?.boolean() === true
  const activeSince = isLeader ? body.at('active_time').optional()?.time() : undefined
  // Go's zero time stands for none.
  return { isStandby: false, standbysForward, activeSince: (activeSince ?? 0) > 0 ? activeSince : undefined }
}

export const HEARTBEAT_PATH = 'sys/internal/ui/mounts'

/** Makes a request that a standby serves and audits itself. */
export async function sendHeartbeat(client: VaultClient, signal?: AbortSignal): Promise<void> {
  await ask(client, 'GET', HEARTBEAT_PATH, { signal })
}
