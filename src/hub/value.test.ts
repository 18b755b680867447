import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Json } from '../base/sensitive/index.ts'
import { Findings } from './messages.ts'
import { explainIssues } from './explain.ts'
import { WRITTEN_HUB } from './schema/schema.ts'
import { readValue } from './value.ts'

const scalar = fc.constantFrom<Json>('a', 'NAME', '', 5, 9, true, null, 'hex', 'abcdefghijk', 'base64', 'keep')
const inner = fc.oneof(
  scalar,
  fc.dictionary(fc.constantFrom('length', 'alphabet', 'path', 'field', 'encoding', 'newline', 'x'), scalar, {
    maxKeys: 3,
  }),
)
const value: fc.Arbitrary<Json> = fc.oneof(
  scalar,
  fc.array(scalar, { maxLength: 2 }),
  fc.dictionary(fc.constantFrom('env', 'file', 'generate', 'prompt', 'vault', 'literal', 'external', 'other'), inner, {
    maxKeys: 2,
  }),
  fc.dictionary(fc.constantFrom('file', 'encoding', 'newline', 'path'), inner, { maxKeys: 3 }),
)

function hubWith(connection: Json): Json {
  return {
    version: 1,
    hub: 'h',
    airflow: { version: '3.3', provider: '4.8' },
    projects: { p: { connections: { c: connection } } },
  }
}

/** Returns whether the schema accepts the connection, and whether an error is reported for it. */
function judged(connection: Json): { readonly right: boolean; readonly explained: boolean } {
  const plain = hubWith(connection)
  const result = WRITTEN_HUB.safeParse(plain)
  const findings = new Findings(() => ({ file: 'f', line: 1, column: 1 }))
  explainIssues(result.error?.issues ?? [], plain, findings)
  return { right: result.success, explained: findings.errors.length > 0 }
}

describe('the schema and readValue', () => {
  it('agree on every string field', async () => {
    await fc.assert(
      fc.property(value, (raw) => {
        const reading = readValue(raw, 'text', '/')
        const right = reading.kind === 'reference' || (reading.kind === 'literal' && typeof reading.value === 'string')
        expect(judged({ conn_type: 'x', login: raw })).toEqual({ right, explained: !right })
      }),
      { numRuns: 500 },
    )
  })

  it('agree on every password', async () => {
    await fc.assert(
      fc.property(value, (raw) => {
        const right = readValue(raw, 'text', '/').kind === 'reference'
        expect(judged({ conn_type: 'x', password: raw })).toEqual({ right, explained: !right })
      }),
      { numRuns: 500 },
    )
  })

  it('agree on every port', async () => {
    await fc.assert(
      fc.property(value, (raw) => {
        const reading = readValue(raw, 'port', '/')
        const right = reading.kind === 'reference' || (reading.kind === 'literal' && typeof raw === 'number')
        expect(judged({ conn_type: 'x', port: raw })).toEqual({ right, explained: !right })
      }),
      { numRuns: 500 },
    )
  })

  it('report an error for every connection that the schema rejects', async () => {
    const anything = fc.oneof(
      value,
      fc.dictionary(fc.constantFrom('conn_type', 'external', 'extra', 'port', 'host', 'x'), value),
    )
    await fc.assert(
      fc.property(anything, (raw) => {
        const { right, explained } = judged(raw)
        expect(explained).toBe(!right)
      }),
      { numRuns: 500 },
    )
  })
})
