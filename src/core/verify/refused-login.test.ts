import { expect, it } from 'vitest'
import { explainRefusedLogin, type RoleFacts } from './refused-login.ts'

const WRONG = { code: 'vault-bad-request', errors: ['invalid role or secret ID'] } as const
const DENIED = { code: 'vault-denied', errors: ['permission denied'] } as const
const known = { accessor: 'a', createdAt: 0, expiresAt: undefined, usesLeft: 0, metadata: {} }
const facts = (settings: RoleFacts['settings'], rest: Partial<RoleFacts> = {}): RoleFacts => ({
  settings,
  isItsRoleId: true,
  secretId: undefined,
  ...rest,
})

it.each([
  ['expired', WRONG, facts({ secret_id_ttl: 7_776_000, secret_id_num_uses: 0 }), /has expired .*90 days/],
  [
    'spent',
    WRONG,
    facts({ secret_id_ttl: 0, secret_id_num_uses: 3 }),
    /^the secret ID has no uses left .*the limit is 3/,
  ],
  ['destroyed', WRONG, facts({ secret_id_ttl: 0, secret_id_num_uses: 0 }), /^the secret ID was destroyed$/],
  ['another role_id', WRONG, facts({}, { isItsRoleId: false }), /has a new role ID/],
  ['no role', WRONG, facts(undefined), /the role does not exist/],
  ['no permission to read the role', WRONG, undefined, /expired, has no uses left or was destroyed/],
  [
    'locked',
    DENIED,
    facts({ token_bound_cidrs: [] }, { secretId: known }),
    /^the role is locked out after too many failed logins, so all/,
  ],
  [
    'locked out, or a disallowed IP address',
    DENIED,
    facts({ token_bound_cidrs: ['10.0.0.0/8'] }),
    /or is not allowed to log in from this machine's IP address/,
  ],
])('%s', (_, error, found, text) => {
  expect(explainRefusedLogin(error, { role: found, unlock: 'unlock it' })?.text).toMatch(text)
})

it('suggests new credentials if they are wrong, and the unlock command after a lockout', () => {
  expect(explainRefusedLogin(WRONG, undefined)?.hint).toContain('`plenum up`')
  expect(explainRefusedLogin(DENIED, { role: undefined, unlock: 'unlock it' })?.hint).toMatch(/run `unlock it`$/)
  expect(explainRefusedLogin(DENIED, undefined)?.hint).toContain('`plenum verify`')
  expect(explainRefusedLogin({ code: 'vault-server', errors: [] }, undefined)).toBeUndefined()
})

it('does not suggest a lockout when lockout is disabled', () => {
  expect(explainRefusedLogin(DENIED, { role: facts({}), unlock: undefined })?.text).not.toContain('locked')
})
