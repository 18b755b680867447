/** Tests the location of the embedded store, which folders may use it, and what happens when it is missing. */
import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { dirname, join } from 'node:path'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { describe, expect, it } from 'vitest'
import { expectRefusal, newPlace, type Place, plenum, UP, usePlaces } from '../../support/hub-place.helper.ts'
import { previewIn } from '../../support/dry-run.helper.ts'

usePlaces()

const VALUE = 'planted-region'
const fileOf = ({ hub }: Place): string => join(hub, 'plenum.yaml')
const storeOf = ({ home }: Place): string => join(home, '.local/share/plenum/stores/mine')
const edit = (place: Place, from: string | RegExp, to: string): void =>
  fs.writeFileSync(fileOf(place), fs.readFileSync(fileOf(place), 'utf8').replace(from, to))
const addKey = (place: Place, name = 'mine'): void => edit(place, 'hub: demo\n', `hub: demo\nstore: ${name}\n`)
const add = (place: Place, id: string, ...args: string[]) =>
  plenum(place, ['add', 'variable', id, '--yes', '-q', ...args], { input: VALUE })
const show = (place: Place, ...args: string[]) => plenum(place, ['show', 'region', ...args])
const apply = (place: Place, ...args: string[]) => plenum(place, ['apply', '--yes', ...args])

async function expectValue(place: Place, ...args: string[]): Promise<void> {
  expect(await show(place, ...args)).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('version 1'),
    stderr: '',
  })
}

/** Creates a hub with the store `mine` and a variable whose value exists only in that store. */
async function namedHub(): Promise<Place> {
  const place = newPlace()
  addKey(place)
  expect(await add(place, 'region')).toMatchObject({ status: 0, stderr: '' })
  return place
}

/** Copies the hub's files to another folder of the same user. */
function cloneOf(place: Place): Place {
  const hub = fs.mkdtempSync(join(dirname(place.hub), 'clone-'))
  for (const file of ['plenum.yaml', '.env']) fs.copyFileSync(join(place.hub, file), join(hub, file))
  return { ...place, hub, run: join(hub, '.plenum') }
}

function expectPrivate(folder: string): void {
  const all = ['', ...fs.readdirSync(folder, { recursive: true, encoding: 'utf8' })]
  expect(all.filter((path) => (fs.statSync(join(folder, path)).mode & 0o077) !== 0)).toEqual([])
}

