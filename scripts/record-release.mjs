/** `node scripts/record-release.mjs COMMIT`: builds that commit, and writes the names that it adds to `test/released`. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { publicNames, RELEASED, releasedNames } from './public-names.mjs'
import { root, run } from './setup.mjs'

const [commit = '', ...rest] = process.argv.slice(2)
const earlier = releasedNames()
if (!/^[\da-f]{7,40}$/.test(commit) || rest.length > 0 || commit in earlier) {
  process.stderr.write('Usage: node scripts/record-release.mjs COMMIT, with a hash that is not in test/released yet\n')
  process.exit(2)
}
const clone = mkdtempSync(join(tmpdir(), 'plenum-release-'))
process.on('exit', () => rmSync(clone, { recursive: true }))
run('git', ['clone', '--quiet', '--no-checkout', root, clone])
run('git', ['checkout', '--quiet', commit], { cwd: clone })
run('npm', ['run', 'build'], { cwd: clone })
const known = new Set(Object.values(earlier).flat())
const added = (await publicNames(clone)).filter((name) => !known.has(name))
writeFileSync(join(RELEASED, `${commit}.txt`), added.map((name) => `${name}\n`).join(''))
process.stdout.write(`${commit} adds ${added.length} names. Add that count to test/package/released.test.ts.\n`)
