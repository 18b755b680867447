/** Records the commit of a build, for `plenum --version --json`. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** `git archive` fills this in (see .gitattributes). */
const ARCHIVED = '$Format:%H$'

export function recordCommit(root) {
  const file = join(root, 'dist/commit')
  const commit = commitOf(root)
  if (!existsSync(file) || readFileSync(file, 'utf8') !== commit) writeFileSync(file, commit)
}

/** Empty if unknown. */
function commitOf(root) {
  if (!ARCHIVED.startsWith('$')) return ARCHIVED
  // Git would otherwise describe a repository that this folder was copied into.
  if (!existsSync(join(root, '.git'))) return ''
  const describe = ['describe', '--always', '--dirty', '--no-abbrev', '--exclude=*']
  const { status, stdout } = spawnSync('git', describe, { cwd: root, encoding: 'utf8' })
  return status === 0 ? stdout.trim() : ''
}
