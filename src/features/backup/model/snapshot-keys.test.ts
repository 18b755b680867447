import { expect, it } from 'vitest'
import { activeParts, isLeftOut, leasedPaths, serverOfSnapshot } from './snapshot-keys.ts'

const UUID = '6e45a74f-40aa-2691-6209-8b704ecb2ffc'
const PASSIVE = [
  `logical/kv2/${UUID}/config`,
  `logical/kv2/${UUID}/policy/metadata`,
  'logical/identity/oidc_provider/provider/default',
  'logical/cubbyhole/JjdGIOxOr8fm1Agg3RNfaaWq/response',
]

it.each([
  'core/audit',
  'core/local-audit',
  'core/lock',
  `core/leader/${UUID}`,
  'sys/expire/id/database/creds/app/x',
  `namespaces/${UUID}/sys/expire/id/aws/creds/app/x`,
  `auth/${UUID}/config`,
  `auth/${UUID}/crls/company`,
])('omits %s', (key) => expect(isLeftOut(key)).toBe(true))

it.each([
  ...PASSIVE,
  'core/audited-headers',
  'core/local-mounts',
  'sys/expire/id/auth/approle/login/x',
  `namespaces/${UUID}/sys/expire/id/auth/token/create/x`,
  `auth/${UUID}/secret_id/a/b`,
  `auth/${UUID}/salt`,
  'logical/kv1/core/audit',
])('keeps %s', (key) => expect(isLeftOut(key)).toBe(false))

it('lists the paths that have secret leases', () => {
  const leases = ['team/db/creds/app/x', 'team/db/creds/app/y', 'auth/approle/login/x', 'sys/wrapping/wrap/x']
  expect(leasedPaths([...PASSIVE, ...leases.map((id) => `sys/expire/id/${id}`)])).toEqual(['team/db/creds/app'])
})

it('distinguishes Vault snapshots from OpenBao snapshots', () => {
  expect(serverOfSnapshot(['core/master', 'core/mounts'])).toBe('vault')
  expect(serverOfSnapshot(['core/root-key', 'core/mounts'])).toBe('openbao')
  expect(serverOfSnapshot(['core/master', `core/mounts/${UUID}`])).toBe('openbao')
})

it('treats an engine as active unless its keys or its type show otherwise', () => {
  const keys = [...PASSIVE, 'logical/a/config/billing', `namespaces/${UUID}/logical/b/config`]
  const engine = (type: string) => new Map([['a', { type, path: 'team/' }]])
  expect(activeParts(PASSIVE, new Map())).toEqual([])
  expect(activeParts(keys, new Map())).toEqual(['2 secrets engines of unknown type'])
  expect(activeParts(keys, engine('kv'))).toEqual(['1 secrets engine of unknown type'])
  expect(activeParts(keys, engine('ldap'))).toEqual(['the ldap engine at team/', '1 secrets engine of unknown type'])
  expect(activeParts([...PASSIVE, 'core/plugin-catalog/secret/own'], new Map())).toEqual(['external plugins'])
})
