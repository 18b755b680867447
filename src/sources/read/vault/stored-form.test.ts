import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type JsonObject, readStoredConnection, readStoredVariable } from '../../../airflow/index.ts'
import { parseExactJson, sensitive } from '../../../base/sensitive/index.ts'
import { storedForm } from './stored-form.ts'

function form(kind: 'connection' | 'variable' | 'secret', data: JsonObject) {
  const stored = storedForm(kind, 'x', sensitive(data))
  return stored.kind === 'refused'
    ? { refused: stored.reason }
    : { data: stored.data.reveal(), notes: stored.notes.map(({ kind, text }) => `${kind}: ${text}`) }
}

describe('a connection', () => {
  it('with the eight standard fields is unchanged', () => {
    const data = { conn_type: 'http', host: 'H', login: 'l', password: 'p', port: 443, schema: 's', extra: { a: [1] } }
    expect(form('connection', data)).toEqual({ data, notes: [] })
  })

  it('preserves numbers in its extra, and formats other numbers as Python does', () => {
    const written = '{"conn_type":"http","host":1.0,"port":443.0,"extra":{"id":12345678901234567890,"a":[1e3]}}'
    const { data, notes } = form('connection', parseExactJson(written) as JsonObject)
    expect(JSON.stringify(data ?? null)).toBe(
      '{"conn_type":"http","host":"1.0","port":443,"extra":"{\\"id\\":12345678901234567890,\\"a\\":[1e3]}"}',
    )
    expect(notes).toEqual([
      'normalised: non-string fields are stored as strings: "host"',
      'normalised: the extra field is stored as a JSON string, to keep its numbers exactly as written',
    ])
  })

  it('written as strings by the Vault CLI gets a normalised type and a numeric port', () => {
    const data = { conn_type: 'postgresql', port: '5432', extra: '{"a": 1}', host: '' }
    const stored = form('connection', data)
    expect(stored.data).toEqual({ conn_type: 'postgres', host: '', port: 5432, extra: { a: 1 } })
    expect(stored.notes).toEqual([
      'normalised: Airflow reads the connection type as postgres',
      'normalised: the port is converted from a string to a number, as Airflow does',
    ])
  })

  it('that is a URI is converted to the eight fields, with a note about what a URI loses', () => {
    const stored = form('connection', { conn_uri: 'postgresql://u:p%2Fw@DB.Example.com:1/s?a=b', note: 'secret-note' })
    expect(stored.data).toEqual({
      conn_type: 'postgres',
      host: 'db.example.com',
      login: 'u',
      password: 'p/w',
      port: 1,
      schema: 's',
      extra: { a: 'b' },
    })
    expect(stored.notes?.[0]).toContain('"note" not imported: Airflow ignores all other fields when conn_uri is set')
    expect(stored.notes?.[1]).toMatch(
      /^lossy: the connection is converted from a URI to separate fields; these details may have been lost when the URI was created: the description/,
    )
    expect(form('connection', { uri: 'http://h/' }).data).toEqual({ conn_type: 'http', host: 'h', schema: '' })
    expect(form('connection', { conn_uri: '{"conn_type": "http"}' }).data).toEqual({ conn_type: 'http' })
  })

  it('with unknown keys that Airflow would fail on is stored without them, with a note', () => {
    const stored = form('connection', { conn_type: 'http', owner: 'planted-owner', conn_uri: '' })
    expect(stored.data).toEqual({ conn_type: 'http' })
    expect(stored.notes).toHaveLength(1)
    expect(stored.notes?.[0]).toMatch(
      /^kept-aside: "owner", "conn_uri" not imported: unknown connection fields make Airflow fail to load/,
    )
    expect(stored.notes?.[0]).not.toContain('planted')
  })

  it.each([
    [{}],
    [{ owner: 'planted' }],
    [{ conn_type: 'http', port: 'planted' }],
    [{ conn_type: 'http', extra: 'planted' }],
    [{ conn_type: 'http', extra: '[1]' }],
    [{ conn_uri: 'http://planted:pa#ss@host/x' }],
    [{ conn_type: 'http', host: ['planted'] }],
    [{ conn_type: 'http', password: 1234567 }],
    [{ conn_type: 'http', uri: 'http://planted' }],
  ])('that Airflow could not read is rejected without showing any part of it: %#', (data) => {
    const { refused } = form('connection', data)
    expect(refused).toBeDefined()
    expect(refused).not.toMatch(/planted|1234567/)
  })

  it.each(['{"id": 12345678901234567890}', '{"timeout": 1.0}'])('keeps the extra %s as a string', (extra) => {
    expect(form('connection', { conn_type: 'http', extra })).toEqual({
      data: { conn_type: 'http', extra },
      notes: ['normalised: the extra field is stored as a JSON string, to keep its numbers exactly as written'],
    })
  })

  it('is read the same before and after conversion by both backend generations', async () => {
    const text = fc.string({ minLength: 1, maxLength: 6 })
    const record = fc.record(
      {
        conn_type: fc.constantFrom('http', 'postgresql', 'google-cloud-platform'),
        host: text,
        login: text,
        password: text,
        port: fc.oneof(
          fc.nat(65_535).filter((port) => port > 0),
          fc
            .nat(65_535)
            .filter((port) => port > 0)
            .map(String),
        ),
        extra: fc.dictionary(
          fc.string({ minLength: 1 }).filter((key) => key !== '__proto__'),
          fc.oneof(fc.integer(), text),
          { minKeys: 1 },
        ),
      },
      { requiredKeys: ['conn_type'] },
    )
    await fc.assert(
      fc.property(record, (data) => {
        const stored = storedForm('connection', 'x', sensitive(data as JsonObject))
        if (stored.kind === 'refused') throw new Error(stored.reason)
        const before = readStoredConnection('x', sensitive(data as JsonObject), 'json')
        for (const generation of ['json', 'constructor'] as const) {
          const after = readStoredConnection('x', stored.data, generation)
          expect(clear(after)).toEqual(clear(before))
        }
      }),
    )
  })
})

