/** The result of one pass for one object, as plain data without a secret value. */
import type { ConflictWhat, LeftWhy } from './decide.ts'

export type Outcome =
  | { readonly kind: 'in-step' }
  /** There was nothing to do: sync passes over the row, or there is nothing on either side. */
  | { readonly kind: 'nothing' }
  | { readonly kind: 'created'; readonly version: number; readonly project: string }
  | { readonly kind: 'updated'; readonly version: number; readonly conflict: ConflictWhat | undefined }
  | { readonly kind: 'deleted'; readonly version: number; readonly conflict: ConflictWhat | undefined }
  /** Nothing but sync's own record was written. */
  | { readonly kind: 'recorded'; readonly conflict: ConflictWhat | undefined }
  | { readonly kind: 'described' }
  /** `--both-ways`: Airflow's row has what Vault had. */
  | { readonly kind: 'carried-back'; readonly version: number; readonly fields: readonly string[] }
  | { readonly kind: 'left'; readonly why: LeftWhy | 'secret-in-vault' }
  | { readonly kind: 'conflict'; readonly what: ConflictWhat }
  /** Its row is gone together with many others. The object stays until the user says what is meant (`bulk-deletion.ts`). */
  | { readonly kind: 'held' }
  /** Somebody else wrote the object first; the next pass looks again. */
  | { readonly kind: 'raced' }
  | { readonly kind: 'failed'; readonly code: string; readonly text: string }

export type OutcomeKind = Outcome['kind']

/** Every kind, and whether it stands for a request that changed something in Vault or in Airflow. */
const CHANGES: Readonly<Record<OutcomeKind, boolean>> = {
  'in-step': false,
  nothing: false,
  created: true,
  updated: true,
  deleted: true,
  recorded: true,
  described: true,
  'carried-back': true,
  left: false,
  conflict: false,
  held: false,
  raced: false,
  failed: false,
}

export const OUTCOME_KINDS = Object.keys(CHANGES) as readonly OutcomeKind[]

/** Whether nothing more is to be done about the object until its row or its version in Vault changes. */
export function isSettled({ kind }: Outcome): boolean {
  return kind !== 'raced' && kind !== 'failed' && kind !== 'held'
}

/** Whether Vault now has what the row says. */
export function isFollowed({ kind }: Outcome): boolean {
  return kind === 'in-step' || (isChange({ kind }) && kind !== 'deleted')
}

/** Whether somebody has to look at it. */
export function isUpstreamFailure({ kind }: Outcome): boolean {
  return kind === 'conflict' || kind === 'failed' || kind === 'held'
}

export function isChange({ kind }: Pick<Outcome, 'kind'>): boolean {
  return CHANGES[kind]
}
