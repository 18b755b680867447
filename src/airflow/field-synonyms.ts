/** Maps form labels and mistyped keys to connection fields. Pure. */
import { formOf } from './connection-types.ts'

/** Common alternative names for connection fields, mostly taken from Airflow's own forms. */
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

/**
 * Finds a connection field by its label in the form for `connType`, and returns the field's path. For example,
 * `Database` is `['schema']` for Postgres and `['extra', 'database']` for Snowflake. Case, spaces and punctuation are
 * ignored.
 *
 * Common synonyms also match, such as `username` for `login`. Synonyms are ignored if `connType` is empty, or if the
 * type uses the field for a different purpose.
 */
export function fieldLabelled(connType: string, label: string): readonly string[] | undefined {
  const { fields, hidden, extra, extraLabel, key } = formOf(connType)
  const labels: (readonly [label: string, ...keys: string[]])[] = [
    ['Connection type', 'conn_type'],
    ['Type', 'conn_type'],
    ['Description', 'description'],
    [extraLabel, 'extra'],
    [`${extraLabel} as JSON`, 'extra'],
    ...[...fields, ...hidden].map((field) => [field.label, field.name] as const),
    ...extra.flatMap((field) => [field.label, field.name].map((text) => [text, 'extra', field.name] as const)),
    ...(key?.passphrase === undefined ? [] : [['Passphrase', ...key.passphrase.split('.')] as const]),
    ...[...CONNECTION_SYNONYMS].filter(
      ([, name]) =>
        connType !== '' && fields.some((field) => field.name === name && normalizeLabel(field.label) === name),
    ),
  ]
  return labels.find(([text]) => normalizeLabel(text) === normalizeLabel(label))?.slice(1)
}

function normalizeLabel(text: string): string {
  return text.toLowerCase().replaceAll(/[\s_.-]/g, '')
}
