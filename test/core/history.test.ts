/**
 * Runs the same cases for every operation that copies an entry's history. The target is the embedded server, or any
 * Vault or OpenBao. The embedded server always acts as the other Vault and as the source of backups.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { restoreHistory } from '../../src/features/backup/restore-history.ts'
import { applyHub, importSource, isImported, openHub, sensitive, silent } from '../../src/api/index.ts'
import { startTestServer } from '../../src/api/testing.ts'
import { renameEntry } from '../../src/features/entries/rename.ts'
import { promote } from '../../src/features/promote/promote.ts'
import { readSecretVersions, readVersions, saveSnapshot, sealStatus, VaultClient } from '../../src/vault/index.ts'
import { CANARY, clean } from '../support/entries.helper.ts'
import { field, openTarget } from '../support/target.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-history-'))
const tokenFile = join(work, 'token')
let other
let target
let hubs = 0

beforeAll(async () => {
  other = await startTestServer({ mount: null, audit: false })
  target = await openTarget()
  writeFileSync(tokenFile, other.rootToken.reveal(), { mode: 0o600 })
  vi.stubEnv('OTHER_TOKEN', other.rootToken.reveal()).stubEnv('XDG_CONFIG_HOME', join(work, 'config'))
})
afterAll(async () => {
  vi.unstubAllEnvs()
  await Promise.all([other.close(), target.close()])
  rmSync(work, { recursive: true, force: true })
})

class Hub {
  name = target.unique(`history${(hubs += 1)}`)
  folder = join(work, this.name)
  warnings = []
  how = {
    observer: { tell: (event) => void (clean(event).kind === 'warning' && this.warnings.push(event)) },
    signal: new AbortController().signal,
    approve: async () => true,
  }

  declare(teams) {
    mkdirSync(this.folder, { recursive: true })
    writeFileSync(
      join(this.folder, 'plenum.yaml'),
      `version: 1
hub: ${this.name}
airflow: { version: "3.3", provider: "4.8" }
vault: { mount: ${this.name} }
teams: ${teams}
environments:
  other: { vault: { address: "${other.address}", auth: { token: { env: OTHER_TOKEN } } } }
  main: { vault: { address: "${target.address}", auth: { token: { env: MAIN_TOKEN } } } }
projects:
  shop: { variables: { project_shop_v: { external: true } } }
`,
    )
    return this
  }

  open(environment = 'main') {
    return openHub({ hub: this.folder, environment }, silent, 'unchecked')
  }

  async apply(teams, options = {}) {
    const { applied } = await applyHub(this.declare(teams).open(), { ...this.how, ...options })
    if (applied?.notDone.length > 0) throw new Error(applied.notDone.map(({ message }) => message).join())
  }

  /** Makes later operations use a token that has only the given hub policy. */
  async signIn(policy) {
    const body = { policies: [`plenum-${this.name}-${policy}`] }
    vi.stubEnv('MAIN_TOKEN', field(await target.request('POST', 'auth/token/create', { body }), 'auth', 'client_token'))
  }

  post(client, api, id, body) {
    return client.request('POST', `${this.name}/${api}/airflow/variables/${id}`, { body })
  }

  async marks(id) {
    return (await readSecretVersions(target.client, this.name, `airflow/variables/${id}`)).customMetadata
  }

  /**
   * Returns the numbers in the entry's readable values (oldest first), its settings, and the count of versions that
   * will expire.
   */
  async stored(id) {
    const path = `airflow/variables/${id}`
    const { versions = [], settings } = (await readSecretVersions(target.client, this.name, path)) ?? {}
    const { found } = await readVersions(target.client, this.name, path, versions)
    const values = found.map(({ data }) => Number(data.reveal().value.replace(CANARY, '')))
    return { values, settings, expiring: versions.filter(({ deletedAt }) => deletedAt > Date.now()).length }
  }
}

const ID = 'project_shop_v'

