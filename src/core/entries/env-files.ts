/**
 * Gives the variable of an `env` reference a new value, in the file of `env_files` that decides it.
 *
 * Invariant: a sample is never written, and a file that git tracks never gets a secret. The value then goes into a file
 * that counts before it, or nowhere.
 */
import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { setVariable } from '../../sources/clean-up/index.ts'
import { isSampleFile, readEnvLayers } from '../../hub/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { encodeLike, isUtf16, textWithGaps } from '../../base/text/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import { type FileEdits, notEditable } from './file-edits.ts'
import { git, type GitCommand } from '../../base/system/git.ts'

/** Returns the file. @throws {CommandError} */
export function assignVariable(
  open: OpenHub,
  edits: FileEdits,
  name: string,
  value: Sensitive<string>,
  isSecret: boolean,
): string {
  const file = fileFor(open, name, isSecret)
  const bytes = withVariable(edits.bytes(file), name, value.reveal())
  if (bytes === undefined)
    throw notEditable(file, `${name} would not read back as it was entered; is a quote left open?`)
  edits.replace(file, bytes)
  return file
}

/** The bytes of a file with this one value changed, in the file's encoding. Pure. */
export function withVariable(bytes: Buffer, name: string, value: string): Buffer | undefined {
  const text = textWithGaps({ bytes })
  if (encodeLike({ bytes }, text).equals(bytes)) {
    const edited = setVariable(text, name, value)
    return edited === undefined ? undefined : encodeLike({ bytes }, edited)
  }
  if (isUtf16({ bytes })) return undefined
  // Some lines are in an old code page. latin1 makes one character of each byte, and so keeps them.
  const edited = setVariable(bytes.toString('latin1'), name, Buffer.from(value).toString('latin1'))
  return edited === undefined ? undefined : Buffer.from(edited, 'latin1')
}

/** Whether the next `git add` of its folder would take the file. */
export function isOpenToGit(path: string, env: NodeJS.ProcessEnv): boolean {
  return gitExitStatus(path, env, 'check-ignore', '--quiet') === 1
}

function fileFor({ hub, env, files }: OpenHub, name: string, isSecret: boolean): string {
  if (env.get(name) !== undefined)
    throw new CommandError(
      'entry-decided-elsewhere',
      `${name} is set in the environment of this process, which counts before every file`,
      {
        hint: `change it where it is set and run \`plenum apply\`, or \`unset ${name}\` and try again`,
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
      : `${shown(first)} is ${isSample(first) ? 'a sample' : 'tracked by git, or git cannot tell'}`
  throw new CommandError('entry-no-env-file', `no file may take ${name}: ${why}`, {
    hint: 'name a file that git ignores first in plenum.yaml:  env_files: [.env.local, …]',
  })
}

function isSample(path: string): boolean {
  return [path, behindLinks(path)].some(isSampleFile)
}

export function mayBeTracked(path: string, env: NodeJS.ProcessEnv): boolean {
  const status = gitExitStatus(path, env, 'ls-files', '--error-unmatch', ':(literal)')
  return status !== undefined && status !== 1
}

/** The exit status of git, which is null if it does not run. Undefined outside of a repository. */
function gitExitStatus(
  path: string,
  env: NodeJS.ProcessEnv,
  command: GitCommand,
  flag: string,
  magic = '',
): number | null | undefined {
  const real = behindLinks(path)
  for (let folder = dirname(real); !existsSync(join(folder, '.git')); folder = dirname(folder))
    if (dirname(folder) === folder) return undefined
  return git(command, [flag, '--', magic + basename(real)], { cwd: dirname(real), env }).status
}

function behindLinks(path: string): string {
  return existsSync(path) ? realpathSync(path) : path
}
