/**
 * When and from where each secret-id was last used, from the audit logs. Vault copies a secret-id's metadata into its
 * tokens and logs it in clear, so the serial that Plenum puts there shows with every request.
 */
import { namePrefix } from '../../hub/index.ts'
import { readHubLogs } from '../../core/audit-log/find.ts'
import { SERIAL } from '../../core/credentials/credentials.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { CredentialOptions } from './list.ts'

export interface Use {
  /** Unix ms, by the server's clock. */
  last: number
  readonly addresses: Set<string>
}

export interface Uses {
  /** The logs reach back so far. Undefined without a record. */
  readonly since: number | undefined
  /** No node's log is missing, no file is lost, and every line could be read. */
  readonly isWhole: boolean
  /** Without `metadata`: any use of the role. All secret-ids of a role that have no serial count as one. */
  of(role: string, metadata?: Readonly<Record<string, string>>): Use | undefined
}

export async function readUses(hub: OpenHub, { auditLog, observer, signal }: CredentialOptions): Promise<Uses> {
  const prefix = namePrefix(hub.hub)
  const uses = new Map<string, Use>()
  const { since, count, gaps } = await readHubLogs(
    hub,
    auditLog,
    ({ time, isProbe, who: { metadata, address } }) => {
      const role = metadata['role_name'] ?? metadata['role']
      if (isProbe || typeof role !== 'string' || !role.startsWith(prefix)) return
      for (const key of [role, keyOf(role, metadata)]) {
        const use = uses.get(key) ?? { last: time, addresses: new Set() }
        use.last = Math.max(use.last, time)
        use.addresses.add(address)
        uses.set(key, use)
      }
    },
    { signal },
  )
  for (const gap of gaps) warn(observer, `uses may be missing: ${gap}`)
  const declared = hub.target.kind === 'remote' ? 1 + hub.target.otherAddresses.length : 1
  return {
    since,
    isWhole: count >= declared && gaps.length === 0,
    of: (role, metadata) => uses.get(metadata === undefined ? role : keyOf(role, metadata)),
  }
}

function keyOf(role: string, { [SERIAL]: serial }: Readonly<Record<string, unknown>>): string {
  return `${role} ${typeof serial === 'string' ? serial : ''}`
}
