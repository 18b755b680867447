/** Tests `plenum backup --new-key`. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'
import { findProgram } from '../../../src/base/system/programs.ts'
import { searchFolder, searchFor } from '../../support/canary.helper.ts'
import { goodPlace, type Place, plenum, useGoodPlace } from '../../support/hub-place.helper.ts'

useGoodPlace()

const backUp = (place: Place, ...args: string[]) =>
  plenum(place, ['backup', '--to', join(place.home, 'backups'), ...args])

it('canary: writes the key to one private file, with which age opens the backup', async ({ skip }) => {
  skip(findProgram('age', process.env) === undefined, 'needs age')
  const place = goodPlace()
  const [key, backups] = [join(place.home, 'backup.key'), join(place.home, 'backups')]
  const preview = await backUp(place, '--new-key', key, '--dry-run')
  expect([preview.status, existsSync(key)]).toEqual([0, false])
  expect(preview.stdout + preview.stderr).not.toContain('age1')

  const { status, stdout, stderr } = await backUp(place, '--new-key', key, '-q')
  expect([status, statSync(key).mode & 0o777]).toEqual([0, 0o600])
  expect(stderr).toContain(`--recipient ${execFileSync('age-keygen', ['-y', key], { encoding: 'utf8' })}`)
  const stored = readdirSync(backups).filter((name) => name.endsWith('.age'))
  expect(execFileSync('age', ['-d', '-i', key, ...stored], { cwd: backups }).length).toBeGreaterThan(1000)
  const text = readFileSync(key, 'utf8')
  const search = searchFor([text.trim().slice(-58)])
  expect([...search('output', stdout + stderr), ...searchFolder(search, dirname(place.hub), new Set([key]))]).toEqual(
    [],
  )

  expect((await backUp(place, '--new-key', key)).status).toBe(2)
  expect(readFileSync(key, 'utf8')).toBe(text)
})

it('puts no key into the project, another repository or the backup folder', async () => {
  const place = goodPlace()
  const at = (name: string): string => join(place.home, name)
  mkdirSync(at('backups'))
  symlinkSync(at('backups'), at('link'))
  execFileSync('git', ['init', '--quiet', at('repository')])
  for (const folder of [place.hub, at('repository'), at('backups'), at('link')]) {
    const key = join(folder, 'backup.key')
    expect([folder, (await backUp(place, '--new-key', key)).status, existsSync(key)]).toEqual([folder, 2, false])
  }
})
