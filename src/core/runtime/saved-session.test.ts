import { mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { sensitive } from '../../base/sensitive/index.ts'
import { ADMINISTRATORS } from '../../hub/index.ts'
import { configFolder } from './config-folder.ts'
import { readSession, saveSession } from './saved-session.ts'

const home = mkdtempSync(join(tmpdir(), 'plenum-session-'))
const user = { config: configFolder({ env: {}, home }) }
const at = (address: string, ...otherAddresses: string[]) => ({ connection: { address, otherAddresses } })
const PLACE = at('https://a', 'https://b')
const FILE = join(user.config.path, 'sessions/491316ba34bb0a02c0e7560e9e803f56b2000f3efed199a5dc1e2f59c2f44c32.json')
mkdirSync(dirname(FILE), { recursive: true })
afterAll(() => rmSync(home, { recursive: true }))

it('reads a version 1 session, but only for the addresses it was saved for', () => {
  writeFileSync(FILE, '{"version":1,"token":"canary","expiresAt":9999999999999}')
  const places = [PLACE, at('https://b', 'https://a'), at('https://a', 'https://b', 'https://c'), at('https://c')]
  expect(places.map((place) => readSession(user, place)?.token.reveal())).toEqual([
    'canary',
    'canary',
    undefined,
    undefined,
  ])
})

it.each(['canary', '{"version":2,"token":"canary","expiresAt":1}'])('rejects %s without quoting it', (text) => {
  writeFileSync(FILE, text)
  expect(() => readSession(user, PLACE)).toThrow(/^\S+ is not a valid session file \(expected version 1\)$/)
})

it('saves a session with mode 0600, and ignores an expired one from an older release', () => {
  saveSession(user, PLACE, { token: sensitive('canary'), expiresAt: Date.now() - 1 })
  expect([statSync(FILE).mode & 0o777, readSession(user, PLACE)]).toEqual([0o600, undefined])
})

it('reads an expired session that records its login method', () => {
  const method = '{"kind":"password","mount":"plenum-quay","name":"pat"}'
  writeFileSync(FILE, `{"version":1,"token":"canary","method":${method},"expiresAt":2,"renewAt":1,"isPrinted":true}`)
  expect(readSession(user, PLACE)).toMatchObject({ method: JSON.parse(method), renewAt: 1, isPrinted: true })
})

it("ignores an administrator's expired session, so scripts on that machine fall back to `auth`", () => {
  const method = { kind: 'password', mount: ADMINISTRATORS.mount, name: 'admin' } as const
  saveSession(user, PLACE, { token: sensitive('canary'), method, expiresAt: 1 })
  expect(readSession(user, PLACE)).toBeUndefined()
})

it('keeps a session for each environment of a shared Vault', () => {
  const staging = { ...user, target: { kind: 'remote', prefix: 'staging' } }
  saveSession(user, PLACE, { token: sensitive('prod'), expiresAt: 9999999999999 })
  saveSession(staging, PLACE, { token: sensitive('staging'), expiresAt: 9999999999999 })
  expect([user, staging].map((one) => readSession(one, PLACE).token.reveal())).toEqual(['prod', 'staging'])
})
