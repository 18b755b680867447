/**
 * Reads the audit logs to find when and from where each secret ID was last used. Plenum identifies a secret ID by a
 * serial number in its metadata. Vault copies that metadata into every token issued with the secret ID, and logs it in
 * plaintext. The serial number therefore appears in the audit record of every request made with those tokens.
 */
import { isoMinute } from '../../base/text/time.ts'
import { namePrefix } from '../../hub/index.ts'
import { readHubLogs } from '../audit-log/find.ts'
import { SERIAL } from './credentials.ts'
import { warn } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import type { CredentialOptions } from './holdings.ts'

export interface Use {
  /** The time of the last use in Unix ms, by the server's clock. */
  last: number
  readonly addresses: Set<string>
}

export interface Uses {
  /** The time of the first log record. Undefined if there are no records. */
  readonly since: number | undefined
  /** True if the audit logs are complete: all files of all nodes are present, and every line could be read. */
  readonly isWhole: boolean
  /**
   * Returns the usage of the secret ID with this `metadata`. If `metadata` is omitted, returns the usage of the whole
   * role. Secret IDs are identified by a serial number in their metadata. All of a role's secret IDs that lack this
   * number are counted together.
   */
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
  for (const gap of gaps) warn(observer, `the "last used" times may be incomplete: ${gap}`)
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

/** Describes a secret ID's last use. Without every node's log, finding none proves nothing. */
export function describeLastUse(uses: Uses, ...secretId: Parameters<Uses['of']>): string {
  const last = uses.of(...secretId)?.last
  if (last !== undefined) return `last used ${isoMinute(last)}`
  return uses.isWhole ? 'no use found in the audit logs' : "last use unknown: pass each node's --audit-log"
}
