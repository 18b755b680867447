import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { JsonObject } from '../airflow/connection.ts'
import { sensitive } from '../base/sensitive/index.ts'
import { changeRecord, withRecordsOf } from './formats/change-records.ts'
import { type ConnectionSummary, readSummaryRecord, summarize, summaryRecord } from './connection-summary.ts'
import { metadataProblem } from './formats/metadata-limits.ts'

const CANARY = 'k4nary'
const WRITTEN = { version: 2, at: 1_798_317_600_123 }
const of = (data: JsonObject, before?: ConnectionSummary) => summarize(sensitive(data), before)

/** Generates secrets that mix URI punctuation with marker strings that must never appear in a summary. */
const secret = fc
  .array(fc.constantFrom(CANARY, CANARY, '4242', '://', '%40', '%2F', ...'@:/?#;,&=[]\\ %."\n'), {
    minLength: 1,
    maxLength: 6,
  })
  .map((pieces) => pieces.join(''))

const textOf = (data: JsonObject): string => JSON.stringify(of(data) ?? {})
const SECRET = /k4nary|4242/i

describe('a summary contains no secret', () => {
  it('from a URI, whether or not its password is encoded', async () => {
    const uris = (text: string) =>
      [text, encodeURIComponent(text)].flatMap((one) => [
        `postgres://me:${one}@db:5432/app`,
        `postgres://:${one}@db`,
        `http://${one}@db`,
        `me:${one}@db/app`,
        `http://https://me:${one}@db`,
        `postgres://db/app?password=${one}`,
        `http://https%3A%2F%2Fchat.example%2Fhooks%2F${encodeURIComponent(text)}`,
      ])
    await fc.assert(
      fc.property(secret, fc.constantFrom('conn_uri', 'uri'), (text, key) => {
        for (const uri of uris(text)) expect(textOf({ [key]: uri }), uri).not.toMatch(SECRET)
      }),
      { numRuns: 200 },
    )
  })

  it('from a host that is a URL or a connection string', async () => {
    const starts = ['https://chat.example/', 'chat.example?key=', 'db:1433;password=', 'jdbc:mysql://db#', 'a,b/', '/']
    await fc.assert(
      fc.property(secret, (text) => {
        for (const host of [...starts.map((start) => start + text), `https://me:${text}@db`, `${text}@db`, { text }]) {
          const fields = { conn_type: 'http', host, login: text, password: text, schema: text, extra: { text } }
          expect(textOf(fields)).not.toMatch(SECRET)
          expect(textOf({ conn_uri: JSON.stringify(fields) })).not.toMatch(SECRET)
        }
      }),
    )
  })

  it('that was pasted as the host, the type or the whole URI', () => {
    const token = 'q8Zr4Lw0Xk7Vb2Nm5Tc9Hy3Js6'
    for (const data of [
      { host: token },
      { conn_type: token },
      { conn_uri: token },
      { conn_uri: `http://${token}` },
      { port: token },
    ])
      expect(textOf(data).toLowerCase()).not.toContain(token.toLowerCase())
  })
})

it('updates a summary from a patch', () => {
  const before = { type: 'postgres', host: 'db', port: 5432 }
  expect(of({ password: CANARY }, before)).toEqual(before)
  expect(of({ conn_type: 'mysql', port: null }, before)).toEqual({ type: 'mysql', host: 'db' })
  expect(of({ conn_uri: 'ftp://files' }, before)).toEqual({ type: 'ftp', host: 'files' })
  expect(of({ conn_uri: null, host: 'new' }, before)).toEqual({ host: 'new' })
})

it("fits Vault's metadata limits, and is dropped to make room for other keys", () => {
  const longest = of({
    conn_type: 't'.repeat(64),
    host: `jdbc:${'s'.repeat(32)}://${'h'.repeat(253)}:65535/x`,
    port: 65_535,
  })
  const records = {
    ...changeRecord({ action: 'write', version: 1, at: 1 }, {}),
    ...summaryRecord(WRITTEN, longest ?? {}),
  }
  const keys = (count: number) => Object.fromEntries(Array.from({ length: count }, (_, at) => [`key-${at}`, 'v']))
  expect(metadataProblem(records)).toBeUndefined()
  expect(readSummaryRecord(withRecordsOf(keys(43), records), WRITTEN)?.host).toHaveLength(303)
  expect(withRecordsOf(keys(64), records)).toEqual(keys(64))
})
