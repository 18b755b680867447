import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it, vi } from 'vitest'
import { sensitive } from '../../base/sensitive/index.ts'
import { envText } from '../../core/env-files/env-text.ts'
import { prepareProgramEnv } from './program-env.ts'
import { variablesOf } from '../../core/env-files/variables.ts'

// Spying on the whole module would break its stream classes for the later tests of this worker.
vi.mock('node:fs', async (original) => {
  const fs = await original<{ writeFileSync: typeof writeFileSync }>()
  return { ...fs, writeFileSync: vi.fn(fs.writeFileSync) }
})
const filesIn = mkdtempSync(join(tmpdir(), 'plenum-hand-over-'))
afterAll(() => rmSync(filesIn, { recursive: true }))
const one = (secret: string, field: string, value = 'canary', isBinary = false) => ({
  secret,
  field,
  value: sensitive(value),
  isBinary,
})

it('generates valid shell variable names, and reports a collision', () => {
  expect(variablesOf([one('2fa', 'a=b;ß'), one('path', '')]).map(({ name }) => name)).toEqual(['_2FA_A_B__', 'PATH_'])
  expect(() => variablesOf([one('a-b', 'c'), one('a', 'b_c')])).toThrow(
    'a-b.c and a.b_c both map to the variable A_B_C',
  )
  expect(() => prepareProgramEnv([one('a', 'b', '\0'), one('a', 'b_file')], {}, {})).toThrow(
    'both map to the variable A_B_FILE',
  )
})

it.each([
  ['ld', 'preload'],
  ['node', 'options'],
  ['bash', 'env'],
  ['https', 'proxy'],
  ['vault', 'token'],
])('accepts %s.%s only with a prefix', (secret, field) => {
  expect(() => variablesOf([one(secret, field)])).toThrow('affects how programs run')
  expect(variablesOf([one(secret, field)], 'APP_')).toHaveLength(1)
})

it('lets the user choose whether to keep or replace a variable that is already set', () => {
  const given = (existing?: 'keep' | 'replace') =>
    prepareProgramEnv([one('a', 'b')], { A_B: 'mine' }, { existing }).env['A_B']
  expect(given).toThrow(/environment variables already set to a different value: A_B$/)
  expect([given('keep'), given('replace')]).toEqual(['mine', 'canary'])
})

it.each([
  ['a zero byte', 'a\0b'],
  ['a large value', 'ä'.repeat(40_000)],
])('passes %s as a file, and never in an env file', (_, value) => {
  const given = prepareProgramEnv([one('a', 'b', value)], {}, { filesIn })
  const { A_B, A_B_FILE = '' } = given.env
  expect([A_B, readFileSync(A_B_FILE, 'utf8'), statSync(A_B_FILE).mode & 0o777]).toEqual([undefined, value, 0o400])
  given.removeFiles()
  expect(readdirSync(filesIn)).toEqual([])
  expect(() => envText(variablesOf([one('a', 'b', value)]), 'shell')).toThrow(
    'a.b cannot be written in the shell format: the value is larger than',
  )
})

it('leaves no file behind after a full disk or invalid base64', () => {
  const fields = [one('a', 'b', '\0'), one('a', 'c', 'no base64!', true)]
  expect(() => prepareProgramEnv(fields, {}, { filesIn })).toThrow('declared as base64')
  vi.mocked(writeFileSync).mockImplementationOnce(() => {
    throw Object.assign(new Error('ENOSPC'), { syscall: 'write' })
  })
  expect(() => prepareProgramEnv(fields, {}, { filesIn })).toThrow("cannot write the program's secret files: ENOSPC")
  expect(readdirSync(filesIn)).toEqual([])
})

it('uses a private folder in TMPDIR on macOS, and reports it', () => {
  const fields = [one('a', 'b', 'x\0y')]
  const given = prepareProgramEnv(fields, { TMPDIR: filesIn }, {}, 'darwin')
  const folder = join(filesIn, readdirSync(filesIn).join())
  expect([given.onDisk, given.env['A_B_FILE']]).toEqual([folder, join(folder, 'A_B_FILE')])
  expect(statSync(folder).mode & 0o777).toBe(0o700)
  given.removeFiles()
  expect(readdirSync(filesIn)).toEqual([])
})
