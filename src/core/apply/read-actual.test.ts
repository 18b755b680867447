import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { desiredState } from '../plan/index.ts'
import { fingerprintKey } from '../../base/sensitive/index.ts'
import { VaultError } from '../../vault/index.ts'
import { refused } from '../../vault/fake-vault.helper.ts'
import { readActual } from './read-actual.ts'
import { execute, planFor, sample, type Sample, takenFrom } from './sample-hub.helper.ts'
import { type Connected, startSimulatedVault } from './simulated-vault.helper.ts'

const KEY = fingerprintKey(Buffer.alloc(32, 1))
let at: Connected

beforeEach(async () => {
  at = await startSimulatedVault()
})
afterEach(() => at.close())

function read({ hub, access, resolved }: Sample): ReturnType<typeof readActual> {
  const desired = desiredState(hub, access, resolved, KEY)
  return readActual(at.client, { hub, access, key: KEY, desired, concurrency: 4 })
}

function withMount(): void {
  at.vault.mounts.set('secret/', { type: 'kv', version: '2' })
}

describe('readActual', () => {
  it('makes no request under a mount that does not exist', async () => {
    expect(await read(sample([{ kind: 'variable', id: 'v', fields: { value: 'x' } }]))).toEqual([])
    expect(at.vault.reads).toBe(3)
  })

  it('makes no request under a mount of another type, and reports its type', async () => {
    at.vault.mounts.set('secret/', { type: 'kv', version: '1' })
    expect(await read(sample([]))).toMatchObject([{ address: 'mount:secret', settings: { type: 'kv', version: '1' } }])
  })

  it('makes one request for each existing entry, and none for a missing entry', async () => {
    withMount()
    for (let index = 0; index < 20; index += 1) at.vault.put(`airflow/variables/v${index}`, { value: 'x' })
    const entries = Array.from({ length: 40 }, (_, index) => {
      return { kind: 'variable', id: `v${index}`, fields: { value: 'x' } } as const
    })
    expect((await read(sample(entries))).filter(({ kind }) => kind === 'variable')).toHaveLength(20)
    // The 6 extra requests are for mounts, auth methods, policies, and a listing of each of the three folders.
    expect(at.vault.reads).toBe(20 + 6)
  })

  it('reads only the metadata of entries that are neither declared nor managed by this hub', async () => {
    withMount()
    at.vault.put('airflow/variables/theirs', { value: 'x' })
    const asked: string[] = []
    at.vault.fault = ({ path }, perform) => {
      asked.push(path)
      return perform()
    }
    expect(await read(sample([]))).toMatchObject([{}, { address: 'variable:theirs', managed: false, version: 1 }])
    expect(asked.filter((path) => path.includes('theirs'))).toEqual(['secret/metadata/airflow/variables/theirs'])
  })

  it('for one project, reads its entries and otherwise only the metadata of undeclared entries', async () => {
    withMount()
    const marks = (project: string) => ({ 'managed-by': 'plenum', hub: 'h', project })
    for (const id of ['own', 'old']) at.vault.put(`airflow/variables/${id}`, { value: 'x' }, marks('p'))
    for (const id of ['theirs', 'theirs-old']) at.vault.put(`airflow/variables/${id}`, { value: 'x' }, marks('q'))
    at.vault.put('airflow/variables/stranger', { value: 'x' })
    at.vault.put('projects/p/s', { key: 'x' })
    at.vault.put('projects/q/s', { key: 'x' }, marks('q'))
    const asked: string[] = []
    at.vault.fault = ({ path }) => {
      if (/variables\/|projects/.test(path)) asked.push(path.replace('secret/', ''))
      return undefined
    }
    const { hub, access, resolved } = sample([{ kind: 'variable', id: 'own', fields: { value: 'x' } }])
    const [own] = hub.entries
    if (own === undefined) throw new Error('the sample declares nothing')
    const theirs = { ...own, id: 'theirs', project: 'q', path: 'airflow/variables/theirs' }
    const actual = await readActual(at.client, {
      hub: { ...hub, entries: [own, theirs] },
      access,
      key: KEY,
      desired: desiredState(hub, access, resolved, KEY),
      undeclared: { project: 'p' },
      concurrency: 1,
    })
    expect(actual.map(({ address }) => address)).toEqual(['mount:secret', 'variable:old', 'variable:own', 'secret:p/s'])
    expect(asked.toSorted()).toEqual([
      'data/airflow/variables/old',
      'data/airflow/variables/own',
      'metadata/airflow/variables/old',
      'metadata/airflow/variables/stranger',
      'metadata/airflow/variables/theirs-old',
      'metadata/projects/p',
      'metadata/projects/p/s',
    ])
  })

  it('distinguishes deleted versions from live ones, and managed entries from unmanaged ones', async () => {
    withMount()
    const ours = { 'managed-by': 'plenum', hub: 'h' }
    at.vault.put('airflow/variables/a', { value: 'x' }, ours)
    at.vault.put('airflow/variables/b', { value: 'x' }, ours)
    at.vault.secrets.get('airflow/variables/b')?.versions.push('deleted')
    at.vault.put('projects/p/s', { key: 'x' }, { 'managed-by': 'plenum', hub: 'another' })
    expect(await read(sample([]))).toMatchObject([
      { address: 'mount:secret' },
      { address: 'variable:a', managed: true, deleted: false, version: 1 },
      { address: 'variable:b', managed: true, deleted: true, version: 2 },
      { address: 'secret:p/s', managed: false },
    ])
  })

  it('retains no value', async () => {
    withMount()
    at.vault.put('airflow/variables/v', { value: 'planted-value' })
    at.vault.put('elsewhere/s', { key: 'planted-value' })
    const one = sample([
      { kind: 'variable', id: 'v', fields: { value: 'planted-value' } },
      { kind: 'variable', id: 'w', fields: { value: takenFrom('elsewhere/s', 'key') } },
    ])
    const actual = await read(one)
    const printed = JSON.stringify(actual, (_, value: unknown) => (value instanceof Map ? [...value] : value))
    expect(printed).toContain('"source"')
    expect(printed).not.toContain('planted')
  })

  it("does not mistake another hub's policies and roles for its own, even if their names share a prefix", async () => {
    withMount()
    const other = sample([], { name: 'h-airflow' })
    const mine = sample([], { roles: ['airflow'] })
    await execute(at.client, await planFor(at.client, other), other)
    await execute(at.client, await planFor(at.client, mine), mine)
    at.vault.policies.set('unrelated', 'x')
    const actual = await read(mine)
    expect(actual.filter(({ kind }) => kind === 'policy' || kind === 'role')).toMatchObject([
      { address: 'policy:plenum-h-airflow', managed: true },
      { address: 'policy:plenum-h-airflow-airflow', managed: false },
      { address: 'policy:plenum-h-airflow-project-p', managed: false },
      { address: 'role:plenum-h-airflow', managed: true },
      { address: 'role:plenum-h-airflow-airflow', managed: false },
      { address: 'role:plenum-h-airflow-project-p', managed: false },
    ])
  })

  it('reads what it can with a token that cannot list mounts, auth methods or policies, and reports the rest', async () => {
    withMount()
    at.vault.put('airflow/variables/v', { value: 'x' })
    const one = sample([{ kind: 'variable', id: 'v', fields: { value: 'x' } }], { roles: ['airflow'] })
    at.vault.fault = ({ path, url }) =>
      /^(?:sys|auth)\//.test(path) || (url.includes('list=true') && path.includes('projects'))
        ? refused(403, 'permission denied')
        : undefined
    const plan = await planFor(at.client, one)
    expect(plan.hidden).toEqual([
      'auth:approle',
      'folder:projects',
      'mount:secret',
      'policy:plenum-h-airflow',
      'role:plenum-h-airflow',
    ])
    expect(plan.changes).toMatchObject([{ action: 'mark', address: 'variable:v' }])
  })

  it('throws the first denial instead of returning a partial result', async () => {
    withMount()
    at.vault.put('airflow/variables/v', { value: 'x' })
    at.vault.fault = ({ path }) => (path.includes('data/') ? refused(403, 'permission denied') : undefined)
    const outcome = await read(sample([{ kind: 'variable', id: 'v', fields: { value: 'x' } }])).catch(
      (error: unknown) => error,
    )
    expect(outcome).toBeInstanceOf(VaultError)
  })
})
