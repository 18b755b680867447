import { closeSync, mkdtempSync, openSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, it, onTestFinished } from 'vitest'
import { descriptorPath } from './descriptor-path.ts'
import { findProgram } from './programs.ts'

let folder: string

beforeEach(({ skip }) => {
  skip(findProgram('lsof', { PATH: '/usr/sbin:/usr/bin' }) === undefined, 'needs lsof')
  folder = realpathSync(mkdtempSync(join(tmpdir(), 'plenum-descriptor-')))
  return () => rmSync(folder, { recursive: true })
})

function findOnMacos(name: string): Promise<string | undefined> {
  const descriptor = openSync(join(folder, name), 'w')
  onTestFinished(() => closeSync(descriptor))
  return descriptorPath(descriptor, 'darwin')
}

it.each(['plain.env', 'größe 2.env'])('finds %s with lsof', async (name) => {
  expect(await findOnMacos(name)).toBe(join(folder, name))
})

it('does not take another file for one whose name lsof escapes', async () => {
  writeFileSync(join(folder, String.raw`a\nb`), '')
  expect(await findOnMacos('a\nb')).toBeUndefined()
})
