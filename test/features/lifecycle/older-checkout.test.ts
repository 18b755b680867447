/** Checks with real git which checkouts may be applied to a shared Vault. */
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
const REFUSED = { code: 'apply-older-checkout' }

async function as(hub, policy, work) {
  const body = { policies: [`plenum-${hub.name}-${policy}`] }
  return hub.withToken(
    field(await hub.target.request('POST', 'auth/token/create', { body }), 'auth', 'client_token'),
    work,
  )
}

describe('a checkout without the applied commit', () => {
  it('is refused for a user with the edit role too, whose other changes are not written', async () => {
    const hub = await branched()
    git(hub, 'checkout older')
    await expect(
      as(hub, 'edit', () => hub.declare({ projects: OLD.replace('night', 'day') }).apply()),
    ).rejects.toMatchObject(REFUSED)
    expect(await hub.read('variables/shift')).toEqual({ value: 'night' })
  })

  it('changes no entry, copy, role, policy or record, even with --overwrite', async () => {
    const more = NEW.replace('http', 'http, password: { generate: {} }').replace(
      'rye',
      '{ value: rye, share_with: [shop] }',
    )
    const hub = await branched(`${more}\ndock: { variables: { berth: a } }`, 'apart')
    git(hub, 'checkout older')
    for (const how of [{}, { overwrite: true }, { project: 'shop' }])
      await expect(hub.apply(how)).rejects.toMatchObject(REFUSED)
    await expect(hub.up()).rejects.toMatchObject(REFUSED)
    expect((await hub.plan()).outdated).toBeDefined()
    git(hub, 'checkout newer')
    expect((await hub.apply()).plan.changes).toEqual([])
    for (const path of ['commits/_hub', 'catalog/shop', 'catalog/dock']) expect(await versionOf(hub, path)).toBe(1)
  })

  it.each([
    ['it is an ancestor', (hub) => git(hub, 'checkout older')],
    ['it has later commits', (hub) => git(hub, 'checkout older', 'commit --allow-empty -m later')],
    ['it never fetched the commit', (hub) => git(hub, 'checkout older', 'commit --allow-empty -m later', ...FORGET)],
    ['it is a shallow clone', (hub) => shallow(hub, 'older')],
    [
      'an amend dropped the change',
      (hub) => git(hub, 'checkout older plenum.yaml', 'commit --amend --allow-empty -m less'),
    ],
  ])('does not put an old value back if %s', async (_, prepare) => {
    const hub = await branched(OLD.replace('night', 'day'))
    prepare(hub)
    await expect(hub.declare({ projects: OLD }).apply()).rejects.toMatchObject(REFUSED)
    expect([await hub.read('variables/shift'), await versionOf(hub)]).toEqual([{ value: 'day' }, 1])
  })

  it.each([[[]], [FORGET]])('does not undo a revert, although its history has those declarations', async (forget) => {
    const hub = await branched()
    git(hub, 'branch -f older', 'revert --no-edit HEAD')
    await hub.apply()
    git(hub, 'checkout older', ...forget)
    await expect(hub.apply()).rejects.toMatchObject(REFUSED)
  })

  it('does not put back the old content of a tracked file', async () => {
    const hub = await branched()
    for (const text of ['old', 'new']) {
      writeFileSync(join(hub.folder, 'shift.txt'), text)
      git(hub.declare({ projects: OLD.replace('night', '{ file: shift.txt }') }), 'add shift.txt', `commit -am ${text}`)
    }
    await hub.apply()
    git(hub, 'checkout HEAD~1')
    await expect(hub.apply()).rejects.toMatchObject(REFUSED)
  })

  it('is applied if it declares the same, without moving the record backwards', async () => {
    const hub = await branched(OLD)
    git(hub, 'checkout older', ...FORGET)
    expect(isApplied(await hub.declare({ projects: NEW }).apply())).toBe(true)
    expect([await hub.read('variables/added'), await versionOf(hub)]).toEqual([{ value: 'x' }, 1])
  })

  it('is applied for a project that the commit did not change', async () => {
    const hub = await branched(NEW, 'apart')
    git(hub, 'checkout older')
    expect(isApplied(await hub.declare({ projects: OLD.replace('rye', 'oat') }).apply({ project: 'mill' }))).toBe(true)
  })

  it('is applied after the commit that the hint names', async () => {
    const hub = await branched()
    git(hub, 'checkout older', ...FORGET)
    const [, message] = /-m "(.*)"/.exec((await hub.plan()).outdated?.hint ?? '') ?? []
    writeFileSync(join(hub.folder, 'message'), message ?? '')
    git(hub, 'commit --allow-empty -F message')
    expect([isApplied(await hub.apply()), await hub.read('variables/added')]).toEqual([true, 404])
  })

  it('keeps an external entry in the catalog', async () => {
    const hub = await branched(NEW.replace(': x', ': { external: true }'))
    git(hub, 'checkout older')
    await expect(hub.apply()).rejects.toMatchObject(REFUSED)
    expect(await versionOf(hub, 'catalog/shop')).toBe(1)
  })

  it.each(['record', 'with-digests'])('is recognized by a stored record in format 1: %s', async (name) => {
    const hub = await branched()
    const data = JSON.parse(readFileSync(new URL(`../../older-hubs/commits-1/${name}.json`, import.meta.url), 'utf8'))
    await hub.target.request('POST', own(hub, 'commits/_hub'), { body: { data } })
    await expect(hub.declare({ projects: OLD }).apply()).rejects.toMatchObject(REFUSED)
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
      'a rebase': (hub) => git(hub, 'checkout older', 'commit --allow-empty -m other', 'rebase older newer'),
      'a shallow clone of a later commit'(hub) {
        git(hub, 'commit --allow-empty -m later')
        shallow(hub, 'newer')
      },
      'a shallow clone of the same commit': (hub) => shallow(hub, 'newer'),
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
    await expect(applyShop()).rejects.toMatchObject(REFUSED)
    await expect(hub.declare({ projects: OLD.replace('grain: rye', '') }).apply()).rejects.toMatchObject(REFUSED)
    await hub.apply({ project: 'mill' })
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
    await expect(hub.edit('grain: rye', '').apply()).rejects.toMatchObject(REFUSED)
    await hub.apply({ project: 'mill' })
    expect(await hub.read('variables/mill/grain')).toBe(404)
  })
})
