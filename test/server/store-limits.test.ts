/**
 * Tests the store under a permissive umask and under a file size limit. Both settings apply to a whole process, so each
 * test starts its own. The tests use the built package, so run `npm run build` first.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'

const script = join(import.meta.dirname, 'store-limits.mjs')
const root = mkdtempSync(join(tmpdir(), 'plenum-limits-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

function run(command: string, folder: string): unknown {
  const { status, stdout, stderr } = spawnSync('sh', ['-c', command, 'sh', process.execPath, script, folder], {
    encoding: 'utf8',
  })
  expect(stderr.includes('UnhandledPromiseRejection')).toBe(false)
  expect({ status, stderr: status === 0 ? '' : stderr }).toEqual({ status: 0, stderr: '' })
  return JSON.parse(stdout)
}

it('S14: creates folders with mode 0700 and files with mode 0600 under a permissive umask', () => {
  expect(run('exec "$1" "$2" modes "$3"', join(root, 'new', 'store'))).toEqual({
    folder: '700',
    parent: '700',
    files: ['600', '600', '600', '600'],
  })
})

it('rejects a whole batch that does not fit, and still accepts batches that do', () => {
  // Limit files to 600 KiB. Beyond that, the OS cuts off writes as it does on a full disk.
  const { entries, after } = run('ulimit -f 1200; exec "$1" "$2" full "$3"', join(root, 'full')) as {
    entries: readonly { outcome: string; entries: number }[]
    after: string
  }
  const outcomes = new Set(entries.map(({ outcome }) => outcome))
  expect([...outcomes].sort()).toEqual(['store-unreadable', 'written'])
  for (const { outcome, entries: found } of entries) expect(found).toBe(outcome === 'written' ? 3 : 0)
  expect(after).toBe('after')
})
