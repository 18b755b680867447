import { expect, test } from 'vitest'
import { formOf, isSecretField } from './connection-types.ts'

test('a type names and hides standard fields, and an unknown one has all', () => {
  expect(formOf('postgresql').fields.map(({ label }) => label)).toContain('Database')
  expect(formOf('snowflake').hidden.map(({ name }) => name)).toEqual(['host', 'port'])
  expect(formOf('azure').extra[0]).toMatchObject({ name: 'tenantId', label: 'Tenant ID', isUsual: true })
  expect(formOf('constructor')).toMatchObject({ isKnown: false, hidden: [], extra: [] })
})

test.for([
  ['spark', ['extra', 'keytab'], true],
  ['kubernetes', ['extra', 'extra__kubernetes__kube_config'], true],
  ['http', ['extra', 'auth', 'X-API-Key'], true],
  ['http', ['extra'], true],
  ['http', ['conn_uri'], true],
  ['postgres', ['extra', 'sslmode'], false],
  ['postgres', ['host'], false],
] as const)('%s %j is secret: %s', ([type, keys, isSecret]) => {
  expect(isSecretField(type, keys)).toBe(isSecret)
})
