import { describe, expect, it } from 'vitest'
import { isEmptyPlan, makePlan } from './make.ts'
import type { Actual, Change, Desired, DesiredSettings, Plan } from './plan.ts'
import { entry, OPTIONS, ours, SimulatedTarget, stored, type Stored } from './simulated-target.helper.ts'

const OVERWRITE = { ...OPTIONS, overwrite: true }
const PATH = 'connections/c'
const declared = entry('connection', 'c', { password: 'new' })

function planFor(there: Stored, desired: Desired = declared, options = OPTIONS): Plan {
  return makePlan([desired], new SimulatedTarget({ [PATH]: there }).actual(), options)
}

function only(plan: Plan): Change {
  expect(plan.changes).toHaveLength(1)
  return plan.changes[0] as Change
}

describe('an entry', () => {
  it('is created when it does not exist in Vault', () => {
    expect(only(makePlan([declared], [], OPTIONS))).toMatchObject({ action: 'create', cas: 0 })
  })

  it('is created after a deleted version, which check-and-set still counts', () => {
    expect(only(planFor({ ...ours(3, { password: 'new' }), deleted: true }))).toMatchObject({
      action: 'create',
      cas: 3,
    })
  })

  it('is unchanged when its values are as declared and Plenum has marked it', () => {
    const plan = planFor(ours(3, { password: 'new' }))
    expect([plan.changes, plan.unchanged, isEmptyPlan(plan)]).toEqual([[], 1, true])
  })

  it('only gets marks when its values are as declared but it has no marks', () => {
    const change = only(planFor(stored(2, { password: 'new' }, { 'rotated-by': 'somebody' })))
    expect(change).toMatchObject({ action: 'mark', cas: 2 })
    expect(change.fields.map(({ field }) => field)).toEqual(['managed-by', 'hub', 'project', 'plenum-version'])
  })

  it('only gets marks when an apply was interrupted after writing the values', () => {
    const there = { ...ours(2, { password: 'new' }), version: 3 }
    expect(only(planFor(there))).toMatchObject({
      action: 'mark',
      cas: 3,
      fields: [{ field: 'plenum-version', change: 'changed' }],
    })
  })

  it('is updated when Plenum wrote the newest version, and the plan shows which fields differ', () => {
    const change = only(planFor(ours(3, { password: 'old', login: 'l' })))
    expect(change).toMatchObject({
      action: 'update',
      cas: 3,
      fields: [
        { field: 'login', change: 'removed' },
        { field: 'password', change: 'changed' },
      ],
    })
  })

  it.each([
    ['changed', { ...ours(2, { password: 'old' }), version: 3 }],
    ['changed', { ...ours(4, { password: 'old' }), version: 3 }],
    ['changed', stored(3, { password: 'old' }, { 'managed-by': 'plenum', hub: 'h', 'plenum-version': 'x' })],
    ['foreign', stored(3, { password: 'old' })],
    ['other-hub', ours(3, { password: 'old' }, 'another')],
    ['other-hub', ours(3, { password: 'new' }, 'another')],
  ] as const)('is reported as drift (%s) and not overwritten', (reason, there) => {
    const plan = planFor(there)
    expect(plan.changes).toEqual([])
    expect(plan.drifted).toMatchObject([{ address: 'connection:c', reason, version: 3, changedAt: 1000 }])
    expect(isEmptyPlan(plan)).toBe(false)
  })

  it('is overwritten on request, using the version that was read for check-and-set', () => {
    const plan = planFor(stored(3, { password: 'old' }), declared, OVERWRITE)
    expect(only(plan)).toMatchObject({ action: 'update', cas: 3 })
    expect(plan.drifted).toEqual([])
    expect(only(planFor(ours(3, { password: 'new' }, 'another'), declared, OVERWRITE))).toMatchObject({
      action: 'mark',
    })
  })

  it("keeps Vault's value for a `keep` field, and gets a new value if Vault has none", () => {
    const desired = entry('connection', 'c', { password: undefined, login: 'l' })
    expect(isEmptyPlan(planFor(ours(1, { password: 'any', login: 'l' }), desired))).toBe(true)
    expect(only(planFor(ours(1, { login: 'l' }), desired)).fields).toEqual([{ field: 'password', change: 'added' }])
  })

  it('is deleted when this hub created it and no longer declares it', () => {
    const plan = makePlan([], new SimulatedTarget({ [PATH]: ours(5, { password: 'x' }) }).actual(), OPTIONS)
    expect(only(plan)).toMatchObject({ action: 'delete', address: 'connection:c', cas: 5 })
  })

  it('is not deleted by a single-project plan when another project copies a value from it', () => {
    const usedByOthers = new Map([[PATH, 'variable:theirs'] as const])
    const actual = new SimulatedTarget({ [PATH]: ours(5, { password: 'x' }) }).actual()
    expect(makePlan([], actual, { ...OPTIONS, usedByOthers })).toMatchObject({
      changes: [],
      blocked: [{ address: 'connection:c', text: expect.stringContaining('variable:theirs copies a value from it') }],
    })
  })

  it('is listed but never deleted when it is unmarked or marked by another hub', () => {
    const target = new SimulatedTarget({ 'variables/a': ours(1, {}, 'another'), 'variables/b': stored(1, {}) })
    const plan = makePlan([], target.actual(), OVERWRITE)
    expect([plan.changes, plan.unmanaged]).toEqual([[], ['variable:a', 'variable:b']])
  })

  it('is listed but never deleted when it was imported, because Vault may have the only copy', () => {
    const imported = ours(1, { value: 'x' })
    const there = { ...imported, metadata: { ...imported.metadata, source: 'import' } }
    const plan = makePlan([], new SimulatedTarget({ 'variables/a': there }).actual(), OPTIONS)
    expect([plan.changes, plan.unmanaged]).toEqual([[], ['variable:a']])
  })

  it('is treated as absent when its newest version is deleted', () => {
    const deleted = {
      'variables/a': { ...ours(1, {}), deleted: true },
      'variables/b': { ...stored(1, {}), deleted: true },
    }
    expect(makePlan([], new SimulatedTarget(deleted).actual(), OPTIONS)).toMatchObject({ changes: [], unmanaged: [] })
  })

  it('is never changed when it is external, and reported as missing when Vault does not have it', () => {
    const external = entry('connection', 'c', {}, true)
    expect(isEmptyPlan(planFor(stored(9, { anything: 'x' }), external, OVERWRITE))).toBe(true)
    const missing = planFor({ ...stored(9, {}), deleted: true }, external)
    expect([missing.changes, missing.missing, isEmptyPlan(missing)]).toEqual([[], ['connection:c'], false])
  })
})

