import { describe, expect, it } from 'vitest'
import { type CrossOriginRequest, checkCorsOrigin } from './cors.ts'

const SOME = { allowedOrigins: ['https://ui.example.com', 'http://localhost:3000'], allowedHeaders: ['X-Vault-Token'] }
const ALL = { allowedOrigins: ['*'], allowedHeaders: [] }
const asked = (more: Partial<CrossOriginRequest> = {}): CrossOriginRequest => ({
  method: 'GET',
  origin: 'https://ui.example.com',
  requestedMethod: undefined,
  ...more,
})

describe('cross-origin requests', () => {
  it('S49: are treated like any other request while CORS is off', () => {
    expect(checkCorsOrigin(undefined, asked({ method: 'OPTIONS', requestedMethod: 'GET' }))).toEqual({
      kind: 'pass',
      headers: [],
    })
  })

  it('pass, with the request’s origin echoed in the response', () => {
    for (const cors of [SOME, ALL]) {
      expect(checkCorsOrigin(cors, asked())).toEqual({
        kind: 'pass',
        headers: [
          ['Access-Control-Allow-Origin', 'https://ui.example.com'],
          ['Vary', 'Origin'],
        ],
      })
    }
    expect(checkCorsOrigin(SOME, asked({ origin: undefined }))).toEqual({ kind: 'pass', headers: [] })
  })

  it.each(['https://ui.example.com.evil.example', 'http://ui.example.com', 'https://ui.example.com:8443', '*', 'null'])(
    'S49: from %s are rejected',
    (origin) => {
      expect(checkCorsOrigin(SOME, asked({ origin }))).toMatchObject({
        kind: 'answer',
        reply: { status: 403 },
        headers: [],
      })
    },
  )

  it('S49: from the null origin are rejected, even if all origins are allowed', () => {
    expect(checkCorsOrigin(ALL, asked({ origin: 'null' }))).toMatchObject({ kind: 'answer', reply: { status: 403 } })
    const listed = { allowedOrigins: ['null'], allowedHeaders: [] }
    expect(checkCorsOrigin(listed, asked({ origin: 'null' }))).toMatchObject({ kind: 'answer', reply: { status: 403 } })
  })

  it('get a preflight response that does not allow credentials', () => {
    const verdict = checkCorsOrigin(SOME, asked({ method: 'OPTIONS', requestedMethod: 'LIST' }))
    expect(verdict).toMatchObject({ kind: 'answer', reply: { status: 204, body: undefined } })
    expect(new Map(verdict.headers)).toEqual(
      new Map([
        ['Access-Control-Allow-Origin', 'https://ui.example.com'],
        ['Vary', 'Origin'],
        ['Access-Control-Allow-Headers', 'X-Vault-Token'],
        ['Access-Control-Allow-Methods', 'DELETE, GET, OPTIONS, POST, PUT, LIST'],
        ['Access-Control-Max-Age', '300'],
      ]),
    )
    for (const requestedMethod of ['TRACE', 'list', undefined])
      expect(checkCorsOrigin(SOME, asked({ method: 'OPTIONS', requestedMethod }))).toMatchObject({
        kind: 'answer',
        reply: { status: 405 },
      })
  })
})
