/** Reads all connections and variables from Airflow's database, in row order. */
import type { AirflowDatabase } from '../../../airflow/db/index.ts'
import type { Finding, FoundEntry, Reading } from '../found.ts'
import type { RowReader } from './row-reader.ts'
import { plural } from '../../../base/text/plural.ts'

/**
 * Reads the database and reports unreadable rows as findings.
 * @throws {ImportError} if the database cannot be read at all.
 */
export async function readAirflowDatabase(
  database: AirflowDatabase,
  rows: RowReader,
  signal?: AbortSignal,
): Promise<Reading> {
  const { facts, airflow } = await database.describe()
  const found: FoundEntry[] = []
  const findings: Finding[] = []
  let blanked = 0
  await database.readRows((page) => {
    for (const row of page) {
      const reading = rows.read(row)
      if (reading.kind === 'found') found.push(reading.found)
      else if (reading.kind === 'finding') findings.push(reading.finding)
      else blanked += 1
    }
  }, signal)
  const moved = blanked === 0 ? [] : [`${plural(blanked, 'row was', 'rows were')} already moved to Vault`]
  return {
    source: 'airflow-db',
    label: database.target.label,
    facts: [...facts, rows.fact, ...moved],
    versions: [{ of: 'airflow', versions: airflow.lines, where: 'the database' }],
    found,
    findings,
  }
}
