import {
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeEach, describe, expect, it } from 'vitest'
import { CommandError } from '../../../base/findings/failure.ts'
import { writePidFile } from './pid-file.ts'

const root = mkdtempSync(join(tmpdir(), 'plenum-pid-file-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

let folder: string
let path: string
beforeEach(() => {
  folder = mkdtempSync(join(root, 'run-'))
  path = join(folder, 'server.pid')
})

function failure(work: () => unknown): CommandError {
  try {
    work()
  } catch (error) {
    if (error instanceof CommandError) return error
    throw error
  }
  return expect.fail('it did not fail')
}

describe('the PID file', () => {
  it('contains only the PID, is world-readable, and is removed on exit', () => {
    const file = writePidFile(path, 4711)
    expect(readFileSync(path, 'utf8')).toBe('4711')
    expect(statSync(path).mode & 0o777).toBe(0o644 & ~process.umask())
    expect(readdirSync(folder)).toEqual(['server.pid'])
    file.remove()
    expect(readdirSync(folder)).toEqual([])
    // Removing a file that is already gone is not an error.
    file.remove()
  })

  it('replaces an old file and the temporary file left by a killed server', () => {
    writeFileSync(path, '1234567\n')
    writeFileSync(`${path}.${process.pid}.new`, 'half')
    writePidFile(path, 12)
    expect(readFileSync(path, 'utf8')).toBe('12')
    expect(readdirSync(folder)).toEqual(['server.pid'])
  })

  it('replaces a symlink without touching its target', () => {
    const other = join(folder, 'other')
    writeFileSync(other, 'of somebody else')
    symlinkSync(other, path)
    const beside = `${path}.${process.pid}.new`
    symlinkSync(other, beside)
    const file = writePidFile(path, 12)
    expect(lstatSync(path).isFile()).toBe(true)
    file.remove()
    expect([readFileSync(other, 'utf8'), readdirSync(folder)]).toEqual(['of somebody else', ['other']])
  })

  it('is not removed if it now belongs to another server or is not a file', () => {
    const file = writePidFile(path, 12)
    writePidFile(path, 13)
    file.remove()
    expect(readFileSync(path, 'utf8')).toBe('13')
    rmSync(path)
    mkdirSync(path)
    file.remove()
    expect(existsSync(path)).toBe(true)
  })

  it('cannot be written if its folder does not exist, or if its path is a folder', () => {
    const lost = failure(() => writePidFile(join(folder, 'no/server.pid'), 12))
    expect([lost.code, lost.message]).toEqual([
      'server-pid-file',
      `cannot write pid_file ${join(folder, 'no/server.pid')}: folder ${join(folder, 'no')} does not exist`,
    ])
    expect(lost.hint).toContain('create the folder')
    mkdirSync(path)
    const taken = failure(() => writePidFile(path, 12))
    expect([taken.code, taken.message]).toEqual(['file-unwritable', expect.stringContaining(path)])
    expect(readdirSync(folder)).toEqual(['server.pid'])
  })
})
