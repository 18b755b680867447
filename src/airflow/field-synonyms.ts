/** Which field of a connection a wrong key stands for. Pure; this file also runs in the browser. */
import { CONNECTION_FIELDS } from './connection.ts'
import { nearestWord } from './near-ids.ts'

/** Words that people use for a key of a connection, mostly from Airflow's own forms. */
export const CONNECTION_SYNONYMS: ReadonlyMap<string, string> = new Map([
  ['type', 'conn_type'],
  ['user', 'login'],
  ['username', 'login'],
  ['pass', 'password'],
  ['database', 'schema'],
  ['dbname', 'schema'],
  ['hostname', 'host'],
  ['extra_dejson', 'extra'],
  ['extras', 'extra'],
])

export function fieldMeant(key: string): string | undefined {
  return CONNECTION_SYNONYMS.get(key.toLowerCase()) ?? nearestWord(key, CONNECTION_FIELDS)
}