describe('a named store', () => {
  it('is not created by a command that may have been meant for another Vault', async () => {
    const place = newPlace()
    addKey(place)
    const refused = (hint: string) => ({ status: 1, stderr: expect.stringContaining(hint) })
    expect((await plenum(place, ['list'])).status).toBe(0)
    for (const line of ['revoke trading --yes', 'rotate --due --yes'])
      expect(await plenum(place, line.split(' '))).toMatchObject(refused('nothing is stored on this machine yet'))
    edit(place, /^ {2}dev: .*\n/m, '$&  prod: { vault: { address: "https://vault.invalid" } }\n')
    for (const line of ['apply --yes', 'list', 'people'])
      expect(await plenum(place, line.split(' '))).toMatchObject(refused('pass -e prod'))
    expect(fs.existsSync(storeOf(place))).toBe(false)
  })

  it('survives git clean, even while its server runs, and only its own folder can access it', async () => {
    const place = await namedHub()
    const git = (...args: string[]) => execFileSync('git', args, { cwd: place.hub, stdio: 'pipe' })
    git('init')
    git('add', '--force', 'plenum.yaml', '.env')
    expect((await plenum(place, [...UP, '--detach'])).status).toBe(0)
    try {
      git('clean', '-fdx')
      expect(fs.existsSync(place.run)).toBe(false)
      await expectValue(place)
      expect((await add(place, 'zone')).status).toBe(0)
      expect(await plenum(place, [...UP, '--detach'])).toMatchObject({ status: 0, stderr: '' })

      const stranger = cloneOf(place)
      const refused = { message: /belongs to .*\/hub +\[store-untrusted/ }
      for (const args of [['show', 'region'], UP, ['apply', '--yes', '--trust'], ['init', '--yes'], ['down']])
        expectRefusal(await plenum(stranger, args), refused)
      edit(stranger, 'store: mine\n', '')
      fs.symlinkSync(storeOf(place), stranger.run)
      expectRefusal(await show(stranger), { message: /is a symlink/ })
      edit(place, 'store: mine\n', 'store: [\n')
    } finally {
      expect((await plenum(place, ['down'])).stderr).toContain('stopped')
    }
    expectPrivate(storeOf(place))
    expect(fs.existsSync(join(storeOf(place), 'audit.log'))).toBe(true)
  })

  it('follows a moved folder, and starts empty on another machine', async () => {
    const place = await namedHub()
    const start = ['run', '--', 'true']
    await plenum(place, start)
    const moved = { ...place, hub: `${place.hub}'s moved` }
    fs.renameSync(place.hub, moved.hub)
    await expectValue(moved)
    const verify = () => plenum(moved, ['verify'])
    const warned = (text: RegExp) => ({ status: 0, stdout: expect.stringMatching(text) })
    expect(await verify()).toMatchObject(warned(/airflow\.env does not point to [^]*`plenum up`/))
    await plenum(moved, start)
    expect(await verify()).toMatchObject({ status: 0, stdout: expect.not.stringContaining('does not point') })
    fs.renameSync(cloneOf(moved).hub, place.hub)
    expectRefusal(await show(place), { message: /store-untrusted/ })
    fs.writeFileSync(join(storeOf(place), 'port'), '1\n')
    expect(await verify()).toMatchObject(warned(/does not point to http:\/\/127\.0\.0\.1:1\b/))
    const teammate = await plenum({ ...moved, home: newPlace().home }, ['plan'])
    expect([teammate.stdout, teammate.stderr]).toEqual([
      expect.stringContaining('not found in Vault'),
      expect.not.stringContaining('store-'),
    ])
    await plenum(moved, ['trust', 'remove'])
    expectRefusal(await show(moved), { message: /store-untrusted/ })
  })

  it('is shared with a complete copy only after consent, even if the original is gone', async () => {
    const place = await namedHub()
    const [archive, copy] = [join(place.home, 'hub.tar'), { ...place, hub: `${place.hub}-copy` }]
    execFileSync('tar', ['-cf', archive, '-C', place.hub, '.'])
    // The new folder often gets the inode of the deleted one.
    fs.rmSync(place.hub, { recursive: true })
    fs.mkdirSync(copy.hub)
    execFileSync('tar', ['-xpf', archive, '-C', copy.hub])
    expectRefusal(await show(copy), { message: /store-untrusted/ })
    expect((await plenum(copy, ['init', '--trust'])).status).toBe(0)
    await expectValue(copy)
  })

  it('follows a folder whose consent is from an earlier release, until `trust remove`', async () => {
    const place = await namedHub()
    const trusted = join(place.home, 'config/plenum/trusted')
    const file = join(trusted, fs.readdirSync(trusted).join())
    fs.writeFileSync(file, JSON.stringify({ ...JSON.parse(fs.readFileSync(file, 'utf8')), folderId: undefined }))
    expect((await add(place, 'zone')).status).toBe(0)
    const moved = { ...place, hub: `${place.hub}-moved` }
    fs.renameSync(place.hub, moved.hub)
    await expectValue(moved)
    await plenum(moved, ['trust', 'remove'])
    expectRefusal(await show(moved), { message: /store-untrusted/ })
  })

  it('does not inherit the consent given for an earlier store with the same name', async () => {
    const first = await namedHub()
    fs.rmSync(storeOf(first), { recursive: true })
    const second = cloneOf(first)
    expectRefusal(await apply(second), { message: /store-vanished/ })
    await plenum(second, ['init', '--new-store'])
    expect(await add(second, 'region')).toMatchObject({ status: 0, stderr: '' })
    expectRefusal(await show(first), { message: /store-untrusted/ })
  })

  it.each(['../x', '/tmp/x', '.hidden', '~/x'])('cannot be the path %s', async (name) => {
    const place = newPlace()
    addKey(place, name)
    expectRefusal(await apply(place), { message: /the store name/ })
    expect(fs.readdirSync(place.home)).toEqual([])
  })

  it('is reused by init after git clean deletes an untracked plenum.yaml', async () => {
    const place = await namedHub()
    fs.rmSync(fileOf(place))
    expect((await plenum(place, ['init', '--name', 'demo'])).stderr).toContain('store: mine')
    expect(await add(place, 'region')).toMatchObject({ status: 0, stderr: '' })
  })
})

it('does not create an empty store after `store` is added or removed', async () => {
  const place = await namedHub()
  edit(place, 'store: mine\n', '')
  expectRefusal(await apply(place), { message: /is in .*stores\/mine.*store-elsewhere/ })
  const unnamed = newPlace()
  await add(unnamed, 'region')
  addKey(unnamed)
  expectRefusal(await apply(unnamed), { message: /is in .*stores\/folder-.*store-elsewhere/ })
  fs.renameSync(unnamed.data, storeOf(unnamed))
  expect((await plenum(unnamed, ['init', '--trust'])).status).toBe(0)
  await expectValue(unnamed)
})

describe('a dry run', () => {
  const preview = (place: Place, line: string) =>
    previewIn(dirname(place.hub), () => plenum(place, [...line.split(' '), '--dry-run']))

  it('of init does not share or forget a store', async () => {
    const place = await namedHub()
    expect(await preview(cloneOf(place), 'init --trust')).toContain('would let commands in this folder read and change')
    fs.rmSync(storeOf(place), { recursive: true })
    expect(await preview(place, 'init --new-store')).toContain('would replace the missing store of environment dev')
  })

  it('of env, export or people does not start the server', async () => {
    const place = await namedHub()
    expect(await preview(place, 'env --format shell --out own.env')).toMatch(
      /would start the embedded server[^]*would write the variables of project trading to own.env/,
    )
    expect(await preview(place, 'export variables region --out own.json')).toBe(
      'would write 1 variable to own.json, in plaintext\n',
    )
    await apply(place)
    expect(await preview(place, 'people add analyst --role read --all-projects')).toContain(
      'would add the user analyst',
    )
  })

  it('of up and down does not start, change or stop the server', async () => {
    const place = newPlace()
    expect(await preview(place, 'up --port 0 --detach')).toMatch(
      /would create the embedded server's store[^]*in the background\nwould apply \d+ changes[^]*secret ID for role airflow[^]*would write .plenum\/airflow.env/,
    )
    expect(await preview(place, 'down')).toBe('')
    await plenum(place, [...UP, '--detach'])
    try {
      edit(place, 'AAPL,MSFT', 'AAPL')
      fs.rmSync(join(place.run, 'credentials/dev/project-trading'), { recursive: true })
      // The running server stores the token of each login, so only the credential folders can be compared.
      const onRunning = (command: string) =>
        previewIn(join(place.run, 'credentials'), () => plenum(place, [command, '--dry-run', '--json']))
      expect(await onRunning('down')).toContain('stop the embedded server (process ')
      expect(JSON.parse(await onRunning('up')).changes).toEqual([
        'apply 1 change to environment dev',
        'issue a secret ID for role project-trading',
        expect.stringMatching(/^refresh /),
      ])
      const port = fs.readFileSync(join(place.data, 'port'), 'utf8').trim()
      expect((await plenum(newPlace(), ['up', '--dry-run', '--port', port])).stderr).toContain('[listen-port-taken]')
    } finally {
      expect((await plenum(place, ['down'])).stderr).toContain('stopped')
    }
    expect(await preview(place, 'up')).toMatch(/\nwould start .*\nwould apply 1 change /)
  })
})

describe('a missing store', () => {
  it('blocks a hub with `store` until a backup is restored', async () => {
    const place = await namedHub()
    const [key, identity, backups] = [
      await generateX25519Identity(),
      join(place.home, 'key'),
      join(place.home, 'backups'),
    ]
    fs.writeFileSync(identity, key, { mode: 0o600 })
    edit(place, 'environments:\n', 'environments:\n  staging: { vault: embedded }\n  unused: { vault: embedded }\n')
    await add(place, 'region', '-e', 'staging')
    const taken = await plenum(place, ['backup', '--to', backups, '--recipient', await identityToRecipient(key)])
    expect(taken.stderr).toContain('other environments (staging)')
    expect(taken.status, taken.stderr).toBe(0)
    fs.rmSync(storeOf(place), { recursive: true })
    const refused = await apply(place)
    expectRefusal(refused, { message: /store-vanished[^]*existed only in the missing store: region/ })
    const [, advised = ''] = /`plenum (backup restore[^`]+)`/.exec(refused.stderr) ?? []
    const words = advised.split(' ').map((word) => ({ LOCATION: backups, KEY_FILE: identity })[word] ?? word)
    const restored = await plenum(place, [...words, '--yes'])
    expect(restored.status, restored.stderr).toBe(0)
    expect(fs.existsSync(place.vault)).toBe(false)
    await expectValue(place)
  })

  it('is only a warning if every value comes from a file, and an error if one would be regenerated', async () => {
    const place = newPlace()
    edit(place, 'environments:\n', 'environments:\n  ci: { vault: embedded }\n')
    const restart = (...args: string[]) => {
      fs.rmSync(place.data, { recursive: true, force: true })
      return apply(place, '-e', 'ci', ...args)
    }
    expect((await restart()).stderr).not.toContain('store-vanished')
    expect(await restart()).toMatchObject({ status: 0, stderr: expect.stringMatching(/warning: .*store-vanished/) })
    edit(place, '{ env: TRADING_KEY }', '{ generate: {} }')
    expectRefusal(await restart('-q'), { message: /store-vanished[^]*regenerate.*project_trading_key/ })
  })

  it('is detected from a format 1 record', async () => {
    const place = await namedHub()
    const records = join(place.home, 'config/plenum/hubs')
    const sample = join(import.meta.dirname, '../../older-hubs/known-stores-1/record.json')
    for (const name of fs.readdirSync(records)) fs.copyFileSync(sample, join(records, name))
    fs.rmSync(storeOf(place), { recursive: true })
    expect((await show(place)).stderr).toMatch(/store-vanished[^]*store ID d967c4c7/)
  })
})
