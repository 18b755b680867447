/** Finds another local git branch whose files still have a declaration. */
import { basename, dirname } from 'node:path'
import { git, type GitCommand } from '../../base/system/git.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { parseText } from '../../hub/document.ts'
import type { YamlLocation } from '../../hub/hub.ts'

export function otherBranchWith({ env }: OpenHub, { file, keys }: YamlLocation): string | undefined {
  const run = (command: GitCommand, ...args: string[]): string =>
    git(command, args, { cwd: dirname(file), env: env.all() }).stdout?.toString() ?? ''
  const current = run('symbolic-ref', '--short', 'HEAD').trim()
  const others = run('rev-parse', '--symbolic', '--branches')
    .split('\n')
    .filter((name) => name !== '' && name !== current)
  return others.find((name) =>
    parseText(run('cat-file', 'blob', `refs/heads/${name}:./${basename(file)}`)).document.hasIn(keys),
  )
}
