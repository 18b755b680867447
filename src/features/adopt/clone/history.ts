/** Reads the project's files as they were before the commit that added plenum.yaml. */
import { git, type GitCommand } from '../../../base/system/git.ts'
import { isText } from '../../../base/text/index.ts'
import { HUB_FILE } from '../../../core/runtime/open-hub.ts'
import type { TextFile } from '../../../sources/read/index.ts'
import type { Project } from '../project/project.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export const historySource = (): string => `the last git commit before ${plenum('adopt')} ran`

function run({ folder, env }: Project, command: GitCommand, ...args: string[]): Buffer | undefined {
  return git(command, args, { cwd: folder, env: env.all() }).stdout
}

function adoptionCommit(project: Project): string {
  return run(project, 'log', '-1', '--diff-filter=A', '--format=%H', '--', HUB_FILE)?.toString().trim() ?? ''
}

/** Returns the files that the commit modified, or with `D` those that it deleted, by absolute path. */
export function filesBeforeAdoption(project: Project, change: 'M' | 'D' = 'M'): Map<string, TextFile> {
  const commit = adoptionCommit(project)
  const flags = ['-r', '-z', '--relative', '--name-only', `--diff-filter=${change}`]
  const changed = commit && run(project, 'diff-tree', ...flags, `${commit}^`, commit)
  return new Map(
    (changed?.toString().split('\0') ?? []).filter(Boolean).flatMap((name) => {
      const [path, bytes] = [project.at(name), run(project, 'cat-file', 'blob', `${commit}^:./${name}`)]
      // Nobody can fix the encoding of a file in git's history, so its values count as not found.
      return bytes === undefined || !isText({ bytes }) ? [] : [[path, { path, shown: name, bytes }] as const]
    }),
  )
}
