/**
 * Reads the audit logs to find when and from where each secret ID was last used. Plenum identifies a secret ID by a
 * serial number in its metadata. Vault copies that metadata into every token issued with the secret ID, and logs it in
 * plaintext. The serial number therefore appears in the audit record of every request made with those tokens.
 */
import { isoMinute } from '../../base/text/time.ts'
import { namePrefix } from '../../hub/index.ts'
import type { SecretIdInfo } from '../../vault/index.ts'
import { readHubLogs, STALE_LOG_MS } from '../audit-log/find.ts'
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
  /** The time of the newest log record, or 0. */
  readonly until: number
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
  const { since, until, count, gaps } = await readHubLogs(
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
    until,
    isWhole: count >= declared && gaps.length === 0,
    of: (role, metadata) => uses.get(metadata === undefined ? role : keyOf(role, metadata)),
  }
}

function keyOf(role: string, { [SERIAL]: serial }: Readonly<Record<string, unknown>>): string {
  return `${role} ${typeof serial === 'string' ? serial : ''}`
}

/** Describes a secret ID's last use. Finding none proves nothing unless every node's log covers its whole life. */
export function describeLastUse(
  uses: Uses,
  role: string,
  { metadata, createdAt }: Pick<SecretIdInfo, 'metadata' | 'createdAt'>,
  now: number = Date.now(),
): string {
  const { since, until, isWhole } = uses
  const last = uses.of(role, metadata)?.last
  if (since === undefined) return 'last use unknown: no audit log is available (pass --audit-log)'
  const isStale = until < now - STALE_LOG_MS
  const end = `the audit logs end at ${isoMinute(until)}`
  if (last !== undefined)
    return `last used ${isoMinute(last)}${isStale ? ` or later: ${end}` : isWhole ? '' : ' or later: the audit logs are incomplete'}`
  if (!isWhole) return "last use unknown: pass each node's --audit-log"
  if (isStale) return `last use unknown: ${end}`
  return since > createdAt
    ? `no use found since ${isoMinute(since)}, where the audit logs begin`
    : 'no use found in the audit logs'
}
