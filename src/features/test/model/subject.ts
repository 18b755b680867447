/** The normalized form of a connection under test. Pure. */
import { isFalsy } from '../../../airflow/connection.ts'
import { isSecretField, type JsonObject, type ReadConnection } from '../../../airflow/index.ts'
import { type Json, type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { type DeclaredTest, flattenData, splitFieldPath, textOf } from '../../../hub/index.ts'

export interface Subject {
  readonly id: string
  /** The connection type without any SQLAlchemy driver suffix, such as `postgres` for `postgresql+psycopg2`. */
  readonly type: string
  readonly storedType: string
  /** The fields that have a value, by dotted name: `host`, `extra.ssl.ca`. */
  readonly fields: ReadonlyMap<string, Sensitive<string>>
  readonly extra: Sensitive<JsonObject>
  readonly test: DeclaredTest
}

export function subjectOf(connection: ReadConnection, test: DeclaredTest = {}): Subject {
  const { connId, connType, host, port, schema, login, password, extra = sensitive({}) } = connection
  const all = Object.entries({ host, port, schema, login, password: password?.reveal(), extra: extra.reveal() })
  const filled = all.filter((entry): entry is [string, Json] => !isFalsy(entry[1]))
  const fields = [...flattenData('connection', sensitive(Object.fromEntries(filled)))]
  const storedType = typeof connType === 'string' ? connType : ''
  return {
    id: connId,
    type: /^postgres(?:ql)?\+\w+$/.test(storedType) ? 'postgres' : storedType,
    storedType,
    fields: new Map(fields.flatMap(([name, value]) => (value.reveal() === null ? [] : [[name, textOf(value)]]))),
    extra,
    test,
  }
}

/** Returns a field's value, or an empty string if the field is not set. */
export function fieldOf({ fields }: Subject, name: string): string {
  return fields.get(name)?.reveal() ?? ''
}

export function hasSecret({ type, fields }: Subject): boolean {
  return [...fields].some(([name, value]) => value.reveal() !== '' && isSecretField(type, splitFieldPath(name)))
}
