import { expect, it } from 'vitest'
import { sensitive } from '../../base/sensitive/index.ts'
import { isSecretValue } from './secrets.ts'

it.each([
  ['connection', 'db', 'password', '1234', true],
  ['connection', 'db', 'host', 'db.example.com', false],
  ['connection', 'chat', 'host', 'hooks.slack.com/services/T0/B0/made-up', true],
  ['connection', 'chat', 'host', 'https://example.com/in/q7Rm2Xc9Lp4Vb8Nt3Kz6Wd1F', true],
  ['connection', 'api', 'host', 'https://example.com/v2/orders', false],
  ['connection', 'db', 'login', 'etl', false],
  ['connection', 'db', 'extra.private_key', 'made-up', true],
  ['connection', 'db', 'extra.headers.Authorization', 'Bearer made-up', true],
  ['connection', 'db', 'extra.use_token', true, false],
  ['connection', 'db', 'extra.sslmode', 'require', false],
  ['variable', 'api_token', 'value', 'made-up', true],
  ['variable', 'tide_key', 'value', 'made-up', true],
  ['variable', 'max_tokens', 'value', '100', false],
  ['variable', 'token_enabled', 'value', 'true', false],
  ['variable', 'shift', 'value', 'night', false],
  ['variable', 'settings', 'value', '{"debug":true,"password":"made-up"}', false],
  ['secret', 'shop/radio', 'code', '7', true],
])('%s %s: %s = %j is a secret: %s', (kind, id, field, value, expected) => {
  expect(isSecretValue({ kind, id }, new Map([[field, sensitive(value)]]), field)).toBe(expected)
})
