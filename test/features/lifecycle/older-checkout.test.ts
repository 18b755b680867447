/** Checks with real git which checkouts may remove entries, fields and roles. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { isApplied } from '../../../src/api/index.ts'
import { field } from '../../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const OLD = `
shop:
  connections: { db: { conn_type: http } }
  variables: { shift: night }
mill:
  variables: { grain: rye }`
const NEW = OLD.replace('night', 'night, added: x')

let clock = 1_700_000_000

function git({ folder }, ...commands) {
  for (const command of commands) {
    const env = { PATH: process.env.PATH, GIT_COMMITTER_DATE: `${(clock += 60)} +0000` }
    const author = ['-c', 'user.name=Ada', '-c', 'user.email=ada@example.invalid']
    execFileSync('git', [...author, ...command.split(' ')], { cwd: folder, env, stdio: 'pipe' })
  }
}

const INIT = ['init -b older', 'add *.yaml', 'commit -m first', 'checkout -b newer']
const FORGET = ['branch -D newer', 'reflog expire --expire=now --all', 'gc --prune=now']
const SQUASH = ['checkout older', 'merge --squash newer', 'commit -m squashed']

/** Returns a hub whose branch `newer` is checked out and applied. */
async function branched(projects = NEW, teams = 'together') {
  const hub = new TeamsHub().declare({ projects: OLD, teams })
  git(hub, ...INIT)
  git(hub.declare({ projects }), 'commit --allow-empty -am second')
  await hub.apply()
  return hub
}

const own = (hub, path) => `${hub.name}/data/plenum/${hub.name}/${path}`
const versionOf = async (hub, path = 'commits/_hub') =>
  field(await hub.target.request('GET', own(hub, path)), 'data', 'metadata', 'version')
const held = ({ plan }) => plan.drifted.flatMap(({ reason, address }) => (reason === 'removal' ? address : []))

async function as(hub, policy, work) {
  const body = { policies: [`plenum-${hub.name}-${policy}`] }
  return hub.withToken(
    field(await hub.target.request('POST', 'auth/token/create', { body }), 'auth', 'client_token'),
    work,
  )
}

describe('a checkout without the applied commit', () => {
  it('is held back for a user with the edit role too, whose other changes leave no drift', async () => {
    const hub = await branched()
    git(hub, 'checkout older')
    const result = await as(hub, 'edit', () => hub.declare({ projects: OLD.replace('night', 'day') }).apply())
    expect([held(result), result.applied.notDone]).toEqual([['variable:added'], []])
    git(hub, 'checkout -f newer')
    expect((await hub.apply()).plan.drifted).toEqual([])
  })

  it('keeps entries, fields, copies, roles, policies and catalogs until --overwrite', async () => {
    const more = NEW.replace('http', 'http, password: { generate: {} }').replace(
      'rye',
      '{ value: rye, share_with: [shop] }',
    )
    const hub = await branched(`${more}\ndock: { variables: { berth: a } }`, 'apart')
    git(hub, 'checkout older')
    const result = await hub.apply()
    expect([isApplied(result), result.plan.changes]).toEqual([false, []])
    expect(held(result)).toEqual(
      expect.arrayContaining([
        'connection:db',
        'variable:added',
        'variable:grain',
        `role:plenum-${hub.name}-team-dock`,
      ]),
    )
    git(hub, 'checkout newer')
    expect((await hub.apply()).plan.changes).toEqual([])
    for (const path of ['commits/_hub', 'catalog/shop', 'catalog/dock']) expect(await versionOf(hub, path)).toBe(1)

    git(hub, 'checkout older')
    expect(isApplied(await hub.apply({ overwrite: true }))).toBe(true)
    expect(await hub.read('variables/shop/added')).toBe(404)
    expect(isApplied(await hub.declare({ projects: OLD.replace('grain: rye', '') }).apply())).toBe(true)
  })

  it.each([
    ['it has later commits', ['checkout older', 'commit --allow-empty -m later']],
    ['it never fetched the commit', ['checkout older', ...FORGET]],
    ['an amend dropped the declaration', ['checkout older plenum.yaml', 'commit --amend --allow-empty -m less']],
  ])('removes nothing if %s', async (_, commands) => {
    const hub = await branched()
    git(hub, ...commands)
    expect(held(await hub.apply())).toEqual(['variable:added'])
    expect([await hub.read('variables/added'), await versionOf(hub)]).toEqual([{ value: 'x' }, 1])
  })

  it('changes values without moving the record backwards', async () => {
    const hub = await branched(OLD.replace('night', 'day'))
    git(hub, 'checkout older')
    expect(isApplied(await hub.apply())).toBe(true)
    expect([await hub.read('variables/shift'), await versionOf(hub)]).toEqual([{ value: 'night' }, 1])
  })

  it('keeps an external entry in the catalog', async () => {
    const hub = await branched(NEW.replace(': x', ': { external: true }'))
    git(hub, 'checkout older')
    await hub.apply()
    expect(await versionOf(hub, 'catalog/shop')).toBe(1)
  })

  it('is recognized by a record in format 1', async () => {
    const hub = await branched()
    const data = JSON.parse(readFileSync(new URL('../../older-hubs/commits-1/record.json', import.meta.url), 'utf8'))
    await hub.target.request('POST', own(hub, 'commits/_hub'), { body: { data } })
    expect(held(await hub.declare({ projects: OLD }).apply())).toEqual(['variable:added'])
  })
})

