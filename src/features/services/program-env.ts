/**
 * Prepares the environment variables and secret files for one run of a program. On failure, no files are left behind.
 */
import { existsSync, mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import type { ServiceField } from '../../vault/service.ts'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { deliveryMark, withoutDelivered } from '../../core/runtime/delivered.ts'
import { fitsVariable } from '../../hub/env-var-values.ts'
import { label, type Variable, variablesOf } from '../../core/env-files/variables.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface ProgramEnvOptions {
  readonly prefix?: string | undefined
  /** The variables to always pass as files, regardless of their content. */
  readonly file?: readonly string[] | undefined
  /** The folder for secret files. Default: a RAM disk, or on macOS the user's temporary folder. */
  readonly filesIn?: string | undefined
  /** What to do if a variable is already set to a different value. Default: fail. */
  readonly existing?: 'keep' | 'replace' | undefined
}

export interface PreparedProgramEnv {
  readonly env: NodeJS.ProcessEnv
  /** The folder of the secret files, if they are on disk although the user did not choose that. */
  readonly onDisk?: string | undefined
  removeFiles(): void
}

/** The Linux filesystem magic numbers of tmpfs and ramfs. */
const IN_MEMORY: ReadonlySet<number> = new Set([0x01021994, 0x858458f6])
const FILES_IN_HINT = 'use --files-in to specify a folder on a RAM disk with enough free space'

/** @throws {CommandError} */
export function prepareProgramEnv(
  fields: readonly ServiceField[],
  inherited: NodeJS.ProcessEnv,
  options: ProgramEnvOptions,
  platform: NodeJS.Platform = process.platform,
): PreparedProgramEnv {
  const variables = selectVariables(fields, inherited, options)
  const env: NodeJS.ProcessEnv = {}
  // macOS has no RAM disk unless the user creates one.
  const usesDisk = platform === 'darwin' && options.filesIn === undefined
  const parent = usesDisk ? inherited['TMPDIR'] || tmpdir() : options.filesIn
  let folder: string | undefined
  const removeFiles = () => {
    if (folder !== undefined) rmSync(folder, { recursive: true, force: true })
  }
  try {
    for (const one of variables) {
      if (one.isFile) {
        folder ??= mkdtempSync(resolve(parent ?? memoryDisk(inherited), 'plenum-exec-'))
        const isJson = one.listed?.isFile === true && one.value.reveal().trimStart().startsWith('{')
        const path = join(folder, isJson ? `${one.name}.json` : one.name)
        writeFileSync(path, bytesOf(one), { mode: 0o400 })
        env[one.name] = path
      } else env[one.name] = one.value.reveal()
    }
  } catch (cause) {
    removeFiles()
    if (!(cause instanceof Error && 'syscall' in cause)) throw cause
    throw new CommandError('exec-files', `cannot write the program's secret files: ${cause.message}`, {
      hint: FILES_IN_HINT,
      cause,
    })
  }
  return {
    env: { ...inherited, ...env, ...deliveryMark(env, inherited) },
    onDisk: usesDisk ? folder : undefined,
    removeFiles,
  }
}

function selectVariables(
  fields: readonly ServiceField[],
  inherited: NodeJS.ProcessEnv,
  { prefix, file = [], existing }: ProgramEnvOptions,
): Variable[] {
  const all = variablesOf(
    fields,
    prefix,
    (one, name) => one.isBinary || !fitsVariable(one.value) || file.includes(name),
  )
  const names = (some: readonly Variable[]) => some.map(({ name }) => name).join(', ')
  const unknown = file.find((wanted) => !all.some(({ name, isFile }) => isFile && name === `${wanted}_FILE`))
  if (unknown !== undefined)
    throw usageError(`unknown variable ${unknown} in --file`, `available variables: ${names(all)}`)
  const own = existing === 'keep' ? inherited : withoutDelivered(inherited)
  const taken = all.filter(({ name, value }) => own[name] !== undefined && own[name] !== value.reveal())
  if (taken.length > 0 && existing === undefined)
    throw new CommandError(
      'variable-collision',
      `environment variables already set to a different value: ${names(taken)}`,
      {
        hint: 'unset the variable, or pass --existing replace or --existing keep',
      },
    )
  return existing === 'keep' ? all.filter((one) => !taken.includes(one)) : all
}

function bytesOf(one: Variable): Buffer {
  const text = one.value.reveal()
  if (!one.isBinary) return Buffer.from(text)
  const bytes = Buffer.from(text, 'base64')
  if (bytes.toString('base64') === text.replaceAll(/\s/g, '')) return bytes
  throw new CommandError(
    'variable-unfit',
    `${label(one)} is declared as base64, but its value in Vault is not valid base64`,
    {
      hint: `run ${plenum('plan')} to see whether it was changed outside Plenum`,
    },
  )
}

export function findMemoryDisk({ XDG_RUNTIME_DIR = '' }: NodeJS.ProcessEnv): string | undefined {
  return [XDG_RUNTIME_DIR, '/dev/shm'].find((path) => existsSync(path) && IN_MEMORY.has(statfsSync(path).type))
}

function memoryDisk(env: NodeJS.ProcessEnv): string {
  const found = findMemoryDisk(env)
  if (found !== undefined) return found
  throw new CommandError('exec-files', 'a secret must be passed as a file, but no RAM disk was found', {
    hint: FILES_IN_HINT,
  })
}
