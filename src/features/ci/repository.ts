/** Runs git queries on the repository that contains a hub. */
import { relative, resolve, sep } from 'node:path'
import { type HubFiles, isWithinFolder, realPath } from '../../hub/index.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { git, type GitCommand } from '../../base/system/git.ts'

/**
 * Runs git and returns its output, or undefined if the command fails. Git may contact remotes here: the pipeline needs
 * to query `origin`, and can trust its own checkout.
 */
function run({ hub, env }: OpenHub, command: GitCommand, args: readonly string[]): Buffer | undefined {
  const { stdout, error } = git(command, args, { cwd: hub.folder, env: env.all(), allowRemotes: true })
  if (error !== undefined) throw unusable(`could not run git: ${error}`, 'check that git is installed')
  return stdout
}

function gitOutput(open: OpenHub, command: GitCommand, ...args: string[]): string | undefined {
  return run(open, command, args)?.toString().trim()
}

function unusable(text: string, hint: string): CommandError {
  return new CommandError('pipeline-git', text, { hint })
}

/** Returns the repository root, and the hub's folder relative to it. @throws {CommandError} */
export function locateInRepository(open: OpenHub): { readonly root: string; readonly below: string } {
  const below = gitOutput(open, 'rev-parse', '--show-prefix')
  if (below === undefined) throw unusable('the hub is not in a git repository', 'run `git init` to create one')
  return {
    root: resolve(open.hub.folder, gitOutput(open, 'rev-parse', '--show-toplevel') ?? ''),
    below: below.replace(/\/$/, ''),
  }
}

/** Returns the repository path and default branch of `origin`, if the clone has recorded them. */
export function originOf(open: OpenHub): Record<'repository' | 'branch', string | undefined> {
  const url = gitOutput(open, 'remote', 'get-url', 'origin') ?? ''
  return {
    repository: /^(?:\w+:\/\/[^/]+\/|[^/:]+:(?!\/))(.+?)(?:\.git)?\/?$/.exec(url)?.[1],
    branch: gitOutput(open, 'symbolic-ref', '--short', 'refs/remotes/origin/HEAD')?.replace(/^origin\//, ''),
  }
}

/** Returns a reader for the hub's files at `revision`. @throws {CommandError} if the clone does not have the commit. */
export function filesAt(open: OpenHub, revision: string): HubFiles {
  const commit = gitOutput(open, 'rev-parse', '--verify', '--end-of-options', `${revision}^{commit}`)
  if (commit === undefined)
    throw unusable(
      `commit ${JSON.stringify(revision)} not found in the git repository`,
      'fetch the commit, or correct --base',
    )
  const folder = realPath(open.hub.folder, open.files)
  const { root } = locateInRepository(open)
  const blob = (real: string): Buffer | undefined =>
    run(open, 'cat-file', ['--filters', `${commit}:./${relative(folder, real).replaceAll(sep, '/')}`])
  const files: HubFiles = {
    read: (path) => blob(realPath(path, files)),
    // Git stores a symlink as a blob that contains the link's target. Treat the blob as a symlink only if the checkout
    // still has the same link, and as a regular file otherwise.
    readLink(path) {
      const target = open.files.readLink?.(path)
      return target === undefined || !isWithinFolder(path, root) || blob(path)?.toString() === target
        ? target
        : undefined
    },
  }
  return files
}

/**
 * Returns all files in git's index, relative to the repository root. In a CI job these are the files of the commit.
 * @throws {CommandError}
 */
export function trackedFiles(open: OpenHub): Set<string> {
  const listed = run(open, 'ls-files', ['-z', '--full-name', '--', ':/'])
  if (listed === undefined)
    throw unusable('git cannot list the files of the repository', 'run `git ls-files` to see the cause')
  return new Set(listed.toString().split('\0'))
}

/**
 * Fails unless HEAD is the newest commit of `branch`. A delayed or rerun job would otherwise undo what newer commits
 * applied.
 * @throws {CommandError}
 */
export function requireNewest(open: OpenHub, branch: string): void {
  const ref = `refs/heads/${branch}`
  const listed = gitOutput(open, 'ls-remote', '--exit-code', 'origin', ref)
  if (listed === undefined)
    throw unusable(
      `cannot read the newest commit of ${branch} from origin`,
      'make sure that the job can run `git ls-remote origin`',
    )
  if (listed.split('\n').includes(`${gitOutput(open, 'rev-parse', 'HEAD')}\t${ref}`)) return
  throw new CommandError('pipeline-outdated', `branch ${branch} has a newer commit, so nothing was applied`, {
    hint: 'the pipeline run for the newest commit also applies this change',
  })
}
