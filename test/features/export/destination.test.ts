/**
 * Tests where `plenum export` writes, on a hub whose embedded server is stopped. Includes the command's canary test for
 * leaked secrets.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { PassThrough } from 'node:stream'
import { beforeAll, expect, it } from 'vitest'
import { run } from '../../../src/cli/run.ts'
import { searchFolder, searchFor } from '../../support/canary.helper.ts'
import { expectRefusal, goodPlace, newPlace, type Place, plenum, useGoodPlace } from '../../support/hub-place.helper.ts'

useGoodPlace()

const SECRET = 'planted-trading-key'
let place: Place
const at = (name: string): string => join(place.hub, name)
const git = (...args: string[]) => execFileSync('git', args, { cwd: place.hub, stdio: 'pipe' })
const exportTo = (file: string, ...more: string[]) => plenum(place, ['export', 'variables', '--out', file, ...more])
const modeOf = (name: string): number => statSync(at(name)).mode & 0o777

beforeAll(() => {
  place = goodPlace()
  git('init', '--quiet')
  writeFileSync(at('.gitignore'), 'ignored*\n')
  writeFileSync(at('ignored-but-tracked.json'), 'mine')
  git('add', '--force', 'ignored-but-tracked.json')
})

it('canary: writes the secrets to a 0600 file and nowhere else, and leaves no server running', async () => {
  const own = goodPlace()
  const { status, stdout, stderr } = await plenum(
    own,
    ['export', 'variables', '--out', 'v.json', '--json', '--debug'],
    {
      isOwnProcess: true,
    },
  )
  const file = join(own.hub, 'v.json')
  expect([status, statSync(file).mode & 0o777]).toEqual([0, 0o600])
  expect(JSON.parse(readFileSync(file, 'utf8')).project_trading_key).toBe(SECRET)
  const search = searchFor([SECRET])
  expect(search('output', stdout + stderr)).toEqual([])
  expect(searchFolder(search, dirname(own.hub), new Set([file, join(own.hub, '.env')]))).toEqual([])
  expect(existsSync(join(own.data, 'server.json'))).toBe(false)
})

it('fails for a hub that has no embedded store on this machine', async () => {
  const { status, stdout, stderr } = await plenum(newPlace(), ['export', 'variables'])
  expect([status, stdout, stderr]).toEqual([1, '', expect.stringContaining('[embedded-not-running]')])
})

it('replaces a file only with --overwrite', async () => {
  writeFileSync(at('ignored.json'), 'mine', { mode: 0o644 })
  expectRefusal(await exportTo('ignored.json'), { message: /ignored.json already exists.*\n.*--overwrite/ })
  expect(readFileSync(at('ignored.json'), 'utf8')).toBe('mine')
  expect((await exportTo('ignored.json', '--overwrite')).status).toBe(0)
  expect(readFileSync(at('ignored.json'), 'utf8')).toContain(SECRET)
  expect(modeOf('ignored.json')).toBe(0o600)
})

it('writes a file that git tracks or would track only with --allow-tracked', async () => {
  expectRefusal(await exportTo('new.json'), { message: /git would track .*new.json/ })
  expectRefusal(await exportTo('ignored-but-tracked.json', '--overwrite'), { message: /is tracked by git/ })
  mkdirSync(at('config'))
  symlinkSync(at('config'), join(place.home, 'link'))
  expectRefusal(await exportTo(join(place.home, 'link/new.json')), { message: /git would track .*config\/new.json/ })
  const withoutGit = await plenum(place, ['export', 'variables', '--out', 'new.json'], { env: { PATH: place.home } })
  expectRefusal(withoutGit, { message: /git status could not be determined/ })
  expect((await exportTo('new.json', '--allow-tracked')).status).toBe(0)
})

it('rejects symlinks, folders and paths in a missing folder', async () => {
  symlinkSync(at('target.json'), at('ignored-link.json'))
  expectRefusal(await exportTo('ignored-link.json', '--overwrite'), { message: /is a symbolic link/ })
  expect(existsSync(at('target.json'))).toBe(false)
  expectRefusal(await exportTo('.plenum', '--overwrite'), { message: /is not a regular file/ })
  expectRefusal(await exportTo('none/v.json'), { message: /the folder none does not exist/ })
})

it('applies the same protections to a file that the shell redirects to', async () => {
  expectRefusal(await plenum(place, ['export', 'dotenv'], { redirect: '> open.env' }), { message: /git would track/ })
  expect(readFileSync(at('open.env'), 'utf8')).toBe('')
  writeFileSync(at('ignored.env'), '', { mode: 0o644 })
  expect((await plenum(place, ['export', 'dotenv'], { redirect: '> ignored.env' })).status).toBe(0)
  expect(readFileSync(at('ignored.env'), 'utf8')).toContain(`AIRFLOW_VAR_PROJECT_TRADING_KEY='${SECRET}'\n`)
  expect(modeOf('ignored.env')).toBe(0o600)
})

it('prints to a terminal only with --reveal', async () => {
  const onTerminal = async (...more: string[]) => {
    const stdout = Object.assign(new PassThrough(), { isTTY: true })
    const env = { HOME: place.home, XDG_CONFIG_HOME: join(place.home, 'config') }
    const io = { env, stdin: new PassThrough(), stdout, stderr: new PassThrough() }
    return [
      await run(['export', 'variables', '--hub', place.hub, ...more], io),
      String(stdout.read(stdout.readableLength) ?? ''),
    ]
  }
  expect(await onTerminal()).toEqual([1, ''])
  expect(await onTerminal('--reveal')).toEqual([0, expect.stringContaining(SECRET)])
})
