import { expect, it } from 'vitest'
import { sensitive } from '../base/sensitive/index.ts'
import { readConnectionText } from './connection-text.ts'

it.each([
  ['jdbc:postgresql://planted:5432/db?user=a&password=planted', 'JDBC URL'],
  [' JDBC:mysql://planted/db', 'JDBC URL'],
  ['jdbc:sqlserver://h;user=a;password=planted', 'JDBC URL'],
  ['jdbc:oracle:thin:a/planted@h:1521:db', 'JDBC URL'],
  ['postgresql+psycopg2://a:planted@h/db', 'SQLAlchemy URL'],
  ['mysql+planted://a:planted@h/db', 'SQLAlchemy URL'],
  ['sqlserver://h;user=a;password=planted', 'after a ";"'],
  ['sqlserver://h:1433;user=a;password=a@planted', 'after a ";"'],
  ['r2dbc:mysql://a:planted@h/db', 'valid Airflow connection URI'],
])('refuses %s without repeating it', (text, problem) => {
  const reading = readConnectionText('a', sensitive(text))
  expect(reading).toEqual({ problem: expect.stringContaining(problem), hint: expect.any(String) })
  expect(JSON.stringify(reading)).not.toContain('planted')
})

it.each([
  ['postgresql://a:b+c;d@h/db;e', 'postgres', 'h'],
  ['jdbc://a:b@jdbc%3Asqlserver%3A%2F%2Fh%3Ba%3Db', 'jdbc', 'jdbc:sqlserver://h;a=b'],
  ['spark://k8s://h', 'spark', 'k8s://h'],
  ['{"conn_type": "mysql+pymysql", "host": "h"}', 'mysql+pymysql', 'h'],
])('accepts %s', (text, type, host) => {
  const reading = readConnectionText('a', sensitive(text))
  const fields = 'fields' in reading ? reading.fields : undefined
  expect([fields?.get('conn_type')?.reveal(), fields?.get('host')?.reveal()]).toEqual([type, host])
})