describe('a field that copies a field of another entry', () => {
  const a = entry('secret', 'a', { key: 'new' })
  const b = entry('variable', 'b', { value: { path: 'secrets/a', field: 'key' } })

  it('is updated in the same plan as its source', () => {
    const target = new SimulatedTarget({
      'secrets/a': ours(1, { key: 'old' }),
      'variables/b': ours(1, { value: 'old' }),
    })
    const plan = makePlan([a, b], target.actual([a, b]), OPTIONS)
    expect(plan.changes.map(({ action, address }) => [action, address])).toEqual([
      ['update', 'variable:b'],
      ['update', 'secret:a'],
    ])
  })

  it('copies the value that Vault has when its source has drifted', () => {
    const target = new SimulatedTarget({
      'secrets/a': stored(1, { key: 'theirs' }),
      'variables/b': ours(1, { value: 'theirs' }),
    })
    expect(makePlan([a, b], target.actual([a, b]), OPTIONS)).toMatchObject({ changes: [], unchanged: 1 })
  })

  it('can copy from an undeclared entry', () => {
    const target = new SimulatedTarget({ 'secrets/a': stored(1, { key: 'x' }), 'variables/b': ours(1, { value: 'x' }) })
    expect(makePlan([b], target.actual([b]), OPTIONS)).toMatchObject({ changes: [], unchanged: 1 })
  })

  it('changes when the value of its source is about to be generated', () => {
    const made = entry('secret', 'a', { key: undefined })
    const target = new SimulatedTarget({ 'variables/b': ours(1, { value: 'old' }) })
    expect(makePlan([made, b], target.actual([made, b]), OPTIONS).changes).toHaveLength(2)
  })

  it('is blocked when its source does not exist, or the copies form a cycle', () => {
    expect(makePlan([b], [], OPTIONS)).toMatchObject({ changes: [], blocked: [{ address: 'variable:b' }] })
    const circle = [
      entry('secret', 'a', { key: { path: 'variables/b', field: 'value' } }),
      entry('variable', 'b', { value: { path: 'secrets/a', field: 'key' } }),
    ]
    const plan = makePlan(circle, [], OPTIONS)
    expect(plan.changes).toEqual([])
    expect(plan.blocked.map(({ address }) => address)).toEqual(['variable:b', 'secret:a'])
  })
})

