import { expect, it } from 'vitest'
import { identityOf } from './identity.ts'

const hub = { name: 'quay', projects: [{ name: 'cranes' }, { name: 'ships' }] }
const of = (token) =>
  identityOf(hub, { path: 'auth/token/create', displayName: 'token', metadata: {}, policies: [], ...token }, 'session')

it.each([
  [{ path: 'auth/plenum-quay/login/Pat', metadata: { username: 'Pat' } }, 'person pat password'],
  [{ path: 'auth/sso/oidc/callback', displayName: 'sso-pat@example.org' }, 'person pat@example.org oidc'],
  [{ path: 'auth/approle/login', metadata: { role_name: 'plenum-quay-operator' } }, 'role operator approle'],
  [{ path: 'auth/jwt/login', metadata: { role: 'plenum-quay-ci' } }, 'role ci jwt'],
  [{ metadata: { username: 'pat' } }, 'token token token'],
])('identifies %j as %s', (token, expected) => {
  const { kind, name, method } = of(token)
  expect(`${kind} ${name} ${method}`).toBe(expected)
})

it('lists only the roles of this hub', () => {
  expect(of({ policies: ['plenum-quay-edit-cranes', 'plenum-dock-edit', 'plenum-dock-operator'] })).toMatchObject({
    grants: [{ role: 'edit', project: 'cranes' }],
    privilege: undefined,
  })
  expect(of({ policies: ['plenum-quay-operator'] }).privilege).toBe('operator')
})
