import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { listJobs } from '../scripts/jobs.mjs'
import { root } from '../scripts/setup.mjs'
import { isAllowedSkip } from '../scripts/skips.mjs'
import { CORE, isCore, MAIN, MAIN_PATHS, suiteOf } from '../scripts/suites.mjs'

it('gives every feature a main path in `npm test`', () => {
  const features = readdirSync(join(root, 'src/features')).filter((name) => !name.includes('.'))
  expect(Object.keys(MAIN_PATHS)).toEqual(features)
})

// vitest treats file names as filters, and silently ignores one that matches no file.
it('names only integration tests that exist', () => {
  const runs = (file: string) => existsSync(join(root, file)) && suiteOf(file) === 'integration'
  expect(MAIN.filter((file) => !runs(file))).toEqual([])
})

it('has a suite for every test file, and for each file of the core', { timeout: 120_000 }, () => {
  const jobs = listJobs()
  const slow = readdirSync(join(root, 'test'), { recursive: true })
    .map((name) => `test/${name}`)
    .filter((file) => file.endsWith('.test.ts') && suiteOf(file) !== 'unit')
  expect(new Set(jobs.map(({ file }) => file))).toEqual(new Set(slow))
  expect(Object.fromEntries(jobs.filter(isCore).map(({ suite, file }) => [suite, file]))).toEqual(CORE)
})

it.each([
  ['the embedded server has no OIDC login', true],
  ['tmux is not installed', false],
  ['needs a Docker engine: spawnSync docker ENOENT', false],
])('may CI skip a test with the reason "%s": %s', (reason, isAllowed) => {
  expect(isAllowedSkip(reason, readFileSync(join(root, '.ci/allowed-skips'), 'utf8'))).toBe(isAllowed)
})
