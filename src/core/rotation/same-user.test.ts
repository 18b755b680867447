import { expect, it } from 'vitest'
import { sensitive } from '../../base/sensitive/index.ts'
import { compareLogins, loginsIn } from './same-user.ts'

const OWN = { user: 'etl user', host: 'DB.example.com', port: 5432, password: 'p@ss', engine: 'postgres' }
const plain = { ...OWN, user: 'etl' }

it.each([
  ['same', plain, { conn_type: 'postgres', host: 'db.example.com.', login: 'etl' }],
  ['same', plain, { DB_HOST: 'db.example.com', DB_PORT: '5432', DB_USER: 'etl' }],
  ['same', plain, { value: 'host=db.example.com port=5432 user=etl' }],
  ['same', plain, { value: 'jdbc:postgresql://db.example.com/sales?user=etl' }],
  ['same', OWN, { value: 'db+postgresql://etl%20user:x@replica,db.example.com/airflow' }],
  ['same', plain, { value: 'postgresql://etl:p%40ss@db.example.com:6432/sales' }],
  ['maybe', plain, { value: 'postgresql://etl:p%40ss@pooler/sales' }],
  [undefined, plain, { value: 'postgresql://etl:other@db.example.com:5433/sales' }],
  [undefined, plain, { value: 'postgresql://reader:p%40ss@db.example.com/sales' }],
  [undefined, plain, { value: 'mysql://etl:p%40ss@db.example.com/sales' }],
  [undefined, plain, { conn_type: 'ssh', host: 'db.example.com', login: 'etl' }],
])('%s for %j in %j', (verdict, own, fields) => {
  const logins = loginsIn(new Map(Object.entries<string>(fields).map(([name, text]) => [name, sensitive(text)])))
  expect(logins.map((other) => compareLogins(own, other)).find(Boolean)).toBe(verdict)
})
