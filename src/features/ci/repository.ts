/** Asks git about the repository that contains a hub. */
import { relative, resolve, sep } from 'node:path'
import { type HubFiles, isWithinFolder, realPath } from '../../hub/index.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { git, type GitCommand } from '../../base/system/git.ts'

/** Undefined when git refuses. A pipeline trusts its own checkout, and needs its remote. */
function run({ hub, env }: OpenHub, command: GitCommand, args: readonly string[]): Buffer | undefined {
  const { stdout, error } = git(command, args, { cwd: hub.folder, env: env.all(), allowRemotes: true })
  if (error !== undefined) throw unusable(`git did not run: ${error}`, 'see whether git is installed')
  return stdout
}

function ask(open: OpenHub, command: GitCommand, ...args: string[]): string | undefined {
  return run(open, command, args)?.toString().trim()
}

function unusable(text: string, hint: string): CommandError {
  return new CommandError('pipeline-git', text, { hint })
}

/** The root of the repository, and the way from there to the hub's folder. @throws {CommandError} */
export function placeInRepository(open: OpenHub): { readonly root: string; readonly below: string } {
  const below = ask(open, 'rev-parse', '--show-prefix')
  if (below === undefined) throw unusable('the hub is in no git repository', '`git init` makes one')
  return {
    root: resolve(open.hub.folder, ask(open, 'rev-parse', '--show-toplevel') ?? ''),
    below: below.replace(/\/$/, ''),
  }
}

/** The path and the default branch of `origin`, as far as the clone knows them. */
export function originOf(open: OpenHub): Record<'repository' | 'branch', string | undefined> {
  const url = ask(open, 'remote', 'get-url', 'origin') ?? ''
  return {
    repository: /^(?:\w+:\/\/[^/]+\/|[^/:]+:(?!\/))(.+?)(?:\.git)?\/?$/.exec(url)?.[1],
    branch: ask(open, 'symbolic-ref', '--short', 'refs/remotes/origin/HEAD')?.replace(/^origin\//, ''),
  }
}

/** @throws {CommandError} if the clone does not have the commit. */
export function filesAt(open: OpenHub, revision: string): HubFiles {
  const commit = ask(open, 'rev-parse', '--verify', '--end-of-options', `${revision}^{commit}`)
  if (commit === undefined)
    throw unusable(`git does not know the commit ${JSON.stringify(revision)}`, 'fetch it, or correct --base')
  const folder = realPath(open.hub.folder, open.files)
  const { root } = placeInRepository(open)
  const blob = (real: string): Buffer | undefined =>
    run(open, 'cat-file', ['--filters', `${commit}:./${relative(folder, real).replaceAll(sep, '/')}`])
  const files: HubFiles = {
    read: (path) => blob(realPath(path, files)),
    // Git stores a link as its target. One that the checkout has changed or removed counts as a plain file.
    readLink(path) {
      const target = open.files.readLink?.(path)
      return target === undefined || !isWithinFolder(path, root) || blob(path)?.toString() === target
        ? target
        : undefined
    },
  }
  return files
}

/** The paths from the root of all files in git's index, which in a job are those of the commit. @throws {CommandError} */
export function trackedFiles(open: OpenHub): Set<string> {
  const listed = run(open, 'ls-files', ['-z', '--full-name', '--', ':/'])
  if (listed === undefined) throw unusable('git cannot list the files of the repository', 'check `git ls-files`')
  return new Set(listed.toString().split('\0'))
}

/** A job that was overtaken, or is run again later, would undo what newer commits applied. @throws {CommandError} */
export function requireNewest(open: OpenHub, branch: string): void {
  const ref = `refs/heads/${branch}`
  const listed = ask(open, 'ls-remote', '--exit-code', 'origin', ref)
  if (listed === undefined)
    throw unusable(
      `origin does not tell the newest commit of ${branch}`,
      'the job has to be able to run `git ls-remote origin`',
    )
  if (listed.split('\n').includes(`${ask(open, 'rev-parse', 'HEAD')}\t${ref}`)) return
  throw new CommandError('pipeline-outdated', `${branch} has a newer commit, so nothing was applied`, {
    hint: 'the pipeline of the newest commit applies this change too',
  })
}
