import { expect, it } from 'vitest'
import { sensitive } from '../../../base/sensitive/index.ts'
import { snowflakeLogin } from './snowflake-api.ts'

function loginWith(extra: object) {
  const fields = [
    ['conn_type', 'snowflake'],
    ['login', 'u'],
    ['host', 'ignored'],
    ...Object.entries(extra).map(([key, value]) => [`extra.${key}`, value]),
  ]
  return snowflakeLogin(new Map(fields.map(([name, value]) => [name, sensitive(value)])))
}

it.each([
  [{ account: 'org-name' }, 'org-name.snowflakecomputing.com', 'ORG-NAME'],
  [{ account: 'xy1.eu-west-2.aws' }, 'xy1.eu-west-2.aws.snowflakecomputing.com', 'XY1'],
  [{ extra__snowflake__account: 'xy1.old', region: 'eu-west-1' }, 'xy1.eu-west-1.snowflakecomputing.com', 'XY1'],
  [{ account: 'xy1', region: 'us-west-2' }, 'xy1.snowflakecomputing.com', 'XY1'],
  [{ account: 'xy1.cn-north-1' }, 'xy1.cn-north-1.snowflakecomputing.cn', 'XY1'],
  [{ account: 'xy1-abc.global' }, 'xy1-abc.global.snowflakecomputing.com', 'XY1'],
])('finds the address and account of %j', (extra, host, account) => {
  expect(loginWith(extra)).toMatchObject({ origin: `https://${host}`, account })
})

it.each([{ account: 'example.com/' }, { account: 'a', host: 'b@example.com' }, { account: 'a', port: '99999' }])(
  'refuses %j',
  (extra) => expect(() => loginWith(extra)).toThrow('valid address'),
)
