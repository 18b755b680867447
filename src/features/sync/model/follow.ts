/**
 * Syncs one entry: decides what to do (`decide.ts`), reads any Vault values that the decision needs, and executes the
 * decision.
 *
 * Invariant: sync can recover if it is killed halfway through a write. It first stores a claim in the entry's metadata,
 * which says which row is about to become which version. It then writes the data, and finally records that Airflow and
 * Vault are in sync. After a crash, the next sync cycle uses the claim to recover.
 */
import { recordsPatch } from '../../../core/store/index.ts'
import type { JsonObject } from '../../../airflow/index.ts'
import { type CustomMetadata, isMarkedFor, marksOf, WRITTEN_VERSION } from '../../../hub/index.ts'
import type { FingerprintKey, Sensitive } from '../../../base/sensitive/index.ts'
import { asConflict, type ConflictRule, type Decision, decide, ROW_METADATA_KEYS, type RowState } from './decide.ts'
import type { Outcome } from './outcome.ts'
import { claimChanges, type Digest, digestOf, GONE, type MetadataChanges, RELEASED, settledChanges } from './record.ts'
import type { SyncVault, VaultObject } from './vault-object.ts'

/** One entry, with its state in Airflow, Vault and plenum.yaml. */
export interface Subject {
  /** The entry as `kind:id`, such as `connection:warehouse`. */
  readonly address: string
  /** The entry's Vault path, relative to the mount. */
  readonly path: string
  readonly row: AirflowRow
  /** The entry's state in Vault. Sync reads this state before it reads the row. */
  readonly object: VaultObject
  readonly isDeclaredElsewhere: boolean
}

/** Like `RowState`, but includes the row's value. */
export type AirflowRow =
  | (Extract<RowState, { kind: 'present' }> & {
      readonly data: Sensitive<JsonObject>
      /** The project to assign the entry to if it does not exist in Vault yet. */
      readonly project: string
      readonly owner: string | undefined
    })
  | Exclude<RowState, { kind: 'present' }>

/** An entry and the final decision about it, made after all required values were read. */
export interface Step {
  readonly subject: Subject
  readonly decision: Exclude<Decision, { kind: 'look' }>
}

export interface EntrySyncContext {
  readonly vault: SyncVault
  readonly hub: string
  readonly rule: ConflictRule
  readonly key: FingerprintKey
  /**
   * Checks whether writing the row to Vault would bring back an earlier secret. Returns a reason for each such secret,
   * or an empty list. If this function is omitted, the check is skipped.
   */
  readonly readReturns?: (write: RowWrite) => Promise<readonly ('replaced' | 'revoked' | 'set')[]>
}

export interface RowWrite extends Pick<Subject, 'address' | 'path'> {
  readonly version: number
  readonly present: Sensitive<JsonObject> | undefined
  readonly row: Extract<AirflowRow, { kind: 'present' }>
}

/** Decides what to do with one entry, reading each Vault version that `decide` requests. @throws {VaultError} */
export async function decideAbout(subject: Subject, following: EntrySyncContext): Promise<Step['decision']> {
  const { address, path, row, object, isDeclaredElsewhere } = subject
  const { vault, hub, rule, key } = following
  const looked = new Map<number, Digest | undefined>()
  for (;;) {
    const decision = decide({ row, object, isDeclaredElsewhere, hub, rule, looked })
    if (decision.kind === 'write' && decision.conflict === undefined && row.kind === 'present')
      return (await reinstatesOldSecret(subject, row, following))
        ? asConflict(decision.over, row.digest, rule)
        : decision
    if (decision.kind !== 'look') return decision
    const value = await vault.readValue(path, decision.version)
    looked.set(decision.version, value === undefined ? undefined : digestOf(address, value, key))
  }
}

/**
 * Returns whether copying the row to Vault would restore an earlier secret by accident.
 *
 * Users who enter an earlier password in Airflow normally do so on purpose. Only two cases are treated as accidents.
 * The first is a value that was revoked. The second follows a conflict resolved by `vault-wins`, which leaves the old
 * password in Airflow's row. Editing any other field of that row would then copy the old password to Vault.
 */
async function reinstatesOldSecret(
  { address, path, object }: Subject,
  row: RowWrite['row'],
  { vault, key, readReturns }: EntrySyncContext,
): Promise<boolean> {
  if (readReturns === undefined || object.kind !== 'present') return false
  const { version, record } = object
  const present = await vault.readValue(path, version)
  const reasons = await readReturns({ address, path, version, present, row })
  const hadDiverged =
    present !== undefined &&
    record.synced?.version === version &&
    record.synced.digest !== digestOf(address, present, key)
  return reasons.some((reason) => reason === 'revoked' || hadDiverged)
}

