/**
 * Reads Airflow's connection and variable tables for sync, in up to three steps. First, one keyed digest of all raw
 * rows shows whether anything changed. This step neither decrypts nor retains the rows. Next, a digest of each raw row
 * shows which rows changed. Finally, the rows' contents are read.
 *
 * Airflow re-encrypts a value on every save and on key rotation, which changes the raw row. Re-encryption alone does
 * not create a new version in Vault, because sync also compares a digest of the decrypted content (see `AirflowRow`).
 */
import type { AirflowDatabase, RawRow } from '../../../airflow/db/index.ts'
import type { RowReader } from '../../../sources/read/airflow-db/index.ts'
import type { Finding, FoundEntry, Reading } from '../../../sources/read/found.ts'
import type { Selection } from '../../../sources/read/selection.ts'
import { type FingerprintKey, hmacWith } from '../../../base/sensitive/fingerprint.ts'
import type { AirflowRow } from './follow.ts'
import { digestOf } from './record.ts'

export interface RowDigests {
  /** The digest of both tables, equal to the result of `readTablesDigest`. */
  readonly whole: string
  /** The digest of each row, by `kind:id`. */
  readonly rows: ReadonlyMap<string, string>
}

/** Returns a single digest of both tables. @throws {ImportError} if the database cannot be read. */
export async function readTablesDigest(
  database: AirflowDatabase,
  key: FingerprintKey,
  signal: AbortSignal,
): Promise<string> {
  const hmac = hmacWith(key)
  await database.readRows((rows) => {
    for (const row of rows) hmac.update(textOf(row))
  }, signal)
  return hmac.digest('base64')
}

/** @throws {ImportError} when the database cannot be read. */
export async function readRowDigests(
  database: AirflowDatabase,
  key: FingerprintKey,
  signal: AbortSignal,
): Promise<RowDigests> {
  const whole = hmacWith(key)
  const rows = new Map<string, string>()
  await database.readRows((page) => {
    for (const row of page) {
      const text = textOf(row)
      whole.update(text)
      addDigest(rows, addressOf(row), text, key)
    }
  }, signal)
  return { whole: whole.digest('base64'), rows }
}

export interface AirflowContent {
  readonly digests: RowDigests['rows']
  readonly rows: ReadonlyMap<string, AirflowRow>
  /** The raw database rows. Empty unless `keepRaw` is set. */
  readonly raw: ReadonlyMap<string, RawRow>
  readonly findings: readonly Finding[]
}

export interface ContentOptions {
  readonly reader: RowReader
  readonly key: FingerprintKey
  /** Selects the entries to sync and assigns each to a project. */
  readonly select: (reading: Reading) => Selection
  readonly ownerOf: (project: string) => string | undefined
  /** Whether to include the raw database rows in the result. */
  readonly keepRaw: boolean
}

/** @throws {ImportError} when the database cannot be read. */
export async function readContent(
  database: AirflowDatabase,
  { reader, key, select, ownerOf, keepRaw }: ContentOptions,
  signal: AbortSignal,
): Promise<AirflowContent> {
  const digests = new Map<string, string>()
  const rows = new Map<string, AirflowRow>()
  const raw = new Map<string, RawRow>()
  const found: FoundEntry[] = []
  const findings: Finding[] = []
  await database.readRows((page) => {
    for (const row of page) {
      addDigest(digests, addressOf(row), textOf(row), key)
      // Start with every row set to `UNUSABLE`. The code below replaces that placeholder for the rows selected for
      // syncing.
      rows.set(addressOf(row), UNUSABLE)
      if (keepRaw) raw.set(addressOf(row), row)
      const reading = reader.read(row)
      if (reading.kind === 'found') found.push(reading.found)
      else if (reading.kind === 'finding') findings.push(reading.finding)
    }
  }, signal)
  const label = database.target.label
  const selection = select({ source: 'airflow-db', label, facts: [], found, findings })
  for (const { kind, id, data, metadata, project } of selection.entries) {
    const address = `${kind}:${id}`
    const digest = digestOf(address, data, key)
    rows.set(address, { kind: 'present', digest, metadata, data, project, owner: ownerOf(project) })
  }
  return { digests, rows, raw, findings: selection.findings }
}

const UNUSABLE: AirflowRow = { kind: 'unusable' }

function addressOf({ table, key }: RawRow): string {
  return `${table}:${key}`
}

/** Serializes all relevant parts of a row, so that different rows produce different strings. */
function textOf({ table, key, columns, team, unreadable }: RawRow): string {
  return JSON.stringify([table, key, columns, team, unreadable])
}

function addDigest(digests: Map<string, string>, address: string, text: string, key: FingerprintKey): void {
  const hmac = hmacWith(key)
  // Two rows can have the same `kind:id`. Mix in the digest of the earlier row, so that a change to either row is
  // detected.
  hmac.update(digests.get(address) ?? '').update(text)
  digests.set(address, hmac.digest('base64'))
}
