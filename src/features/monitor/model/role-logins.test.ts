import { expect, it } from 'vitest'
import { type AuditRecord, parseLine } from '../../../core/audit-log/record.ts'
import type { HubAccess } from '../../../hub/index.ts'
import { RoleLogins } from './role-logins.ts'

const PATH = 'auth/k8s/login'
const login = { kind: 'kubernetes', mount: 'k8s' }
const ACCESS = {
  roles: [
    { name: 'shared', purpose: { kind: 'shared' }, login },
    { name: 'trading', purpose: { kind: 'team', project: 'trading' }, login },
    { name: 'ci', purpose: { kind: 'ci' }, login },
  ],
} as unknown as HubAccess

/** Feeds lines in Vault's format to the model. Times are in milliseconds. */
function watching(hash = (text: string) => `hmac-sha256:${text}`) {
  const roles = new RoleLogins()
  roles.watch(ACCESS)
  const see = (time: number, request: object, more: object) => {
    const entry = { type: 'response', time: new Date(time), request: { operation: 'update', path: PATH, ...request } }
    const record = parseLine(JSON.stringify({ ...entry, ...more })) as AuditRecord
    roles.learn(record)
    roles.add(record)
    return record
  }
  const reject = (
    time: number,
    role: string,
    { from = `pod-${time}`, jwt = `jwt-${time}`, path = PATH, more = {} } = {},
  ) =>
    see(
      time,
      { path, remote_address: from, data: { role: hash(role), jwt: hash(jwt), ...more } },
      { error: 'permission denied' },
    )
  return {
    reject,
    rejectPods: (time: number, role: string, how = {}) => [0, 1, 2].map((later) => reject(time + later, role, how)),
    accept: (time: number, role: string) =>
      see(time, { data: { role: hash(role), jwt: hash('good') } }, { response: { auth: { metadata: { role } } } }),
    read: (role: string, policy = role) =>
      see(
        0,
        { operation: 'read', path: `auth/k8s/role/${role}` },
        { response: { data: { token_policies: [hash(policy)] } } },
      ),
    rejected: (since = 0) => roles.judge(since).rejected,
    samples: () => roles.judge(0).samples,
  }
}

it('reports a role that three pods cannot use, until it logs in or the window passes', () => {
  const { accept, reject, rejectPods, rejected } = watching()
  accept(1, 'trading')
  for (const time of [2, 3, 3]) reject(time, 'trading')
  expect(rejected()).toEqual([])
  reject(4, 'trading')
  accept(5, 'shared')
  accept(0, 'trading')
  expect(rejected()).toEqual(['trading'])
  accept(6, 'trading')
  expect(rejected()).toEqual([])
  rejectPods(7, 'trading')
  expect([rejected(7), rejected(10)]).toEqual([['trading'], []])
})

it('reports a pod that retries, but not a machine that tries many accounts once', () => {
  const { read, reject, rejectPods, rejected } = watching()
  read('trading')
  for (let time = 1; time < 20; time += 1) reject(time, 'trading', { from: 'laptop' })
  expect(rejected()).toEqual([])
  rejectPods(20, 'trading', { from: 'pod', jwt: 'same' })
  expect(rejected()).toEqual(['trading'])
})

it('ignores other roles, other mounts and probes', () => {
  const { accept, rejectPods, rejected } = watching()
  for (const role of ['trading', 'ci', 'billing']) accept(1, role)
  rejectPods(2, 'ci')
  rejectPods(2, 'billing')
  rejectPods(2, 'trading', { path: 'auth/other/login' })
  rejectPods(2, 'trading', { more: { plenum_monitor: '' } })
  expect(rejected()).toEqual([])
})

it('has one sample for all roles, and keeps its label', () => {
  const { read, rejectPods, samples } = watching()
  rejectPods(1, 'trading')
  rejectPods(1, 'shared')
  read('trading')
  expect(samples()).toMatchObject([{ labels: { role: 'trading' } }])
  read('shared')
  expect(samples()).toMatchObject([{ value: 2, labels: { role: 'trading' }, notes: ['role shared', 'role trading'] }])
})

it("trusts a login more than a role's policy, which may have been changed", () => {
  const { accept, read, rejectPods, rejected } = watching()
  accept(1, 'trading')
  read('shared', 'trading')
  rejectPods(2, 'trading')
  expect(rejected()).toEqual(['trading'])
})

it('reads the role from a raw log, and keeps no token', () => {
  const { rejectPods, rejected } = watching((text) => text)
  expect(JSON.stringify(rejectPods(1, 'trading'))).not.toContain('jwt-')
  expect(rejected()).toEqual(['trading'])
})

it('still reports a role after a flood of made-up names', () => {
  const { read, reject, rejectPods, rejected } = watching()
  read('trading')
  for (let id = 0; id < 2000; id += 1) reject(1, `role-${id}`)
  rejectPods(2, 'trading')
  expect(rejected()).toEqual(['trading'])
})
