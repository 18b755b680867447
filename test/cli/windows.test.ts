/** Runs commands while `process.platform` says Windows. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'
import { newPlace, plenum, usePlaces } from '../support/hub-place.helper.ts'

usePlaces()

/** lmdb loads first, because it picks its binary by the platform. */
const AS_WINDOWS = `
require(${JSON.stringify(createRequire(import.meta.url).resolve('lmdb'))})
Object.defineProperty(process, 'platform', { value: 'win32' })`

function windowsPlace() {
  const place = newPlace()
  const preload = join(place.home, 'windows.cjs')
  writeFileSync(preload, AS_WINDOWS)
  const how = { env: { NODE_OPTIONS: `--require ${preload}` }, isOwnProcess: true }
  return { ...place, plenum: (line: string) => plenum(place, line.split(' '), how) }
}

it.each(['up --detach', 'run -- true', 'backup --to ../backups --new-key ../key', 'cluster up'])(
  '`%s` says to use WSL, and changes nothing',
  async (line) => {
    const place = windowsPlace()
    const state = () => [
      readFileSync(join(place.hub, 'plenum.yaml'), 'utf8'),
      readdirSync(dirname(place.hub), { recursive: true }),
    ]
    const before = state()
    expect(await place.plenum(line)).toMatchObject({
      status: 1,
      stderr: expect.stringMatching(/WSL +\[wsl-required/),
    })
    expect(state()).toEqual(before)
  },
)

it('still creates and plans a hub', async () => {
  const place = windowsPlace()
  for (const line of ['init --hub ../fresh', 'plan --hub ../fresh'])
    expect(await place.plenum(line)).toMatchObject({ status: 0 })
})
