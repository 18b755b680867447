import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { readBytes } from './index.ts'

const folder = mkdtempSync(join(tmpdir(), 'plenum-bytes-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))
const file = join(folder, 'file')

it.each([0, 1, 65_535, 65_536, 200_000])('a file of %i bytes is read whole', (size) => {
  const bytes = Buffer.alloc(size, 'abcdefg')
  writeFileSync(file, bytes)
  expect(readBytes(file).equals(bytes)).toBe(true)
})

it('a file that is too large gives one byte more than allowed', () => {
  writeFileSync(file, 'abcdef')
  expect([4, 5, 6].map((most) => readBytes(file, most).toString())).toEqual(['abcde', 'abcdef', 'abcdef'])
  // It has no size, and no end.
  expect(readBytes('/dev/zero', 100_000)).toHaveLength(100_001)
})

it('the error of the system is passed on', () => {
  expect(() => readBytes(join(folder, 'nowhere'))).toThrow(expect.objectContaining({ code: 'ENOENT', syscall: 'open' }))
})