/**
 * The operations that copy history. `reports` and `refuses` each specify a built-in policy that may run the operation
 * but may not write settings: the operation then reports the loss or refuses to run. `resumes` means that a second run
 * finishes an interrupted one.
 */
const WAYS = [
  {
    way: 'promote',
    from: 'other',
    to: ID,
    refuses: 'ci',
    resumes: true,
    async copy(hub) {
      const { failed } = await promote(hub.open('other'), hub.open(), hub.how)
      if (failed.length > 0) throw new Error(failed[0].message)
    },
  },
  {
    way: 'rename',
    from: 'main',
    to: 'project_shop_w',
    reports: 'edit-shop',
    async copy(hub) {
      const renamed = await renameEntry(hub.open(), ID, 'project_shop_w', hub.how)
      expect(renamed).toMatchObject({ status: 'saved', unfinished: [] })
    },
  },
  {
    way: 'the move to teams: apart',
    from: 'main',
    to: `shop/${ID}`,
    async copy(hub) {
      await hub.apply('moving')
      await hub.apply('apart')
    },
  },
  {
    way: 'the move to teams: apart with --at-once',
    from: 'main',
    to: `shop/${ID}`,
    resumes: true,
    copy: (hub) => hub.apply('apart', { atOnce: true }),
  },
  {
    way: 'import vault --with-versions',
    from: 'other',
    to: ID,
    resumes: true,
    async copy(hub, withVersions = true) {
      const source = {
        fromAddress: other.address,
        fromTokenFile: tokenFile,
        mount: hub.name,
        prefix: 'airflow',
        withVersions,
      }
      const options = { hub: hub.folder, environment: 'main', variablesPath: 'airflow/variables', ...source }
      const { outcome } = await importSource({ source: 'vault', paths: [], options, ...hub.how })
      expect(isImported(outcome), 'not imported').toBe(true)
    },
  },
  {
    way: 'backup restore --entry',
    from: 'other',
    to: ID,
    refuses: 'ci',
    resumes: true,
    async copy(hub) {
      // Simulate a backup that is already downloaded and decrypted.
      const origin = (await sealStatus(other.client)).clusterId
      const backup = { name: 'backup', server: 'plenum', origin, seal: { type: 'shamir', threshold: 1 } }
      const fetched = { backup, snapshot: await saveSnapshot(other.client) }
      const shares = [sensitive(other.unsealKey.toString('hex'))]
      const place = hub.open().hub.folder
      const { outcome } = await restoreHistory(hub.open(), fetched, ID, { ...hub.how, shares, place })
      expect(outcome).toBe('restored')
    },
  },
]

const numbers = (from, to) => Array.from({ length: to - from + 1 }, (_, index) => from + index)
const SETTINGS = { max_versions: 20, cas_required: true, delete_version_after: '720h' }
const KEPT = { maxVersions: 20, casRequired: true, deleteVersionAfter: '720h0m0s' }
const WHOLE = { values: numbers(1, 15), settings: KEPT, expiring: 15 }
const UNTIMED = { ...WHOLE, expiring: 0 }
const LOSS = /5 older versions.*max_versions, cas_required, delete_version_after/

/**
 * Creates a hub whose entry has `count` versions in the environment `from`. `mounts` has each environment's KV
 * configuration.
 */
async function hubWith(from, count, settings, mounts = {}) {
  const hub = new Hub()
  const clients = { other: other.client, main: target.client }
  vi.stubEnv('MAIN_TOKEN', target.token)
  await hub.apply('together')
  if (from === 'other')
    await other.client.request('POST', `sys/mounts/${hub.name}`, { body: { type: 'kv', options: { version: '2' } } })
  for (const name of new Set([from, 'main']))
    if (mounts[name]) await clients[name].request('POST', `${hub.name}/config`, { body: mounts[name] })
  if (settings) await hub.post(clients[from], 'metadata', ID, settings)
  for (const number of numbers(1, count))
    await hub.post(clients[from], 'data', ID, { data: { value: CANARY + number }, options: { cas: number - 1 } })
  await hub.signIn('operator')
  hub.warnings.length = 0
  return Object.assign(hub, { source: clients[from] })
}

