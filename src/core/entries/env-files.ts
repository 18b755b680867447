/**
 * Changes the environment variable behind an `env` reference by editing one of the `env_files`. If several files set
 * the variable, the file with the highest precedence is edited.
 *
 * Invariant: sample files are never modified, and secrets are never written to files that git tracks. The value goes
 * into a file with higher precedence instead. If no such file is suitable, the change fails.
 */
import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { setVariable } from '../../sources/clean-up/index.ts'
import { isSampleFile, readEnvLayers } from '../../hub/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import { type FileEdits, notEditable } from './file-edits.ts'
import { git, type GitCommand } from '../../base/system/git.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** Sets the variable and returns the path of the edited file. @throws {CommandError} */
export function assignVariable(
  open: OpenHub,
  edits: FileEdits,
  name: string,
  value: Sensitive<string>,
  isSecret: boolean,
): string {
  const file = fileFor(open, name, isSecret)
  edits.edit(file, (text) => {
    const edited = setVariable(text, name, value.reveal())
    if (edited !== undefined) return edited
    throw notEditable(
      file,
      `after the edit, ${name} would not have the value you entered (check the file for an unclosed quote)`,
    )
  })
  return file
}

/** Checks whether the file is in a git repository and is not ignored, so that `git add` would stage it. */
export function isUnignoredByGit(path: string, env: NodeJS.ProcessEnv): boolean {
  return gitExitStatus(path, env, 'check-ignore', '--quiet') === 1
}

function fileFor({ hub, env, files }: OpenHub, name: string, isSecret: boolean): string {
  if (env.get(name) !== undefined)
    throw new CommandError(
      'entry-decided-elsewhere',
      `${name} is set in the process environment, which takes precedence over all env files`,
      {
        hint: `change the variable where it is set and run ${plenum('apply')}, or run \`unset ${name}\` and try again`,
      },
    )
  const at = readEnvLayers(hub.envFiles, env, files).files.findIndex(({ content }) => content?.values.has(name))
  const candidates = at === -1 ? hub.envFiles : hub.envFiles.slice(0, at + 1).toReversed()
  const file = candidates.find((path) => !isSample(path) && !(isSecret && mayBeTracked(path, env.all())))
  if (file !== undefined) return file
  const [first] = candidates
  const why =
    first === undefined
      ? 'plenum.yaml has no env_files'
      : `${shown(first)} is ${isSample(first) ? 'a sample file' : 'tracked by git, or its git status is unknown'}`
  throw new CommandError('entry-no-env-file', `cannot save ${name} to an env file: ${why}`, {
    hint: 'list a git-ignored file first in plenum.yaml, for example `env_files: [.env.local, …]`',
  })
}

function isSample(path: string): boolean {
  return [path, resolveLinks(path)].some(isSampleFile)
}

export function mayBeTracked(path: string, env: NodeJS.ProcessEnv): boolean {
  const status = gitExitStatus(path, env, 'ls-files', '--error-unmatch', ':(literal)')
  return status !== undefined && status !== 1
}

/**
 * Runs git on the file and returns its exit status. Returns null if git could not be run, and undefined outside a
 * repository.
 */
function gitExitStatus(
  path: string,
  env: NodeJS.ProcessEnv,
  command: GitCommand,
  flag: string,
  magic = '',
): number | null | undefined {
  const real = resolveLinks(path)
  for (let folder = dirname(real); !existsSync(join(folder, '.git')); folder = dirname(folder))
    if (dirname(folder) === folder) return undefined
  return git(command, [flag, '--', magic + basename(real)], { cwd: dirname(real), env }).status
}

function resolveLinks(path: string): string {
  return existsSync(path) ? realpathSync(path) : path
}