function shallow(hub, branch) {
  git(hub, `clone --depth=1 -b ${branch} file://${hub.folder} clone`)
  rmSync(join(hub.folder, '.git'), { recursive: true })
  writeFileSync(join(hub.folder, '.git'), 'gitdir: clone/.git')
}

describe('a removal', () => {
  it.each(
    Object.entries({
      'an uncommitted edit': () => {},
      'a revert': (hub) => git(hub, 'revert --no-edit HEAD'),
      'an amend': (hub) => git(hub, 'commit --amend -m reworded'),
      'a squash merge': (hub) => git(hub, ...SQUASH),
      'a squash merge with other edits, of a commit that was never fetched'(hub) {
        git(hub, 'checkout older')
        git(hub.declare({ projects: OLD.replace('rye', 'oat') }), 'commit -am other', ...SQUASH, ...FORGET)
        git(hub.declare({ projects: OLD }), 'commit -am remove')
      },
      'a shallow clone': (hub) => shallow(hub, 'older'),
      'deleting .git': (hub) => rmSync(join(hub.folder, '.git'), { recursive: true }),
      'starting an unrelated repository'(hub) {
        rmSync(join(hub.folder, '.git'), { recursive: true })
        git(hub.declare({ projects: OLD }), ...INIT)
      },
    }),
  )('is applied after %s', async (_, prepare) => {
    const hub = await branched()
    prepare(hub)
    expect(isApplied(await hub.declare({ projects: OLD }).apply())).toBe(true)
    expect(await hub.read('variables/added')).toBe(404)
  })

  it('is applied by the pipeline, which records its commit even in a shallow clone', async () => {
    const hub = await branched()
    git(hub, 'checkout older')
    shallow(hub, 'older')
    expect(isApplied(await as(hub, 'ci', () => hub.apply({ isNewestCommit: true })))).toBe(true)
    expect(await versionOf(hub)).toBe(2)
  })
})

describe("a team's commit", () => {
  it('protects only that team after --project', async () => {
    const hub = await branched(OLD, 'apart')
    const applyShop = () => as(hub, 'ci-shop', () => hub.apply({ project: 'shop' }))
    git(hub.declare({ projects: NEW }), 'checkout -b team', 'commit -am added')
    await applyShop()
    git(hub, 'checkout newer')
    expect(held(await applyShop())).toEqual(['variable:added'])
    expect(held(await hub.declare({ projects: OLD.replace('grain: rye', '') }).apply())).toEqual(['variable:added'])
    expect(await hub.read('variables/mill/grain')).toBe(404)
  })

  it('protects only that team if its file has its own repository', async () => {
    const hub = new TeamsHub().declare({ projects: `${OLD}\ndock: { file: dock/dock.yaml }` })
    git(hub, ...INIT)
    const dock = { folder: join(hub.folder, 'dock') }
    mkdirSync(dock.folder)
    writeFileSync(join(dock.folder, 'dock.yaml'), 'variables: { berth: a }')
    git(dock, ...INIT)
    writeFileSync(join(dock.folder, 'dock.yaml'), 'variables: { berth: a, crane: b }')
    git(dock, 'commit -am second')
    await hub.apply()
    git(dock, 'checkout older')
    expect(held(await hub.edit('grain: rye', '').apply())).toEqual(['variable:crane'])
    expect(await hub.read('variables/mill/grain')).toBe(404)
  })
})
