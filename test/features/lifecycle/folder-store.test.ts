/** Tests the store of a hub without `store`, and how a store leaves `.plenum`. */
import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { openLmdbStorage } from '../../../src/server/storage/index.ts'
import { previewIn } from '../../support/dry-run.helper.ts'
import {
  expectRefusal,
  foldersOf,
  newPlace,
  type Place,
  plenum,
  UP,
  usePlaces,
} from '../../support/hub-place.helper.ts'
import { startPlenum } from '../../support/plenum.helper.ts'
import { putInWorkTree } from '../../support/stores.helper.ts'

usePlaces()

const run = (place: Place, line: string, input?: string) => plenum(place, line.split(' '), { input })
const valueOf = async (place: Place, more = '') => (await ok(place, `show region --reveal value -q${more}`)).trim()
const edit = ({ hub }: Place, from: string, to: string) =>
  fs.writeFileSync(join(hub, 'plenum.yaml'), fs.readFileSync(join(hub, 'plenum.yaml'), 'utf8').replace(from, to))

async function ok(place: Place, line: string, input?: string): Promise<string> {
  const { status, stdout, stderr } = await run(place, line, input)
  expect(status, `${line}: ${stderr}`).toBe(0)
  return stdout + stderr
}

/** Creates a hub with two versions of a value that exists only in its store. */
async function filled(): Promise<Place> {
  const place = newPlace()
  await ok(place, 'add variable region --yes', 'planted-north')
  await ok(place, 'set region value --yes', 'planted-south')
  return place
}

/** Starts no server, unlike `show --reveal`. */
async function expectVersions(place: Place): Promise<void> {
  expect(JSON.parse(await ok(place, 'history region --json -q')).versions).toHaveLength(2)
}

async function expectHistory(place: Place): Promise<void> {
  await expectVersions(place)
  expect(await valueOf(place)).toBe('planted-south')
}

function copyOf(place: Place, suffix: string): Place {
  fs.cpSync(place.hub, place.hub + suffix, { recursive: true })
  return { ...place, hub: place.hub + suffix }
}

function gitClean({ hub }: Place): void {
  for (const line of ['init', 'add --force plenum.yaml', 'clean -fdx -e .env'])
    execFileSync('git', line.split(' '), { cwd: hub, stdio: 'pipe' })
  expect(fs.existsSync(join(hub, '.plenum'))).toBe(false)
}

