import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { ProblemsError } from '../../base/findings/failure.ts'
import { findHub, readHubFile, shown } from './open-hub.ts'

let root: string
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'plenum-hub-'))
  mkdirSync(join(root, 'hub/dags/deep'), { recursive: true })
  writeFileSync(join(root, 'hub/plenum.yaml'), 'version: 1\n')
})
afterEach(() => rmSync(root, { recursive: true, force: true }))

describe('the hub', () => {
  it.each(['hub', 'hub/dags', 'hub/dags/deep'])('is found by searching upwards from %s', (from) => {
    expect(findHub(undefined, join(root, from))).toEqual({
      folder: join(root, 'hub'),
      file: join(root, 'hub/plenum.yaml'),
    })
  })

  it.each(['hub', 'hub/', 'hub/plenum.yaml'])('is selected by --hub %s', (given) => {
    expect(findHub(given, root).folder).toBe(join(root, 'hub'))
  })

  it('is not searched for in parent folders when --hub is passed', () => {
    expect(() => findHub('hub/dags', root)).toThrow(`no plenum.yaml in ${join(root, 'hub/dags')}`)
  })

  it('causes an error that suggests `plenum init` if it is not found', () => {
    let thrown: unknown
    try {
      findHub(undefined, root)
    } catch (error) {
      thrown = error
    }
    expect(thrown).toMatchObject({ code: 'hub-not-found', hint: expect.stringContaining('plenum init') })
  })
})

describe('plenum.yaml', () => {
  const read = (bytes: Buffer): string => {
    const file = join(root, 'hub/plenum.yaml')
    writeFileSync(file, bytes)
    return readHubFile(file)
  }

  it.each([
    ['UTF-8', Buffer.from('hub: ü')],
    ['UTF-8 with a byte order mark', Buffer.from('\uFEFFhub: ü')],
    ['UTF-16', Buffer.from('\uFEFFhub: ü', 'utf16le')],
  ])('is read in %s', (_, bytes) => {
    expect(read(bytes)).toBe('hub: ü')
  })

  it.each([
    [
      'a legacy code page',
      Buffer.from('hub: x\ncity: K\xf6ln', 'latin1'),
      'hub-not-text',
      /plenum\.yaml:2:1: this line is not/,
    ],
    [
      'UTF-16 without a byte order mark',
      Buffer.from('hub: x', 'utf16le'),
      'hub-not-text',
      /plenum\.yaml:1:1: this line is not/,
    ],
    ['more than 16 MB', Buffer.alloc(16 * 1024 * 1024 + 1, '#'), 'hub-too-large', /plenum\.yaml is larger than 16 MB/],
  ])('is rejected: %s', (_, bytes, code, message) => {
    let thrown: unknown
    try {
      read(bytes)
    } catch (error) {
      thrown = error
    }
    expect(thrown).toBeInstanceOf(ProblemsError)
    expect(thrown).toMatchObject({ problems: [{ code, message: expect.stringMatching(message) }] })
  })
})

it('shows a path relative to the current folder if that is shorter', () => {
  expect(shown('/a/b/c', '/a')).toBe('b/c')
  expect(shown('/a', '/a')).toBe('.')
  expect(shown('/x', '/a/b/c/d')).toBe('/x')
})
