/** The record in which a Vault says whose data it holds, and whether that has today's form. */
import { environmentPath } from '../../hub/access/record-rules.ts'
import { isConfined } from '../../hub/index.ts'
import { type VaultClient, VaultError } from '../../vault/index.ts'
import { isWithoutMount, readRecord, type RecordTarget, type VaultRecord } from '../records/vault-record.ts'
import type { OpenHub } from './open-hub.ts'
import { isSetUp, wasApplied } from './set-up.ts'

/** Raise this when a release needs `plenum upgrade` to run on every Vault. */
export const REVISION = 2

export interface Owner {
  readonly hub?: string
  readonly environment?: string
  /** The `REVISION` of the hub's policies and records. Set by the first apply, and by `plenum upgrade`. */
  readonly revision?: number
  /** The folders that were found to be no other hub's, separated by spaces. */
  readonly folders?: string | undefined
}

export const ENVIRONMENT_RECORD: VaultRecord<Owner> = {
  pathOf: environmentPath,
  schema: {
    safeParse: ({ hub, environment, revision, folders }) =>
      typeof hub === 'string' && typeof environment === 'string'
        ? {
            data: {
              hub,
              environment,
              ...(typeof revision === 'number' && { revision }),
              ...(typeof folders === 'string' && { folders }),
            },
          }
        : {},
  },
  empty: {},
}

/** The same record, for a command that may overwrite a damaged one. */
export const REPLACEABLE: VaultRecord<Owner> = { ...ENVIRONMENT_RECORD, ifDamaged: () => ({}) }

export async function readOwner(
  at: RecordTarget,
  record: VaultRecord<Owner> = ENVIRONMENT_RECORD,
): Promise<Owner | 'hidden'> {
  try {
    return (await readRecord(record, at)).content
  } catch (error) {
    // A failed login is reported at once, because repeating it can lock the role.
    if (!(error instanceof VaultError) || error.method !== 'GET') throw error
    if (isWithoutMount(error)) return {}
    if (error.code === 'vault-denied') return 'hidden'
    throw error
  }
}

interface HubInVault extends Pick<OpenHub, 'hub' | 'target'> {
  readonly client: VaultClient
  readonly signal?: AbortSignal | undefined
}

/** Whether the hub was applied although it has no record. A confined hub has its policies before its first apply. */
export async function wasAppliedUnrecorded({ hub, target, client }: HubInVault): Promise<boolean> {
  return (await (isConfined(target) ? wasApplied : isSetUp)(hub, client)) === true
}

/** Whether the hub is in Vault with a lower revision. Undefined if the token may not read the record. */
export async function needsUpgrade(at: HubInVault, revision: number = REVISION): Promise<boolean | undefined> {
  const owner = await readOwner(at, REPLACEABLE)
  if (owner === 'hidden') return undefined
  return owner.environment === undefined ? wasAppliedUnrecorded(at) : (owner.revision ?? 0) < revision
}