function clear(reading: ReturnType<typeof readStoredConnection>): unknown {
  if (reading.kind !== 'connection') return reading
  const { password, extra, ...rest } = reading.connection
  return { ...rest, password: password?.reveal(), extra: extra?.reveal() }
}

describe('an extra in a URI', () => {
  it.each(['uri', 'conn_uri'])('in %s is kept as a string if parsing would change its numbers', (key) => {
    const extra = '{"id": 12345678901234567890}'
    const { data, notes } = form('connection', { [key]: `http://h/?__extra__=${encodeURIComponent(extra)}` })
    expect(data).toEqual({ conn_type: 'http', host: 'h', schema: '', extra })
    expect(notes?.at(-1)).toContain('the extra field is stored as a JSON string')
  })
})

describe('a variable', () => {
  it('is stored as a string', () => {
    expect(form('variable', { value: 'v' })).toEqual({ data: { value: 'v' }, notes: [] })
    expect(form('variable', { value: '' })).toEqual({ data: { value: '' }, notes: [] })
  })

  it('of another type becomes a string that Airflow can return', () => {
    const stored = form('variable', { value: { a: 1 }, owner: 'planted' })
    expect(stored.data).toEqual({ value: '{"a":1}' })
    expect(stored.notes?.join()).toMatch(
      /"owner" not imported: Airflow reads only the "value" key.*converted to JSON text/,
    )
    expect(stored.notes?.join()).not.toContain('planted')
    expect(readStoredVariable(sensitive(stored.data ?? {})).kind).toBe('variable')
  })

  it('without a value is rejected', () => {
    expect(form('variable', { other: 'x' }).refused).toContain('no "value"')
    expect(form('variable', { value: null }).refused).toContain('no "value"')
  })
})

describe('a secret', () => {
  it('is unchanged, including its numbers', () => {
    expect(form('secret', { a: { b: [null, 1.5, true] } }).data).toEqual({ a: { b: [null, 1.5, true] } })
    const exact = parseExactJson('{"a":[{"b":12345678901234567890}],"c":1.0}') as JsonObject
    expect(form('secret', exact).data).toBe(exact)
  })
})
