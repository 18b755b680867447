/**
 * Reads Airflow's two tables for sync, in up to three steps: whether anything changed, by one keyed digest of all rows
 * as they are stored (nothing is decrypted or kept); which rows changed, by a digest of each; and what the rows say.
 *
 * Airflow encrypts a value again on every save and when keys are rotated. Then the digest of the row changes here, but
 * the one in `AirflowRow` does not, because it is made of the decrypted content. So Vault gets no new version.
 */
import { createHmac } from 'node:crypto'
import type { AirflowDatabase, RawRow } from '../../../airflow/db/index.ts'
import type { RowReader } from '../../../sources/read/airflow-db/index.ts'
import type { Finding, FoundEntry, Reading } from '../../../sources/read/found.ts'
import type { Selection } from '../../../sources/read/selection.ts'
import type { FingerprintKey } from '../../../base/sensitive/index.ts'
import type { AirflowRow } from './follow.ts'
import { digestOf } from './record.ts'

export interface RowDigests {
  /** The digest of both tables, as `readTablesDigest` makes it. */
  readonly whole: string
  /** The digest of each row, by address. */
  readonly rows: ReadonlyMap<string, string>
}

/** The digest of both tables. @throws {ImportError} when the database cannot be read. */
export async function readTablesDigest(
  database: AirflowDatabase,
  key: FingerprintKey,
  signal: AbortSignal,
): Promise<string> {
  const hmac = createHmac('sha256', key.reveal())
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
  const whole = createHmac('sha256', key.reveal())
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
  /** The rows as they are stored; empty unless `keepRaw` asks for them. */
  readonly raw: ReadonlyMap<string, RawRow>
  readonly findings: readonly Finding[]
}

export interface ContentOptions {
  readonly reader: RowReader
  readonly key: FingerprintKey
  /** Decides which objects sync follows, and to which project each goes. */
  readonly select: (reading: Reading) => Selection
  readonly ownerOf: (project: string) => string | undefined
  /** Whether the result has the rows as they are stored. */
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
      // It counts as unusable until the selection takes it.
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

/** Everything of a row that could matter, so that different rows have different texts. */
function textOf({ table, key, columns, team, unreadable }: RawRow): string {
  return JSON.stringify([table, key, columns, team, unreadable])
}

function addDigest(digests: Map<string, string>, address: string, text: string, key: FingerprintKey): void {
  const hmac = createHmac('sha256', key.reveal())
  // When two rows have the same id, its digest changes with either.
  hmac.update(digests.get(address) ?? '').update(text)
  digests.set(address, hmac.digest('base64'))
}