describe('the store of a hub without `store`', () => {
  it('survives git clean and a rename if import created the hub', async () => {
    const place = newPlace()
    fs.rmSync(join(place.hub, 'plenum.yaml'))
    fs.writeFileSync(join(place.home, 'old.env'), 'AIRFLOW_VAR_REGION=planted-north\n')
    await ok(place, `import env-file ${place.home}/old.env --yes --port 0 --airflow-version 3.3 --provider 4.8`)
    await ok(place, 'set region value --yes', 'planted-south')
    gitClean(place)
    await expectHistory(place)
    const renamed = { ...place, hub: `${place.hub}-renamed` }
    fs.renameSync(place.hub, renamed.hub)
    await ok(renamed, 'apply --yes')
    await expectVersions(renamed)
    expect(await valueOf(renamed)).toBe('planted-south')
  })

  it('is not opened by another clone, even at the same path', async () => {
    const place = await filled()
    const clone = copyOf(place, '-clone')
    gitClean(clone)
    await ok(clone, 'add variable zone --yes', 'planted-other')
    expect((await run(clone, 'show region --reveal')).stdout).toBe('')
    await expectHistory(place)

    const later = copyOf(place, '-later')
    gitClean(later)
    fs.renameSync(place.hub, `${place.hub}-old`)
    fs.renameSync(later.hub, place.hub)
    const refused = await run(place, 'apply --yes')
    expectRefusal(refused, { message: /store-elsewhere/ })
    execFileSync('sh', ['-c', /`(mkdir [^`]+)`/.exec(refused.stderr)[1]], { cwd: place.hub })
    await expectHistory(place)
  })

  it('needs consent in a copy, such as one on another file system, and is missed on another machine', async () => {
    const place = await filled()
    const copy = copyOf(place, '-copy')
    fs.rmSync(place.hub, { recursive: true })
    for (const line of ['show region', 'apply --yes', 'up --yes --port 0'])
      expectRefusal(await run(copy, line), { message: /store-untrusted/ })
    await ok(copy, 'init --trust')
    gitClean(copy)
    await ok(copy, 'apply --yes')
    await expectHistory(copy)

    const elsewhere = { ...copyOf(copy, '-far'), home: newPlace().home }
    expectRefusal(await run(elsewhere, 'apply --yes'), { message: /store-vanished/ })
    await ok(elsewhere, 'init --new-store')
    await ok(elsewhere, 'add variable zone --yes', 'planted-other')
    expect((await run(elsewhere, 'show region --reveal')).stdout).toBe('')
  })
})

describe('a store in .plenum', () => {
  /** Lays out a hub with two environments as earlier releases did. */
  async function inWorkTree(): Promise<Place> {
    const place = await filled()
    edit(place, 'environments:\n', 'environments:\n  staging: { vault: embedded }\n')
    await ok(place, 'set region value --yes -e staging', 'planted-staging')
    putInWorkTree(place.hub, foldersOf(place))
    fs.rmSync(join(place.home, 'config/plenum/trusted'), { recursive: true })
    return place
  }

  async function expectMoved(place: Place): Promise<void> {
    expect(fs.readdirSync(place.run).filter((name) => /^(?:vault|environments|audit|stores)/.test(name))).toEqual([])
    gitClean(place)
    await expectHistory(place)
    expect(await valueOf(place, ' -e staging')).toBe('planted-staging')
  }

  it.each(['', 'store: mine\n'])('moves at its next start, with its records (%j)', async (key) => {
    const place = await inWorkTree()
    edit(place, 'hub: demo\n', `$&${key}`)
    const data = key === '' ? place.data : join(dirname(place.data), 'mine')
    for (const name of ['dev', 'prod'])
      fs.writeFileSync(join(place.run, `destinations.${name}.json`), '{"version":1,"destinations":[]}')
    const audited = fs.readFileSync(join(place.run, 'audit.log'), 'utf8')
    await expectVersions(place)
    expect(await previewIn(dirname(place.hub), () => run(place, 'up --port 0 --dry-run'))).toContain(data)
    expect(fs.existsSync(data)).toBe(false)

    onTestFinished(() => run(place, 'down'))
    await run(place, `${UP.join(' ')} --detach`)
    expect(fs.readFileSync(join(data, 'audit.log'), 'utf8').startsWith(audited)).toBe(true)
    expect([data, place.run].map((at) => fs.readdirSync(at).filter((name) => name.startsWith('dest')))).toEqual([
      ['destinations.dev.json'],
      ['destinations.prod.json'],
    ])
    await expectMoved(place)
    await ok(place, UP.join(' '))
    expect(await ok(place, 'down')).toContain('stopped')
  })

  it('moves once if several commands start together', async () => {
    const place = await inWorkTree()
    const lines = ['apply --yes', 'apply --yes -e staging', 'apply --yes']
    const ran = await Promise.all(lines.map((line) => ok(place, line)))
    expect(ran.filter((text) => text.includes('moved the store'))).toHaveLength(1)
    await expectMoved(place)
  })

  it.each([
    ['cpSync', '/vault'],
    ['renameSync', '.new'],
    ['rmSync', '.plenum/stores.json'],
    ['rmSync', '.plenum/vault'],
    ['rmSync', '/moved-from'],
  ])('is whole after a kill before %s of %s, and the next start finishes the move', async (call, suffix) => {
    const place = await inWorkTree()
    const killer = join(place.home, 'killer.cjs')
    fs.writeFileSync(
      killer,
      `const fs = require('node:fs'), real = fs.${call}
      fs.${call} = (path, ...rest) => path.endsWith('${suffix}') ? process.kill(process.pid, 'SIGKILL') : real(path, ...rest)
      require('node:module').syncBuiltinESMExports()`,
    )
    const options = { cwd: place.hub, env: foldersOf(place), node: ['--require', killer] }
    expect((await startPlenum(['apply', '--yes'], options).ended).status).toBeNull()
    await expectVersions(place)
    await ok(place, 'apply --yes')
    await expectMoved(place)
  })

  it('stays while a server has one of the stores open', async () => {
    const place = await inWorkTree()
    const storage = openLmdbStorage({ folder: join(place.run, 'environments/staging/vault') })
    const refused = await run(place, 'apply --yes').finally(() => storage.close())
    expectRefusal(refused, { message: /store-unmoved/ })
    expect(fs.existsSync(place.data)).toBe(false)
    await ok(place, 'apply --yes')
    await expectMoved(place)
  })

  it('is not taken by a user who lacks its key, and does not replace another store', async () => {
    const place = await inWorkTree()
    expectRefusal(await run({ ...place, home: newPlace().home }, 'apply --yes'), { message: /key-file-missing/ })
    edit(place, 'hub: demo\n', '$&store: mine\n')
    fs.mkdirSync(join(dirname(place.data), 'mine'))
    expectRefusal(await run(place, 'apply --yes'), { message: /store-unmoved/ })
    expect(fs.readdirSync(join(dirname(place.data), 'mine'))).toEqual([])
    await expectVersions(place)
  })
})
