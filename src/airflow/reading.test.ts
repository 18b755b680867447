import { describe, expect, it } from 'vitest'
import { type Json, Sensitive, sensitive } from '../base/sensitive/index.ts'
import { type ProviderGeneration, readStoredConnection, readStoredVariable } from './reading.ts'

type Secret = Readonly<Record<string, Json>>

/** Returns the fields that Airflow reads from the secret, or the reason why it cannot read the secret. */
function read(secret: Secret, generation: ProviderGeneration): unknown {
  const reading = readStoredConnection('x', sensitive(secret), generation)
  if (reading.kind === 'lost') return reading.reason
  if (reading.kind !== 'connection') return reading
  const fields = Object.entries(reading.connection).map(([name, field]) => [
    name,
    field instanceof Sensitive ? (field.reveal() as Json) : field,
  ])
  return Object.fromEntries(fields.filter(([name, value]) => value !== undefined && name !== 'connId'))
}

const NO_OBJECT = 'the "extra" field is not a JSON object'

describe('readStoredConnection', () => {
  it.each<[Secret, unknown, unknown]>([
    // Columns: the secret, what providers up to 4.7.1 read, and what providers 4.7.2 and later read.
    [{}, {}, {}],
    [
      { conn_type: 'http', host: 'h', port: 80, extra: { a: [1, 2.5, true] } },
      { connType: 'http', host: 'h', port: 80, extra: { a: [1, 2.5, true] } },
      { connType: 'http', host: 'h', port: 80, extra: { a: [1, 2.5, true] } },
    ],
    [{ conn_type: 'postgresql' }, { connType: 'postgresql' }, { connType: 'postgres' }],
    [
      { conn_type: 'google-cloud-platform' },
      { connType: 'google-cloud-platform' },
      { connType: 'google_cloud_platform' },
    ],
    [{ host: 'h' }, { host: 'h' }, { host: 'h' }],
    [{ port: '5432' }, { port: '5432' }, { port: 5432 }],
    [{ port: '' }, { port: '' }, {}],
    [{ port: 0 }, { port: 0 }, {}],
    [{ port: 'http' }, { port: 'http' }, 'the "port" field is not a number'],
    [{ extra: '{"a": 1}' }, { extra: { a: 1 } }, { extra: { a: 1 } }],
    [{ extra: '' }, {}, {}],
    [{ extra: null, host: null }, {}, {}],
    [{ extra: '[1]' }, NO_OBJECT, NO_OBJECT],
    [{ extra: 'text' }, NO_OBJECT, NO_OBJECT],
    [{ extra: [1] }, NO_OBJECT, NO_OBJECT],
    [{ password: 5 }, 'the "password" field is not a string', 'the "password" field is not a string'],
    [{ conn_type: 5 }, 'the "conn_type" field is not a string', 'the "conn_type" field is not a string'],
    [{ login: 5 }, { login: 5 }, { login: 5 }],
  ])('reads %j', (secret, old, current) => {
    expect(read(secret, 'constructor')).toEqual(old)
    expect(read(secret, 'json')).toEqual(current)
  })

  it.each(['owner', 'rotated_at', 'conn_id', 'extra_dejson', 'team_name', 'value'])(
    'no provider can read a connection with the key %j',
    (key) => {
      const reason = `it contains keys that are not connection fields: "${key}"`
      expect(read({ conn_type: 'http', [key]: 'planted' }, 'constructor')).toBe(reason)
      expect(read({ conn_type: 'http', [key]: 'planted' }, 'json')).toBe(reason)
    },
  )

  describe('conn_uri', () => {
    it.each<[Secret, unknown, unknown]>([
      [
        { conn_uri: 'postgresql://u:p@h:1/s?a=1', owner: 'x', port: 'y' },
        { connType: 'postgres', login: 'u', password: 'p', host: 'h', port: 1, schema: 's', extra: { a: '1' } },
        { connType: 'postgres', login: 'u', password: 'p', host: 'h', port: 1, schema: 's', extra: { a: '1' } },
      ],
      [
        { conn_uri: '' },
        'it contains keys that are not connection fields: "conn_uri"',
        'it contains keys that are not connection fields: "conn_uri"',
      ],
      [{ conn_uri: 5 }, 'the "conn_uri" field is not a string', 'the "conn_uri" field is not a string'],
      [{ conn_uri: 'x://u:planted@h:bad' }, 'the URI is invalid', 'the URI is invalid'],
      [{ conn_uri: 'x://h?__extra__=planted' }, NO_OBJECT, NO_OBJECT],
      [{ conn_uri: ' {"port": "80"}' }, { connType: '', host: '', schema: '"port": "80"}' }, { port: 80 }],
      [
        { conn_uri: '{planted' },
        { connType: '', host: '', schema: 'planted' },
        'the "conn_uri" field starts with "{" but is not valid JSON',
      ],
    ])('takes precedence over all other keys: %j', (secret, old, current) => {
      expect(read(secret, 'constructor')).toEqual(old)
      expect(read(secret, 'json')).toEqual(current)
    })
  })

  describe('uri', () => {
    const fields = { connType: 'x', host: 'h', schema: '' }
    const mixed = 'the "uri" field cannot be combined with other fields'
    it.each<[Secret, unknown, unknown]>([
      [{ uri: 'x://h' }, fields, fields],
      [{ uri: 'x://h', port: 0, extra: {} }, fields, fields],
      [{ uri: 'x://h', host: '' }, fields, mixed],
      [{ uri: 'x://h', host: 'i' }, mixed, mixed],
      [{ uri: 'x://h', description: 'd' }, { ...fields, description: 'd' }, mixed],
      [{ uri: '', host: 'i' }, { host: 'i' }, mixed],
      [{ uri: null, host: 'i' }, { host: 'i' }, { host: 'i' }],
      [{ uri: 5 }, 'the "uri" field is not a string', 'the "uri" field is not a string'],
      [{ uri: 0 }, {}, 'the "uri" field is not a string'],
      [{ uri: '' }, {}, {}],
    ])('cannot be mixed with other fields: %j', (secret, old, current) => {
      expect(read(secret, 'constructor')).toEqual(old)
      expect(read(secret, 'json')).toEqual(current)
    })
  })
})

describe('readStoredVariable', () => {
  it('reads the string in `value`, and ignores other keys', () => {
    const reading = readStoredVariable(sensitive({ value: '', owner: 'x' }))
    expect(reading.kind === 'variable' ? reading.value.reveal() : reading).toBe('')
  })

  it.each<[Secret, string]>([
    [{}, 'the "value" field is missing'],
    [{ value: null }, 'the "value" field is missing'],
    [{ Value: 'planted' }, 'the "value" field is missing'],
    [{ value: 5 }, 'the "value" field is not a string'],
    [{ value: { planted: 1 } }, 'the "value" field is not a string'],
  ])('cannot read %j', (secret, reason) => {
    expect(readStoredVariable(sensitive(secret))).toEqual({ kind: 'lost', reason })
  })
})
