/**
 * When a host's login expires, as the host last saw it. The monitor cannot ask Vault: a policy that allows the lookup
 * for every host would also allow issuing their secret IDs.
 */
import { type HostName, hostRecordPath } from '../../hub/host-roles.ts'
import type { VaultRecord } from './vault-record.ts'

/** Times are in Unix ms. */
export interface HostExpiry {
  readonly accessor: string
  readonly createdAt: number
  readonly expiresAt: number
}

const UNKNOWN: HostExpiry = { accessor: '', createdAt: 0, expiresAt: 0 }

export function hostExpiry(host: HostName): VaultRecord<HostExpiry> {
  return {
    pathOf: (hub) => hostRecordPath(hub, host),
    schema: {
      safeParse: ({ accessor, createdAt, expiresAt }) =>
        typeof accessor === 'string' && isTime(createdAt) && isTime(expiresAt)
          ? { data: { accessor, createdAt, expiresAt } }
          : {},
    },
    empty: UNKNOWN,
    ifDamaged: () => UNKNOWN,
  }
}

function isTime(value: unknown): value is number {
  return typeof value === 'number' && value >= 0 && value <= 8e15
}
