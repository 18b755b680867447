/**
 * Reads a git repository without running any code from it. A repository that was unpacked from an archive has its own
 * `.git` configuration, which can specify programs to run: a file system monitor, hooks, filters, a pager, a signature
 * verifier or a transport.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { findProgramOutside } from './programs.ts'

/**
 * The git subcommands that are safe to run in an untrusted repository. Before you add one, check in git-config(1) which
 * programs it can start.
 */
export type GitCommand =
  | 'cat-file'
  | 'check-ignore'
  | 'diff-tree'
  | 'log'
  | 'ls-files'
  | 'ls-remote'
  | 'ls-tree'
  | 'merge-base'
  | 'remote'
  | 'rev-parse'
  | 'status'
  | 'symbolic-ref'

export interface GitOptions {
  readonly cwd: string
  readonly env: NodeJS.ProcessEnv
  /** Allows git to contact remotes, using the transports and credential helpers that the repository configures. */
  readonly allowRemotes?: boolean
}

/** The result of a git command. It omits git's error messages, because they can include a remote URL with a token. */
export interface GitResult {
  /** The exit status, or null if git did not start or was killed. */
  readonly status: number | null
  /** Undefined unless git succeeded. */
  readonly stdout?: Buffer | undefined
  /** Why git could not run. */
  readonly error?: string
}

const SAFE_SETTINGS = ['core.fsmonitor=false', 'core.hooksPath=/dev/null', 'log.showSignature=false']

/**
 * Runs a git subcommand in an untrusted repository. For `git status`, this function disables the repository's filter
 * programs, which git would otherwise run. The other allowed subcommands run filters only on request, as with `cat-file
 * --filters`.
 */
export function git(command: GitCommand, args: readonly string[], options: GitOptions): GitResult {
  if (command !== 'status') return runGit([command, ...args], options)
  const filters = ownFilterSettings(options)
  if (filters === undefined) return { status: null, error: "cannot disable the repository's filters" }
  // Do not look inside submodules. Git would run their filter programs, which are not disabled here.
  const words = ['status', '--ignore-submodules=dirty', ...args]
  const disabled = filters.map((key) => `${key}=`)
  return runGit(words, options, disabled)
}

/**
 * Returns the config keys that define filters and Git LFS extensions, so that the caller can override them. Only the
 * repository's own config is searched, not the user's global config. Returns undefined if the keys cannot be
 * overridden.
 */
function ownFilterSettings(options: GitOptions): string[] | undefined {
  const { stdout } = runGit(['config', '--list', '--name-only', '--show-scope', '-z'], options)
  if (stdout === undefined) return undefined
  const keys = [...stdout.toString().matchAll(/([^\0]*)\0([^\0]*)\0/g)].flatMap(([, scope, key = '']) =>
    (scope === 'local' || scope === 'worktree') && /^(?:filter|lfs\.extension)\./.test(key) ? key : [],
  )
  // `-c` cannot override a key that contains `=` or is not UTF-8.
  return keys.some((key) => /[=\uFFFD]/.test(key)) ? undefined : keys
}

function runGit(words: readonly string[], options: GitOptions, settings: readonly string[] = []): GitResult {
  const { cwd, env, allowRemotes = false } = options
  const program = findProgramOutside('git', existsSync(cwd) ? realpathSync(cwd) : cwd, env)
  if (program === undefined) return { status: null, error: 'git was not found on PATH' }
  const overrides = [...SAFE_SETTINGS, ...settings].flatMap((setting) => ['-c', setting])
  const { status, stdout, error } = spawnSync(program, ['--no-pager', '--no-optional-locks', ...overrides, ...words], {
    cwd,
    // Block all protocols, because a partial clone would otherwise start a transport to fetch missing objects.
    env: allowRemotes ? env : { ...env, GIT_ALLOW_PROTOCOL: '' },
    stdio: ['ignore', 'pipe', 'ignore'],
    maxBuffer: 2 ** 28,
    timeout: 60_000,
  })
  if (error !== undefined) return { status: null, error: error.message }
  return { status, stdout: status === 0 ? stdout : undefined }
}

/** Returns the closest folder at or above `folder` that contains `.git`. Does not run git. */
export function repositoryOf(folder: string): string | undefined {
  if (existsSync(join(folder, '.git'))) return folder
  return dirname(folder) === folder ? undefined : repositoryOf(dirname(folder))
}