/** Executes a decision. Writes made before an error are not rolled back. @throws {VaultError} */
export async function executeDecision(
  decision: Step['decision'],
  { path, row, object }: Subject,
  { vault, hub }: EntrySyncContext,
): Promise<Outcome> {
  const custom = object.kind === 'present' ? object.custom : {}
  const isHeld = object.kind === 'present' && object.record.held !== undefined
  const settled = (version: number, digest: Digest): MetadataChanges => ({
    ...settledChanges({ version, digest }),
    ...(isHeld ? RELEASED : {}),
  })
  switch (decision.kind) {
    case 'nothing':
      return row.kind === 'present' ? { kind: 'in-step' } : { kind: 'nothing' }
    case 'leave':
      return { kind: 'left', why: decision.why }
    case 'conflict':
      return { kind: 'conflict', what: decision.what }
    case 'create': {
      if (row.kind !== 'present') return { kind: 'nothing' }
      const { project, owner } = row
      const marks = { ...row.metadata, ...marksOf({ hub, project, owner, source: 'sync' }) }
      if (object.kind === 'absent') await vault.createMetadata(path)
      const claims = claimChanges(custom, 0, { version: 1, digest: row.digest })
      if (!(await vault.patchMetadata(path, { ...marks, ...claims }))) return RACED
      const record = await vault.write(path, row.data, 0)
      if (record === false) return RACED
      if (record === 'revoked') return { kind: 'conflict', what: 'goes-back' }
      await vault.patchMetadata(path, {
        ...recordsPatch(custom, record),
        ...settled(1, row.digest),
        [WRITTEN_VERSION]: '1',
      })
      return { kind: 'created', version: 1, project }
    }
    case 'write': {
      if (row.kind !== 'present') return { kind: 'nothing' }
      const { over, conflict } = decision
      const version = over + 1
      if (!(await vault.patchMetadata(path, claimChanges(custom, over, { version, digest: row.digest })))) return RACED
      const record = await vault.write(path, row.data, over)
      if (record === false) return RACED
      if (record === 'revoked') return { kind: 'conflict', what: 'goes-back' }
      const changes = { ...settled(version, row.digest), ...rowMetadataChanges(row.metadata, custom, hub) }
      await vault.patchMetadata(path, {
        ...recordsPatch(custom, record),
        ...changes,
        ...writtenVersionChanges(version, custom, hub),
      })
      return { kind: 'updated', version, conflict }
    }
    case 'delete': {
      const { version, conflict } = decision
      if (!(await vault.patchMetadata(path, claimChanges(custom, version, { version, digest: GONE })))) return RACED
      const record = await vault.deleteVersion(path, version)
      await vault.patchMetadata(path, { ...recordsPatch(custom, record), ...settled(version, GONE) })
      return { kind: 'deleted', version, conflict }
    }
    case 'record': {
      const { version, digest, conflict } = decision
      const metadata = row.kind === 'present' ? rowMetadataChanges(row.metadata, custom, hub) : {}
      if (!(await vault.patchMetadata(path, { ...settled(version, digest), ...metadata }))) return RACED
      return { kind: 'recorded', conflict }
    }
    case 'keep': {
      if (!(await vault.patchMetadata(path, settled(decision.version, GONE)))) return RACED
      return { kind: 'left', why: 'vault-ahead' }
    }
    case 'describe': {
      if (row.kind !== 'present') return { kind: 'nothing' }
      if (!(await vault.patchMetadata(path, rowMetadataChanges(row.metadata, custom, hub)))) return RACED
      return { kind: 'described' }
    }
  }
}

const RACED: Outcome = { kind: 'raced' }

/**
 * Returns the metadata changes that copy the row's description and team to Vault. Only entries that this hub manages
 * get any changes.
 */
function rowMetadataChanges(
  metadata: Readonly<Record<string, string>>,
  custom: CustomMetadata,
  hub: string,
): MetadataChanges {
  if (!isMarkedFor(custom, hub)) return {}
  const different = ROW_METADATA_KEYS.filter((key) => custom[key] !== metadata[key])
  return Object.fromEntries(different.map((key): [string, string | null] => [key, metadata[key] ?? null]))
}

/** Marks the version as written by Plenum, so that `plenum plan` does not report it as drift. */
function writtenVersionChanges(version: number, custom: CustomMetadata, hub: string): MetadataChanges {
  return isMarkedFor(custom, hub) ? { [WRITTEN_VERSION]: String(version) } : {}
}
