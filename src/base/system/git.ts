/**
 * Reads a git repository without running its code. A repository that arrives as an archive brings its own `.git`, whose
 * configuration can name programs: a file system monitor, hooks, filters, a pager, a signature verifier, a transport.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { installed } from './programs.ts'

/** The subcommands that the safeguards cover. Before adding one, look up in git-config(1) which programs it can start. */
export type GitCommand =
  | 'cat-file'
  | 'check-ignore'
  | 'diff-tree'
  | 'log'
  | 'ls-files'
  | 'ls-remote'
  | 'remote'
  | 'rev-parse'
  | 'status'
  | 'symbolic-ref'

export interface GitOptions {
  readonly cwd: string
  readonly env: NodeJS.ProcessEnv
  /** Lets git contact remotes, with the transports and credential helpers that the repository configures. */
  readonly allowRemotes?: boolean
}

/** Without git's messages, because the URL of a remote can contain a token. */
export interface GitResult {
  /** Null if git did not run to its end. */
  readonly status: number | null
  /** Undefined unless git succeeded. */
  readonly stdout?: Buffer | undefined
  /** Why git could not run. */
  readonly error?: string
}

const SAFE_SETTINGS = ['core.fsmonitor=false', 'core.hooksPath=/dev/null', 'log.showSignature=false']

/** Of these subcommands only `status` applies filters unasked. `cat-file --filters` runs the repository's. */
export function git(command: GitCommand, args: readonly string[], options: GitOptions): GitResult {
  if (command !== 'status') return runGit([command, ...args], options)
  const filters = ownFilterSettings(options)
  if (filters === undefined) return { status: null, error: "the repository's filters cannot be disabled" }
  // To look inside a submodule, git would use the filters of that repository.
  const words = ['status', '--ignore-submodules=dirty', ...args]
  const disabled = filters.map((key) => `${key}=`)
  return runGit(words, options, disabled)
}

/** The keys by which the repository itself defines filters, or extensions of Git LFS. The user's own filters stay. */
function ownFilterSettings(options: GitOptions): string[] | undefined {
  const { stdout } = runGit(['config', '--list', '--name-only', '--show-scope', '-z'], options)
  if (stdout === undefined) return undefined
  const keys = [...stdout.toString().matchAll(/([^\0]*)\0([^\0]*)\0/g)].flatMap(([, scope, key = '']) =>
    (scope === 'local' || scope === 'worktree') && /^(?:filter|lfs\.extension)\./.test(key) ? key : [],
  )
  // `-c` cannot address a key that contains `=` or is not UTF-8.
  return keys.some((key) => /[=\uFFFD]/.test(key)) ? undefined : keys
}

function runGit(words: readonly string[], options: GitOptions, settings: readonly string[] = []): GitResult {
  const { cwd, env, allowRemotes = false } = options
  const program = installed('git', existsSync(cwd) ? realpathSync(cwd) : cwd, env)
  if (program === undefined) return { status: null, error: 'it is not on PATH' }
  const overrides = [...SAFE_SETTINGS, ...settings].flatMap((setting) => ['-c', setting])
  const { status, stdout, error } = spawnSync(program, ['--no-pager', '--no-optional-locks', ...overrides, ...words], {
    cwd,
    // A partial clone fetches missing objects on demand, which starts a transport.
    env: allowRemotes ? env : { ...env, GIT_ALLOW_PROTOCOL: '' },
    stdio: ['ignore', 'pipe', 'ignore'],
    maxBuffer: 2 ** 28,
    timeout: 60_000,
  })
  if (error !== undefined) return { status: null, error: error.message }
  return { status, stdout: status === 0 ? stdout : undefined }
}

/** The nearest folder upwards that has a `.git`. Runs nothing. */
export function repositoryOf(folder: string): string | undefined {
  if (existsSync(join(folder, '.git'))) return folder
  return dirname(folder) === folder ? undefined : repositoryOf(dirname(folder))
}
