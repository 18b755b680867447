/** The record in Vault that says which hub and environment the data belongs to. Also runs in the browser. */
import { environmentPath } from '../../hub/record-rules.ts'
import type { VaultRecord } from '../records/vault-record.ts'

export interface Owner {
  readonly hub?: string
  readonly environment?: string
}

export const ENVIRONMENT_RECORD: VaultRecord<Owner> = {
  pathOf: environmentPath,
  schema: {
    safeParse: ({ hub, environment }) =>
      typeof hub === 'string' && typeof environment === 'string' ? { data: { hub, environment } } : {},
  },
  empty: {},
}