async function untimedHub(from, count = 15) {
  const hub = await hubWith(from, count, { max_versions: 20 })
  await hub.post(hub.source, 'metadata', ID, SETTINGS)
  return hub
}

const losses = (hub) => hub.warnings.filter(({ code }) => code === 'entry-history-lost').map(({ text }) => text)

describe.each(WAYS)('$way', ({ from, to, copy }) => {
  it('keeps 15 versions, max_versions, cas_required and delete_version_after', async () => {
    const hub = await hubWith(from, 15, SETTINGS)
    await copy(hub)
    expect(await hub.stored(to)).toEqual(WHOLE)
    expect(losses(hub)).toEqual([])
  })

  it('keeps the settings of an entry with one version', async () => {
    const hub = await hubWith(from, 1, SETTINGS)
    await copy(hub)
    expect(await hub.stored(to)).toEqual({ values: [1], settings: KEPT, expiring: 1 })
  })

  it.each([1, 15])(
    'keeps a delete_version_after that was set after %i versions, without making them expire',
    async (count) => {
      const hub = await untimedHub(from, count)
      await copy(hub)
      expect(await hub.stored(to)).toEqual({ ...UNTIMED, values: numbers(1, count) })
      expect(await hub.marks(to)).not.toHaveProperty('plenum-timer-due')
      expect(losses(hub)).toEqual([])
    },
  )

  it('skips deleted and destroyed versions, and keeps the rest regardless of the mount settings', async () => {
    const mounts = { main: { max_versions: 3, cas_required: true }, [from]: { max_versions: 14, cas_required: true } }
    const hub = await hubWith(from, 14, undefined, mounts)
    await hub.post(hub.source, 'delete', ID, { versions: [2] })
    await hub.post(hub.source, 'destroy', ID, { versions: [3] })
    await copy(hub)
    expect(await hub.stored(to)).toMatchObject({ values: [1, ...numbers(4, 14)], expiring: 0 })
    expect(losses(hub)).toEqual([])
  })
})

it('import vault --with-versions reports the history missing from a previously imported entry', async () => {
  const { copy } = WAYS.find(({ way }) => way.startsWith('import'))
  const hub = await hubWith('other', 15, SETTINGS)
  await copy(hub, false)
  expect(losses(hub)).toEqual([])
  await copy(hub)
  expect(losses(hub)).toEqual([expect.stringMatching(/14 older versions, max_versions, cas_required, delete_version/)])
})

const waysThat = (key) => WAYS.filter((one) => one[key] !== undefined)

it.each(waysThat('refuses'))(
  "$way warns that the target's delete_version_after will delete a value that has no expiry",
  async ({ from, to, copy }) => {
    const hub = await untimedHub(from, 1)
    const expiries = () => hub.warnings.filter(({ text }) => text.includes('will expire after 720h'))
    await copy(hub)
    expect(expiries()).toEqual([])
    await hub.post(hub.source, 'metadata', ID, { delete_version_after: '0s' })
    await hub.post(hub.source, 'data', ID, { data: { value: `${CANARY}2` }, options: { cas: 1 } })
    await copy(hub)
    expect(await hub.stored(to)).toEqual({ values: [1, 2], settings: KEPT, expiring: 1 })
    expect(expiries()).toHaveLength(1)
  },
)

it.each(waysThat('refuses'))('$way writes nothing if $refuses may not write the settings', async (way) => {
  const hub = await hubWith(way.from, 15, SETTINGS)
  await hub.signIn(way.refuses)
  await expect(way.copy(hub)).rejects.toThrow(/is not allowed to write the settings|denied/)
  expect((await hub.stored(way.to)).values).toEqual([])
})

