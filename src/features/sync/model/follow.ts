/**
 * Brings one object into step: decides what to do (`decide.ts`), reads from Vault the values that the decision needs,
 * and carries it out.
 *
 * Invariant: whatever may be left half done is recorded before it begins. The requests come in this order: the claim
 * (which row is about to become which version), the data, and the record that both sides are in step. If the process is
 * killed in between, the next pass understands from the claim what it finds.
 */
import { recordsPatch } from '../../../core/store/index.ts'
import type { JsonObject } from '../../../airflow/index.ts'
import { type CustomMetadata, isMarkedFor, marksOf, WRITTEN_VERSION } from '../../../hub/index.ts'
import type { FingerprintKey, Sensitive } from '../../../base/sensitive/index.ts'
import { asConflict, type ConflictRule, type Decision, decide, DESCRIBING, type RowState } from './decide.ts'
import type { Outcome } from './outcome.ts'
import { claimChanges, type Digest, digestOf, GONE, type MetadataChanges, RELEASED, settledChanges } from './record.ts'
import type { SyncVault, VaultObject } from './vault-object.ts'

/** One object, with what both sides and plenum.yaml say about it. */
export interface Subject {
  /** `connection:warehouse`. */
  readonly address: string
  /** Below the mount. */
  readonly path: string
  readonly row: AirflowRow
  /** Read before the row was. */
  readonly object: VaultObject
  readonly isDeclaredElsewhere: boolean
}

/** Like `RowState`, with the value. */
export type AirflowRow =
  | (Extract<RowState, { kind: 'present' }> & {
      readonly data: Sensitive<JsonObject>
      /** The project that the object goes to when Vault does not have it yet. */
      readonly project: string
      readonly owner: string | undefined
    })
  | Exclude<RowState, { kind: 'present' }>

/** An object and the decision about it, after every value that was needed has been read. */
export interface Step {
  readonly subject: Subject
  readonly decision: Exclude<Decision, { kind: 'look' }>
}

export interface Following {
  readonly vault: SyncVault
  readonly hub: string
  readonly rule: ConflictRule
  readonly key: FingerprintKey
  /** Why the secrets of a row go back, if they do. Default: none does. */
  readonly readReturns?: (write: RowWrite) => Promise<readonly ('replaced' | 'revoked' | 'set')[]>
}

export interface RowWrite extends Pick<Subject, 'address' | 'path'> {
  readonly version: number
  readonly present: Sensitive<JsonObject> | undefined
  readonly row: Extract<AirflowRow, { kind: 'present' }>
}

/** Decides about one object, after looking at everything that `decide` wants to see. @throws {VaultError} */
export async function decideAbout(subject: Subject, following: Following): Promise<Step['decision']> {
  const { address, path, row, object, isDeclaredElsewhere } = subject
  const { vault, hub, rule, key } = following
  const looked = new Map<number, Digest | undefined>()
  for (;;) {
    const decision = decide({ row, object, isDeclaredElsewhere, hub, rule, looked })
    if (decision.kind === 'write' && decision.conflict === undefined && row.kind === 'present')
      return (await goesBack(subject, row, following)) ? asConflict(decision.over, row.digest, rule) : decision
    if (decision.kind !== 'look') return decision
    const value = await vault.readValue(path, decision.version)
    looked.set(decision.version, value === undefined ? undefined : digestOf(address, value, key))
  }
}

/**
 * Whoever types an earlier password into Airflow means it. But after `vault-wins` the row still has the password that was
 * replaced in Vault, and saving any other field would bring it back. A revoked value is never meant.
 */
async function goesBack(
  { address, path, object }: Subject,
  row: RowWrite['row'],
  { vault, key, readReturns }: Following,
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

/** Carries out a decision. @throws {VaultError}. What was written before the error stays. */
export async function executeDecision(
  decision: Step['decision'],
  { path, row, object }: Subject,
  { vault, hub }: Following,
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
      const changes = { ...settled(version, row.digest), ...describing(row.metadata, custom, hub) }
      await vault.patchMetadata(path, { ...recordsPatch(custom, record), ...changes, ...written(version, custom, hub) })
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
      const metadata = row.kind === 'present' ? describing(row.metadata, custom, hub) : {}
      if (!(await vault.patchMetadata(path, { ...settled(version, digest), ...metadata }))) return RACED
      return { kind: 'recorded', conflict }
    }
    case 'keep': {
      if (!(await vault.patchMetadata(path, settled(decision.version, GONE)))) return RACED
      return { kind: 'left', why: 'vault-ahead' }
    }
    case 'describe': {
      if (row.kind !== 'present') return { kind: 'nothing' }
      if (!(await vault.patchMetadata(path, describing(row.metadata, custom, hub)))) return RACED
      return { kind: 'described' }
    }
  }
}

const RACED: Outcome = { kind: 'raced' }

/**
 * The metadata changes that bring description and team up to date. None for an object that is not marked as this hub's.
 */
function describing(metadata: Readonly<Record<string, string>>, custom: CustomMetadata, hub: string): MetadataChanges {
  if (!isMarkedFor(custom, hub)) return {}
  const different = DESCRIBING.filter((key) => custom[key] !== metadata[key])
  return Object.fromEntries(different.map((key): [string, string | null] => [key, metadata[key] ?? null]))
}

/** Marks the version as Plenum's, so that `plenum plan` does not take it for somebody else's. */
function written(version: number, custom: CustomMetadata, hub: string): MetadataChanges {
  return isMarkedFor(custom, hub) ? { [WRITTEN_VERSION]: String(version) } : {}
}
