import { expect, it } from 'vitest'
import { type AuditRecord, parseLine } from '../../../core/audit-log/record.ts'
import { ForwardedLogins } from './forwarded-logins.ts'

/** Builds a login record as OpenBao 2.7 writes it to the audit log. */
function login(time: number, port: number, error?: string): AuditRecord {
  const request = { operation: 'update', path: 'auth/approle/login', remote_address: '10.0.0.1', remote_port: port }
  const response = error === undefined ? { auth: { policies: [] } } : { data: { error: 'hmac-sha256:05e7' } }
  return parseLine(JSON.stringify({ time: new Date(time), type: 'response', request, response, error })) as AuditRecord
}

it('counts a failure on a standby only if no success on the same connection follows', () => {
  const logins = new ForwardedLogins()
  const [forwarded, refused] = [login(29_999, 1, 'invalid request'), login(29_999, 2, 'invalid request')]
  expect([forwarded, refused, refused].map((one) => logins.holds(one))).toEqual([true, true, true])
  expect(logins.refused(31_000)).toEqual([])
  expect(logins.holds(login(30_001, 1))).toBe(false)
  expect(logins.refused(200_000)).toEqual([refused])
  expect(logins.refused(300_000)).toEqual([])
})

it('does not delay reporting a wrong secret ID', () => {
  expect(new ForwardedLogins().holds(login(0, 1, 'invalid credentials'))).toBe(false)
})
