/**
 * `npm run check`: runs the static checks, unit tests, transcripts and the integration tests for changed files.
 * Compares the working tree with REF (`npm run check -- REF`), or else the upstream branch, or else the last commit.
 */
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { affectedTests } from './affected.mjs'
import { build, checkNode, installDependencies, root, run } from './setup.mjs'
import { check, CHECK_NAMES, finish, step, suites } from './stages.mjs'

const git = (...args) => run('git', args).stdout.split('\0').filter(Boolean)

checkNode()
const hasUpstream = spawnSync('git', ['rev-parse', '--verify', '--quiet', '@{upstream}'], { cwd: root }).status === 0
const base = process.argv[2] ?? (hasUpstream ? '@{upstream}' : 'HEAD')
const changed = [
  ...git('diff', '-z', '--name-only', '--no-renames', '--merge-base', base, '--'),
  ...git('ls-files', '-z', '--others', '--exclude-standard'),
]
const { folders, untested } = affectedTests(changed, importersOf)
const selected = ['test/cli/transcripts', ...folders]
process.stdout.write(`Files changed since ${base}: ${changed.length}. Integration tests: ${selected.join(' ')}\n`)

await step('dependencies and build', () => {
  installDependencies()
  build()
})
await Promise.all(CHECK_NAMES.map(check))
await suites(['unit'])
await suites(['integration'], { args: selected })
if (untested.length > 0)
  process.stdout.write(`\nChanges in ${untested.join(', ')} also affect suites that only \`npm test\` runs.\n`)
finish()

function importersOf(feature) {
  const folder = join(root, 'src/features')
  const imports = new RegExp(`'(?:\\.\\./)+${feature}/(?:cli/)?index\\.ts'`)
  return readdirSync(folder, { recursive: true })
    .filter((file) => /\/.*\.ts$/.test(file) && imports.test(readFileSync(join(folder, file), 'utf8')))
    .map((file) => file.split('/')[0])
}
