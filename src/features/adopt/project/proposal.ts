/** The edits that `plenum adopt` and `plenum doctor --fix` show before they ask. */
import type { Remark } from '../model/draft.ts'
import type { FileEdit } from '../../../sources/clean-up/index.ts'
import type { Finding } from '../../../sources/read/index.ts'
import type { OtherReader } from '../model/other-readers.ts'
import type { StayedSecret } from '../model/secret-count.ts'

/** The changes shown to the user before the confirmation prompt. Contains no secret values. */
export interface Proposal {
  readonly files: readonly { readonly path: string; readonly diff: string }[]
  readonly remarks: readonly Remark[]
  /** Items in the sources that Plenum could not read or resolve. */
  readonly findings: readonly Finding[]
  /** The identifiers of the entries, policies and roles that will change in Vault. */
  readonly vault: readonly string[]
  /** The IDs of the rows to delete from Airflow's database, once Airflow gets their entries from Vault. */
  readonly oldRows?: readonly string[]
  /** The other files that name a secret that moves, or load its env file. */
  readonly readers?: readonly OtherReader[]
  /** The compose services that this run takes for Airflow's, and the others. */
  readonly services?: Readonly<Record<'airflow' | 'others', readonly string[]>> | undefined
  /** Present if secrets were found and none of them moves. */
  readonly unmovable?: readonly StayedSecret[] | undefined
}

export interface ConfirmationOptions {
  readonly dryRun?: boolean | undefined
  readonly allowDirty?: boolean | undefined
  readonly show: (proposal: Proposal) => void
  readonly approve: () => Promise<boolean>
}

export function diffsOf(edits: readonly FileEdit[]): Proposal['files'] {
  return edits.map(({ shown, diff }) => ({ path: shown, diff }))
}
