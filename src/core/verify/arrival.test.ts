import { describe, expect, it } from 'vitest'
import { type JsonObject, readStoredConnection } from '../../airflow/index.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { compareDigests, isTypeTranslated } from './arrival.ts'

describe('compareDigests', () => {
  it('returns equal for identical fields', () => {
    expect(compareDigests({ host: 'a', port: 'b' }, { port: 'b', host: 'a' })).toEqual({ kind: 'equal' })
  })

  it('lists differing, missing and unexpected fields in sorted order', () => {
    expect(compareDigests({ password: 'a', host: 'b' }, { password: 'c', extra: 'd' })).toEqual({
      kind: 'different',
      fields: ['extra', 'host', 'password'],
    })
  })
})

it.each([
  [{ conn_type: 'my-crm' }, false, true],
  [{ conn_type: 'postgresql', host: 'h' }, false, true],
  [{ conn_type: 'postgres' }, false, false],
  [{ host: 'h' }, false, false],
])('detects whether a provider translates the connection type of %j', (fields: JsonObject, older, newer) => {
  const data = sensitive(fields)
  const readings = (['constructor', 'json'] as const).map((one) => readStoredConnection('a', data, one))
  expect(readings.map((read) => isTypeTranslated(data, read))).toEqual([older, newer])
})
