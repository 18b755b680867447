/** Checks that a generated or prompted value comes back when its entry or field is declared again. */
import { describe, expect, it } from 'vitest'
import { renameEntry } from '../../src/features/entries/rename.ts'
import { accessOf } from '../../src/hub/index.ts'
import { applyHub, isApplied, sensitive } from '../../src/api/index.ts'
import { CANARY } from '../support/entries.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { clientOf, HOW, TwoVaults, useTwoVaults } from '../support/two-vaults.helper.ts'

useTwoVaults()

const FULL = 'db: { conn_type: http, password: { generate: {} } }'
const BARE = 'db: { conn_type: http }'
const DB = 'connections/db'

const declare = (hub, entry) => hub.put('plenum.yaml', hub.text().replace(/connections: .*/, `connections: {${entry}}`))
const password = async (hub, path = DB) => (await hub.versions('prod', path)).at(-1)?.password
const apply = (hub, how = {}) => applyHub(hub.open('prod'), { ...HOW, ...how })
const newHub = (top = '') => new TwoVaults(`\n${top}\nprojects:\n  shop:\n    connections: {}`)

async function through(hub, ...entries) {
  for (const entry of entries) expect(isApplied(await apply(declare(hub, entry)))).toBe(true)
  return password(hub)
}

function revoke(hub) {
  const { XDG_CONFIG_HOME, PROD_TOKEN } = process.env
  const env = { HOME: hub.folder, XDG_CONFIG_HOME, PROD_TOKEN }
  return runPlenum(['revoke', 'db', '-e', 'prod', '--yes'], { cwd: hub.folder, env })
}

describe('a value that exists only in Vault', () => {
  it.each([
    ['its entry was deleted', ['']],
    ['its field was dropped', [BARE]],
    ['a drop and a deletion', [BARE, '']],
    ['two deletions', ['', BARE, '']],
  ])('comes back after %s, and the value that it replaced does not', async (_, steps) => {
    const hub = newHub()
    await through(hub, FULL)
    await hub.set('prod', 'db', 'password', CANARY)
    await through(hub, FULL, ...steps)
    await apply(declare(hub, FULL), { overwrite: true })
    expect(await password(hub)).toBe(CANARY)
    expect(await hub.pending('prod')).toEqual([])
  })

  it('is not asked for again', async () => {
    const prompted = FULL.replace('generate: {}', 'prompt: Password')
    const hub = declare(newHub(), prompted)
    await apply(hub, { observer: { tell() {}, person: { askSecret: async () => sensitive(CANARY) } } })
    expect(await through(hub, '', prompted, BARE, prompted)).toBe(CANARY)
  })

  it('comes back after the teams got their own folders', async () => {
    const hub = newHub('teams: together')
    const first = await through(hub, FULL)
    await through(hub, '')
    await apply(hub.put('plenum.yaml', hub.text().replace('together', 'apart')), { atOnce: true })
    await through(hub, FULL)
    expect(await password(hub, 'connections/shop/db')).toBe(first)
  })

  const mark = async (hub, more) =>
    hub.post('prod', 'metadata', DB, { custom_metadata: { ...(await hub.stored('prod', DB)).customMetadata, ...more } })

  it.each(
    Object.entries({
      'deleted in Vault': (hub) => hub.post('prod', 'delete', DB, { versions: [1] }),
      'revoked and deleted': (hub) => revoke(hub).then(() => through(hub, '')),
      'revoked and dropped': (hub) => revoke(hub).then(() => through(hub, BARE)),
      'revoked while deleted': (hub) => through(hub, '').then(() => revoke(declare(hub, FULL))),
      async 'revoked, and undeleted by an apply that crashed'(hub) {
        await revoke(hub)
        await mark(hub, { 'plenum-recovering': '1' })
      },
      async 'replaced by a version that is destroyed'(hub) {
        await hub.set('prod', 'db', 'password', CANARY)
        await through(hub, FULL, '')
        await hub.post('prod', 'destroy', DB, { versions: [2] })
      },
      async renamed(hub) {
        await renameEntry(hub.open('prod'), 'db', 'other', HOW)
        await through(hub, '')
      },
    }),
  )('is generated anew if it was %s', async (_, lose) => {
    const hub = newHub()
    const first = await through(hub, FULL)
    await lose(hub)
    expect([first, CANARY, undefined]).not.toContain(await through(hub, FULL))
  })

  it('is generated anew after a revocation, even if an earlier version had only a host', async () => {
    const hub = newHub()
    const [bare, full] = [BARE, FULL].map((entry) => entry.replace('http', 'http, host: db.invalid'))
    const first = await through(hub, bare, full)
    await revoke(hub)
    expect([first, undefined]).not.toContain(await through(hub, '', full))
  })

  it('is recovered by the pipeline, and not replaced by one that may not undelete', async () => {
    const hub = newHub()
    const first = await through(hub, FULL)
    expect(await hub.as('ci', () => through(hub, '', FULL))).toBe(first)

    await through(hub, '')
    const path = `sys/policies/acl/plenum-${hub.name}-ci`
    const blocks = accessOf(hub.open('prod').hub).policies.get(`plenum-${hub.name}-ci`).split('\n\n')
    const policy = blocks.filter((block) => !block.includes('/undelete/')).join('\n\n')
    await clientOf('prod').request('POST', path, { body: { policy } })
    const { plan } = await hub.as('ci', () => apply(declare(hub, FULL), { overwrite: true }))
    expect(plan.blocked.map(({ address }) => address)).toEqual(['connection:db'])
    expect(await password(hub)).toBeUndefined()
    expect(await through(hub, FULL)).toBe(first)
  })
})
