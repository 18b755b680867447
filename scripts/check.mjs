/**
 * `npm run check`: runs the static checks, the project-wide rules, and the unit and integration tests of whatever
 * imports the changed files. Compares the working tree with REF (`npm run check -- REF`), or else the upstream branch,
 * or else the last commit.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { affectedTests } from './affected.mjs'
import { build, checkNode, root, run } from './setup.mjs'
import { check, CHECK_NAMES, finish, step, suites } from './stages.mjs'
import { suiteOf } from './suites.mjs'

const LOCAL_SUITES = ['unit', 'integration']

const git = (...args) => run('git', args).stdout.split('\0').filter(Boolean)
const isCommit = (ref) => spawnSync('git', ['cat-file', '-e', `${ref}^{commit}`], { cwd: root }).status === 0

checkNode()
const base = process.argv[2] ?? (isCommit('@{upstream}') ? '@{upstream}' : 'HEAD')
if (process.argv.length > 3 || !isCommit(base)) {
  process.stderr.write('Usage: npm run check [-- REF], where REF is the branch or commit to compare with\n')
  process.exit(2)
}
const untracked = git('ls-files', '-z', '--others', '--exclude-standard')
const changed = [...git('diff', '-z', '--name-only', '--no-renames', '--merge-base', base, '--'), ...untracked]
const scripts = [...git('ls-files', '-z'), ...untracked].filter(
  (file) => /\.(?:tsx?|mjs)$/.test(file) && existsSync(join(root, file)),
)
const affected = affectedTests(changed, new Map(scripts.map((file) => [file, readFileSync(join(root, file), 'utf8')])))
const rules = scripts.filter((file) => /^test\/[^/]+\.test\.ts$/.test(file))
const selected = new Set([...rules, ...affected.filter((file) => LOCAL_SUITES.includes(suiteOf(file)))])
const others = new Set(affected.map(suiteOf).filter((suite) => !LOCAL_SUITES.includes(suite)))
process.stdout.write(`Files changed since ${base}: ${changed.length}. Test files to run: ${selected.size}\n`)

await step('dependencies and build', build)
await Promise.all(CHECK_NAMES.map(check))
for (const suite of LOCAL_SUITES) {
  const args = [...selected].filter((file) => suiteOf(file) === suite)
  if (args.length > 0) await suites([suite], { args })
}
finish(others.size === 0 ? [] : [`Also affected, but not run: npm test -- ${[...others].join(' ')}`])
