import { expect, test } from 'vitest'
import { CONNECTION_TYPES, formOf, isSecretField } from './connection-types.ts'
import { fieldLabelled } from './field-synonyms.ts'

test('a type can relabel and hide standard fields, and an unknown type shows them all', () => {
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

test('every label of every form maps to its own field', () => {
  for (const type of CONNECTION_TYPES) {
    const { fields, hidden, extra, extraLabel } = formOf(type)
    for (const { name, label } of [...fields, ...hidden])
      expect(fieldLabelled(type, label), `${type} ${label}`).toEqual([name])
    for (const { name, label } of extra) expect(fieldLabelled(type, label), `${type} ${label}`).toEqual(['extra', name])
    expect(fieldLabelled(type, `${extraLabel} as JSON`)).toEqual(['extra'])
  }
})

test.for([
  ['snowflake', 'database', ['extra', 'database']],
  ['trino', 'database', ['schema']],
  ['postgres', 'username', ['login']],
  ['http', 'database', undefined],
  ['aws', 'user', undefined],
  ['', 'database', undefined],
] as const)('for %j, %s is %j', ([type, label, keys]) => {
  expect(fieldLabelled(type, label)).toEqual(keys)
})