describe('mounts, policies and roles', () => {
  const mount: DesiredSettings = { kind: 'mount', address: 'mount:kv', settings: { type: 'kv', version: '2' } }
  const auth: DesiredSettings = { kind: 'auth', address: 'auth:approle', settings: { type: 'approle' } }
  const policy: DesiredSettings = { kind: 'policy', address: 'policy:p', settings: { rules: 'x\n' } }
  const role: DesiredSettings = {
    kind: 'role',
    address: 'role:r',
    settings: { token_policies: ['b', 'a'], token_bound_cidrs: [], token_ttl: 60 },
  }

  it('are created before entries, in dependency order', () => {
    const plan = makePlan([declared, role, policy, auth, mount], [], OPTIONS)
    expect(plan.changes.map(({ kind }) => kind)).toEqual(['mount', 'auth', 'policy', 'role', 'connection'])
  })

  it('are unchanged when Vault has the declared settings, ignoring order and extra settings', () => {
    const settings = { token_policies: ['a', 'b'], token_bound_cidrs: null, token_ttl: 60, token_type: 'default' }
    const actual: Actual[] = [
      { kind: 'role', address: 'role:r', settings, managed: true },
      { kind: 'policy', address: 'policy:p', settings: { rules: 'x' }, managed: true },
    ]
    expect(makePlan([role, policy], actual, OPTIONS)).toMatchObject({ changes: [], unchanged: 2 })
  })

  it('are updated if Plenum created them, and reported as drift otherwise', () => {
    const found = (managed: boolean): Actual[] => [
      { kind: 'role', address: 'role:r', settings: { ...role.settings, token_ttl: 61 }, managed },
    ]
    expect(only(makePlan([role], found(true), OPTIONS)).fields).toEqual([{ field: 'token_ttl', change: 'changed' }])
    expect(makePlan([role], found(false), OPTIONS)).toMatchObject({ changes: [], drifted: [{ reason: 'foreign' }] })
    expect(only(makePlan([role], found(false), OVERWRITE))).toMatchObject({ action: 'update' })
  })

  it('a mount of another type blocks the entries under it, even with overwrite', () => {
    const there: Actual = { kind: 'mount', address: 'mount:kv', settings: { type: 'kv', version: '1' }, managed: false }
    const plan = makePlan([mount, policy, declared], [there], OVERWRITE)
    expect(plan.changes.map(({ address }) => address)).toEqual(['policy:p'])
    expect(plan.blocked).toMatchObject([{ address: 'mount:kv' }])
    expect(plan.blocked[0]?.text).toContain('kv version 1 instead of kv version 2')
  })

  it('an auth method of another type blocks the roles', () => {
    const there: Actual = { kind: 'auth', address: 'auth:approle', settings: { type: 'userpass' }, managed: false }
    const plan = makePlan([auth, role, policy], [there], OVERWRITE)
    expect(plan.changes.map(({ address }) => address)).toEqual(['policy:p'])
    expect(plan.blocked).toMatchObject([{ address: 'auth:approle' }])
  })

  it('are deleted after the entries, roles before policies, and mounts are never deleted', () => {
    const target = new SimulatedTarget({ 'variables/v': ours(1, {}) })
    const settings = { settings: {}, managed: true }
    for (const address of ['mount:kv', 'auth:approle', 'policy:p', 'role:p']) target.settings.set(address, settings)
    const plan = makePlan([entry('variable', 'new', { value: 'x' })], target.actual(), OPTIONS)
    expect(plan.changes.map(({ action, address }) => `${action} ${address}`)).toEqual([
      'create variable:new',
      'delete variable:v',
      'delete role:p',
      'delete policy:p',
    ])
  })
})
