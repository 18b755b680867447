/**
 * Implements `--both-ways`: copies a change made only in Vault to Airflow's row. A change that contains a secret is
 * never copied, because secrets should be stored only in Vault.
 *
 * Invariant: a row is updated in one transaction, and only if it has not changed since it was read. Sync's metadata in
 * Vault is updated afterwards. If sync is killed in between, the next sync cycle finds that Airflow and Vault match.
 */
import type { JsonObject } from '../../../airflow/index.ts'
import { withoutEmptyFields } from '../../../airflow/stored.ts'
import { flattenData } from '../../../hub/index.ts'
import { AirflowDatabaseError, type Columns, type RawRow, type RowChange } from '../../../airflow/db/index.ts'
import type { RowReader } from '../../../sources/read/airflow-db/index.ts'
import { isSameJson, type FingerprintKey, type Json, type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import type { SecretData } from '../../../vault/index.ts'
import type { Subject } from './follow.ts'
import type { Outcome } from './outcome.ts'
import { digestOf, settledChanges } from './record.ts'
import type { AirflowContent } from './tables.ts'
import type { SyncVault } from './vault-object.ts'

export interface WriteBackContext {
  readonly vault: SyncVault
  readonly key: FingerprintKey
  readonly reader: RowReader
  /**
   * Encrypts a value the way Airflow does. This function is absent if Airflow has no Fernet key and stores plaintext.
   */
  readonly encrypt: ((text: Sensitive<string>) => string) | undefined
  /** Returns whether a field or variable looks like a secret, based on its name and value. */
  readonly isSecret: (name: string, value: Sensitive<string>) => boolean
  readonly changeRow: (change: RowChange) => Promise<void>
  readonly isDryRun: boolean
}

const LEFT: Outcome = { kind: 'left', why: 'vault-ahead' }

/** @throws {VaultError | AirflowDatabaseError} */
export async function writeBack(
  { address, path, row }: Subject,
  version: number,
  { raw: rows }: Pick<AirflowContent, 'raw'>,
  context: WriteBackContext,
): Promise<Outcome> {
  const { vault, key, reader, changeRow, isDryRun } = context
  const raw = rows.get(address)
  if (row.kind !== 'present' || raw === undefined) return LEFT
  const value = await vault.readValue(path, version)
  if (value === undefined) return LEFT
  const change = planWriteBack(raw, row.data, value, context)
  if (change.kind === 'secret') return { kind: 'left', why: 'secret-in-vault' }
  const outcome: Outcome = { kind: 'carried-back', version, fields: change.fields }
  if (isDryRun) return outcome
  const after = reader.read({ ...raw, columns: change.columns })
  // Never write a row that Airflow would be unable to read.
  if (after.kind !== 'found') return LEFT
  try {
    await changeRow({ table: raw.table, rowId: raw.rowId, before: raw.columns, after: change.columns })
  } catch (error) {
    if (error instanceof AirflowDatabaseError && error.code === 'finish-row-changed') return { kind: 'raced' }
    throw error
  }
  await vault.patchMetadata(path, settledChanges({ version, digest: digestOf(address, after.found.data, key) }))
  return outcome
}

type WriteBackPlan =
  | { readonly kind: 'change'; readonly columns: Columns; readonly fields: readonly string[] }
  | { readonly kind: 'secret' }

/**
 * Returns the column values that make the row match Vault, or `secret` if the change may contain a secret. Pure, except
 * for `encrypt`.
 */
export function planWriteBack(
  raw: RawRow,
  before: Sensitive<JsonObject>,
  after: SecretData,
  { encrypt, isSecret }: Pick<WriteBackContext, 'encrypt' | 'isSecret'>,
): WriteBackPlan {
  const kind = raw.table
  const old = flattenData(kind, before.map(withoutEmptyFields))
  const now = flattenData(kind, after.map(withoutEmptyFields))
  const fields = [...new Set([...old.keys(), ...now.keys()])].filter((name) => !isSame(old.get(name), now.get(name)))
  const holdsSecret = fields.some((name) => {
    // An `extra` that is a plain string rather than an object could contain any secret.
    if (name === 'password' || name === 'extra') return true
    if (kind === 'connection' && !name.startsWith('extra')) return false
    const label = kind === 'variable' ? raw.key : name.slice(name.lastIndexOf('.') + 1)
    return [old.get(name), now.get(name)].some((value) => value !== undefined && isSecret(label, textOf(value)))
  })
  if (holdsSecret) return { kind: 'secret' }
  const changed = kind === 'variable' ? variableColumns(after, encrypt) : connectionColumns(fields, after, encrypt)
  return { kind: 'change', columns: { ...raw.columns, ...changed }, fields }
}

function isSame(a: Sensitive<Json> | undefined, b: Sensitive<Json> | undefined): boolean {
  return isSameJson(a?.reveal(), b?.reveal())
}

function textOf(value: Sensitive<Json>): Sensitive<string> {
  return value.map((plain) => (typeof plain === 'string' ? plain : JSON.stringify(plain)))
}

type Encrypt = WriteBackContext['encrypt']

function variableColumns(after: SecretData, encrypt: Encrypt): Columns {
  const text = after.map((fields) => textField(fields['value']) ?? '')
  return encrypt === undefined
    ? { val: text.reveal(), is_encrypted: false }
    : { val: encrypt(text), is_encrypted: true }
}

const PLAINTEXT_COLUMNS = ['conn_type', 'description', 'host', 'login', 'schema', 'port'] as const

function connectionColumns(fields: readonly string[], after: SecretData, encrypt: Encrypt): Columns {
  const columns: Record<string, string | number | boolean | null> = {}
  for (const name of PLAINTEXT_COLUMNS) {
    if (!fields.includes(name)) continue
    const value = after.reveal()[name]
    columns[name] = typeof value === 'number' ? value : (textField(value) ?? null)
  }
  if (fields.every((name) => !name.startsWith('extra'))) return columns
  const text = textField(after.reveal()['extra']) ?? ''
  if (text === '') return { ...columns, extra: null, is_extra_encrypted: false }
  return encrypt === undefined
    ? { ...columns, extra: text, is_extra_encrypted: false }
    : { ...columns, extra: encrypt(sensitive(text)), is_extra_encrypted: true }
}

function textField(value: Json | undefined): string | undefined {
  return value === undefined || value === null ? undefined : typeof value === 'string' ? value : JSON.stringify(value)
}
