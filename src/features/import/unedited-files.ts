/**
 * Opens the inputs whose plaintext is only in memory, and which a clean-up therefore never edits: pipes, and
 * files that the user's own `sops` decrypts.
 *
 * A SOPS file names the key services that `sops` then logs in to. So only a file that the user named is decrypted,
 * and a Vault among them needs consent, because it would get the user's token.
 */
import { realpathSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { shellQuote } from '../../airflow/index.ts'
import { installed } from '../../base/system/programs.ts'
import { run } from '../../base/system/run.ts'
import { processEnvOf } from '../../core/runtime/process-env.ts'
import { requireVaultConsent } from '../../core/runtime/vault-consent.ts'
import { type FoundEntry, ImportError, type Reading, sopsFileOf, type TextFile } from '../../sources/read/index.ts'
import { openText } from './files.ts'
import type { ImportOptions } from './options.ts'
import { reading } from './reading.ts'

export const STANDARD_INPUT = '-'

export interface UneditedFile extends TextFile {
  /** How to clean it up by hand. */
  readonly instruction: string
}

/** By absolute path. @throws {ImportError} */
export async function openUnedited(
  paths: readonly string[],
  options: ImportOptions,
  signal: AbortSignal,
): Promise<Map<string, UneditedFile>> {
  const files = new Map<string, UneditedFile>()
  for (const path of paths) {
    const file = isPipe(path) ? piped(path, options) : await decrypted(path, options, signal)
    if (file !== undefined) files.set(file.path, file)
  }
  return files
}

/** A pipe such as `<(…)` can be read only once. @throws {ImportError} */
export function isPipe(path: string): boolean {
  return path === STANDARD_INPUT || reading(path, () => statSync(path)).isFIFO()
}

function piped(path: string, { input }: ImportOptions): UneditedFile {
  const shown = path === STANDARD_INPUT ? 'stdin' : path
  const bytes = path === STANDARD_INPUT ? (input?.reveal() ?? Buffer.alloc(0)) : openText(path).bytes
  if (bytes.toString().trim() === '')
    throw new ImportError('import-nothing-found', `${shown} is empty`, {
      hint: 'did the command before the pipe fail?',
    })
  const instruction =
    'once Airflow reads Vault, remove it where the piped text came from: first from the pods, then from its Secret or file'
  return { shown, path: resolve(path), bytes, instruction }
}

/** A key service may ask for a touch or a login. */
const TIMEOUT_MS = 120_000

async function decrypted(path: string, options: ImportOptions, signal: AbortSignal): Promise<UneditedFile | undefined> {
  if (options.decrypt !== true) return undefined
  const file = openText(path)
  const sops = sopsFileOf(file)
  if (sops === undefined) return undefined
  const { format, vaults } = sops
  if (vaults.length > 0) {
    const target = `Vault at ${[...new Set(vaults)].sort().join(', ')}`
    const request = { folder: dirname(file.path), kind: 'server', target, sends: ['your Vault token'] } as const
    await requireVaultConsent(options, request)
  }
  const env = processEnvOf(options)
  const program = installed('sops', realpathSync('.'), env)
  if (program === undefined)
    throw new ImportError(
      'import-sops',
      `${path} is encrypted with SOPS, and PATH has no sops outside of the current folder`,
      {
        hint: 'install sops; nothing was imported',
      },
    )
  const args = ['--decrypt', '--input-type', format, '--output-type', format, file.path]
  const { failure, status, stdout } = await run(program, args, { env, timeoutMs: TIMEOUT_MS, signal })
  if (failure !== undefined)
    throw new ImportError('import-sops', `cannot decrypt ${path}: ${REASONS.get(status) ?? `sops ${failure}`}`, {
      hint: `\`sops decrypt ${shellQuote(path)} > /dev/null\` shows the reason; nothing was imported`,
    })
  const instruction = `once Airflow reads Vault, remove it with \`sops edit ${shellQuote(path)}\`, after what refers to it; Plenum does not rewrite an encrypted file`
  return { ...file, bytes: Buffer.from(stdout), isSopsDotenv: format === 'dotenv', instruction }
}

/** By the exit status of sops. Its messages are not shown, because they may quote the file. */
const REASONS: ReadonlyMap<number | null, string> = new Map([
  [128, 'sops has none of its keys'],
  [51, 'it was changed after it was encrypted'],
])

/** Gives the entries of these files a place that says what to do by hand. */
export function withoutEdits(read: Reading, files: ReadonlyMap<string, UneditedFile>): Reading {
  if (files.size === 0) return read
  const found = read.found.map((entry): FoundEntry => {
    const { place } = entry.origin
    if (!('file' in place)) return entry
    const parts = place.kind === 'lines' ? (place.parts ?? []) : []
    const [file] = [place, ...parts].flatMap((one) => files.get(one.file) ?? [])
    if (file === undefined) return entry
    const name = place.name === undefined ? {} : { name: place.name }
    return {
      ...entry,
      origin: { ...entry.origin, place: { kind: 'file', file: place.file, ...name, instruction: file.instruction } },
    }
  })
  return { ...read, found }
}
