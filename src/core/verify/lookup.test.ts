import { describe, expect, it } from 'vitest'
import { fingerprint, fingerprintKey, type Json, sensitive } from '../../base/sensitive/index.ts'
import { outcomeOfStored } from './lookup.ts'

const key = fingerprintKey(Buffer.alloc(32, 3))
const connection = { kind: 'connection', id: 'c', project: 'p', request: 'secret/data/airflow/connections/c' } as const
const variable = { ...connection, kind: 'variable' } as const
const stored = (data: Readonly<Record<string, Json>>) => sensitive(data)

describe('the outcome of looking up a stored entry', () => {
  it('has a digest for each field that Airflow receives, even an empty host', () => {
    const outcome = outcomeOfStored(
      connection,
      stored({ conn_type: 'http', host: '', port: 443, password: 'planted', extra: { a: 1 } }),
      'json',
      key,
    )
    expect(outcome).toEqual({
      kind: 'resolved',
      digests: {
        conn_type: fingerprint(sensitive('http'), key),
        host: fingerprint(sensitive(''), key),
        port: fingerprint(sensitive(443), key),
        password: fingerprint(sensitive('planted'), key),
        extra: fingerprint(sensitive({ a: 1 }), key),
      },
      warning: undefined,
    })
  })

  it.each(['constructor', 'json'] as const)('is `lost` if the connection has an unknown key (%s)', (generation) => {
    const outcome = outcomeOfStored(connection, stored({ conn_type: 'http', owner: 'planted' }), generation, key)
    expect(outcome).toMatchObject({ kind: 'lost', reason: expect.stringContaining('"owner"') })
    expect(JSON.stringify(outcome)).not.toContain('planted')
  })

  it('has a warning if only the other provider generation would fail to read the entry', () => {
    const data = stored({ conn_type: 'http', port: 'no number' })
    expect(outcomeOfStored(connection, data, 'json', key).kind).toBe('lost')
    const outcome = outcomeOfStored(connection, data, 'constructor', key)
    expect(outcome).toMatchObject({ kind: 'resolved', warning: expect.stringContaining('4.7.2 and later') })
  })

  it('uses the value of a variable, which must be a string', () => {
    expect(outcomeOfStored(variable, stored({ value: 'v' }), 'json', key)).toMatchObject({
      digests: { value: fingerprint(sensitive('v'), key) },
    })
    expect(outcomeOfStored(variable, stored({ value: 5 }), 'json', key).kind).toBe('lost')
  })

  it('contains no digests when no key is passed', () => {
    expect(outcomeOfStored(variable, stored({ value: 'v' }), 'json', undefined)).toMatchObject({ digests: {} })
  })
})
