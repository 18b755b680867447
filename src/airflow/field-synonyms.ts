/** Which field of a connection a label or a wrong key stands for. Pure; this file also runs in the browser. */
import { CONNECTION_FIELDS } from './connection.ts'
import { formOf } from './connection-types.ts'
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

/**
 * The keys of the field that a form for this type shows under this label: `Database` is `['schema']` for Postgres and
 * `['extra', 'database']` for Snowflake. Case, spaces and punctuation do not count. A usual synonym is accepted too,
 * unless the type uses that field for something else, or is not known (`''`).
 */
export function fieldLabelled(connType: string, label: string): readonly string[] | undefined {
  const { fields, hidden, extra, extraLabel, keyPair } = formOf(connType)
  const labels: (readonly [label: string, ...keys: string[]])[] = [
    ['Connection type', 'conn_type'],
    ['Type', 'conn_type'],
    ['Description', 'description'],
    [extraLabel, 'extra'],
    [`${extraLabel} as JSON`, 'extra'],
    ...[...fields, ...hidden].map((field) => [field.label, field.name] as const),
    ...extra.flatMap((field) => [field.label, field.name].map((text) => [text, 'extra', field.name] as const)),
    ...(keyPair === undefined ? [] : [['Passphrase', 'password'] as const]),
    ...[...CONNECTION_SYNONYMS].filter(
      ([, name]) => connType !== '' && fields.some((field) => field.name === name && squeezed(field.label) === name),
    ),
  ]
  return labels.find(([text]) => squeezed(text) === squeezed(label))?.slice(1)
}

function squeezed(text: string): string {
  return text.toLowerCase().replaceAll(/[\s_.-]/g, '')
}
