import { expect, it } from 'vitest'
import { innerSecrets } from './inner-secrets.ts'

const KEY = 'Qx7vTz91LmPwHn4kRb62JdYs'

it.each([
  ['dsn', 'postgresql://etl:p%40ss@db.test:5432/sales?connect_timeout=5', ['p@ss']],
  ['dsn', 'redis://:p@ss@cache.test/0', ['p@ss']],
  ['dsn', 'jdbc:postgresql://db.test/sales?user=etl&password=p%40ss&ssl=true', ['p@ss']],
  ['dsn', 'Server=db.test;Uid=etl;Pwd=p%40ss;Timeout=5', ['p%40ss']],
  ['dsn', 'host=db.test user=etl password=plain', ['plain']],
  ['feed', `https://api.test/v1/quotes?apikey=${KEY}&page=2`, [KEY]],
  ['alerts', `https://chat.test/services/${KEY}?thread=1`, [`https://chat.test/services/${KEY}`]],
  ['header', `Bearer ${KEY}`, [KEY]],
  ['settings', '{"URI":"postgresql://etl:plain@db.test/sales","size":2}', ['plain']],
  ['settings', JSON.stringify({ nested: JSON.stringify({ password: 'plain', size: 2 }) }), ['plain']],
  ['api_key', `{"API_KEY":"${KEY}","region":"north"}`, [KEY]],
  ['db_password', '{"user":"etl","value":"plain"}', ['plain']],
  ['tokens', `["${KEY}","second"]`, [KEY, 'second']],
  ['password', '{"name":"plain"}', ['{"name":"plain"}']],
  ['password', `${KEY}==`, []],
  ['dsn', 'postgresql://etl@db.test:5432/sales?sslmode=require', []],
  ['page', 'https://docs.test:8080/contact?to=ops@docs.test', []],
])('finds the secrets in %s = %s', (name, text, secrets) => {
  expect(innerSecrets(name, text)).toEqual(secrets)
})
