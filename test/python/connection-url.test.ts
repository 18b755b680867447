/** Plenum and its module in Airflow write the same URL for a connection, or `verify` would see a difference. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { connectionUrl } from '../../src/vault/connection-url.ts'

const CASES = [
  [
    { conn_type: 'postgres', host: 'db', port: 5432, login: 'e@tl', password: "p/ä (*')", schema: 'sales' },
    'postgresql://e%40tl:p%2F%C3%A4%20%28%2A%27%29@db:5432/sales',
  ],
  [{ conn_type: 'mysql', host: '::1', extra: { ssl: true, charset: 'utf8' } }, 'mysql://[::1]?charset=utf8&ssl=true'],
  [{ conn_type: 'postgres', host: '/run/db', extra: '{"sslmode": "a b"}' }, 'postgresql://%2Frun%2Fdb?sslmode=a%20b'],
  [{ conn_type: 'redis', host: 'cache', password: 'p', extra: 'text' }, 'redis://:p@cache'],
  [{ conn_type: 'http', host: 'api', schema: 'https', extra: { Authorization: 'x' } }, 'https://api'],
  [{ conn_type: 'http', host: 'https://api/v1', port: '8443', login: 'me' }, 'https://me@api:8443/v1'],
  [{ conn_uri: 'postgres://as:stored@db' }, 'postgres://as:stored@db'],
  [{ host: 'db' }, null],
] as const

const PROGRAM = `import json, sys
from plenum_airflow.connection_url import connection_url
print(json.dumps([connection_url(one) for one in json.load(sys.stdin)]))`

it('writes a connection as a URL', () => {
  const [given, urls] = [CASES.map(([data]) => data), CASES.map(([, url]) => url)]
  const cwd = join(import.meta.dirname, '../../python/airflow-plugin/src')
  const printed = execFileSync('python3', ['-B', '-c', PROGRAM], {
    cwd,
    input: JSON.stringify(given),
    encoding: 'utf8',
  })
  expect(given.map((data) => connectionUrl(data) ?? null)).toEqual(urls)
  expect(JSON.parse(printed)).toEqual(urls)
})