it.each(waysThat('reports'))('$way reports the loss if $reports may not write the settings', async (way) => {
  const hub = await hubWith(way.from, 15, SETTINGS)
  await hub.signIn(way.reports)
  await way.copy(hub)
  expect((await hub.stored(way.to)).values).toEqual(numbers(6, 15))
  expect(losses(hub)).toEqual([expect.stringMatching(LOSS)])
})

describe.each(waysThat('resumes'))('$way, interrupted', ({ from, to, copy }) => {
  /** Runs the copy, but makes every request fail once `count` versions have been written. */
  function copyOnly(hub, count) {
    const { request } = VaultClient.prototype
    let left = count
    const cut = vi.spyOn(VaultClient.prototype, 'request').mockImplementation(function (...call) {
      if (left === 0) return Promise.reject(new Error('cut off'))
      if (call[0] === 'POST' && call[1].endsWith(`/data/airflow/variables/${to}`)) left -= 1
      return request.apply(this, call)
    })
    return copy(hub).finally(() => cut.mockRestore())
  }

  it('writes no version twice', async () => {
    const hub = await hubWith(from, 15, SETTINGS)
    await expect(copyOnly(hub, 7)).rejects.toThrow('cut off')
    expect((await hub.stored(to)).values).toEqual(numbers(1, 7))
    await copy(hub)
    expect(await hub.stored(to)).toEqual(WHOLE)
  })

  it('still sets delete_version_after as its last step, after two interruptions', async () => {
    const hub = await untimedHub(from)
    for (const count of [7, 8]) await expect(copyOnly(hub, count)).rejects.toThrow(/cut off|not imported/)
    expect(await hub.stored(to)).toEqual({ ...UNTIMED, settings: { maxVersions: 20, casRequired: true } })
    await copy(hub)
    expect(await hub.stored(to)).toEqual(UNTIMED)
    expect(await hub.marks(to)).not.toHaveProperty('plenum-timer-due')
  })
})

describe('the move to teams: apart', () => {
  it('succeeds in a pipeline, and reports what it could not copy', async () => {
    const hub = await hubWith('main', 15, SETTINGS)
    await hub.signIn('ci')
    // The pipeline does not write the teams' roles. The operator applies those.
    const { applied } = await applyHub(hub.declare('moving').open(), hub.how)
    expect(applied.notDone.filter(({ address }) => address.startsWith('variable:'))).toEqual([])
    expect(applied.done).toContainEqual(expect.objectContaining({ loss: expect.stringMatching(LOSS) }))
    expect(losses(hub)).toEqual([expect.stringMatching(LOSS)])

    hub.warnings.length = 0
    await hub.signIn('operator')
    await hub.apply('moving')
    await hub.apply('apart')
    expect(await hub.stored(`shop/${ID}`)).toMatchObject({ values: numbers(6, 15), settings: KEPT })
    expect(losses(hub)).toEqual([expect.stringMatching(/5 older versions$/)])
  })
})

describe('rename', () => {
  it('does not inherit the settings that a deleted entry left at the new path', async () => {
    const hub = await hubWith('main', 2, SETTINGS)
    await renameEntry(hub.open(), ID, 'project_shop_w', hub.how)
    await hub.post(target.client, 'metadata', 'project_shop_w', { cas_required: false, delete_version_after: '0s' })
    await renameEntry(hub.open(), 'project_shop_w', ID, hub.how)
    expect((await hub.stored(ID)).settings).toEqual({ maxVersions: 20 })
  })
})

describe('import vault --with-versions', () => {
  const { copy } = WAYS.find(({ way }) => way.startsWith('import'))

  it('reports the oldest version as lost if the token may not raise max_versions', async () => {
    const hub = await hubWith('other', 11, undefined, { other: { max_versions: 11 } })
    await hub.signIn('ci')
    // The values are written. The import then fails because only the operator may issue the credentials that verify
    // them.
    await expect(copy(hub)).rejects.toMatchObject({ code: 'credentials-missing' })
    expect((await hub.stored(ID)).values).toEqual(numbers(2, 11))
    expect(losses(hub)).toEqual([expect.stringMatching(/: 1 older version$/)])
  })
})
