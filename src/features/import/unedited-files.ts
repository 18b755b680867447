/**
 * Opens piped input and SOPS-encrypted files. Their plaintext exists only in memory, so `plenum import finish` never
 * edits them.
 *
 * Decrypting an untrusted file is risky, because `sops` logs in to the key services that the file specifies. A file is
 * therefore decrypted only if the user passed it explicitly. If a key service is a Vault, the user must also consent,
 * because that Vault would receive the user's token.
 */
import { realpathSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { shellQuote } from '../../airflow/index.ts'
import { findProgramOutside } from '../../base/system/programs.ts'
import { run } from '../../base/system/run.ts'
import { processEnvOf } from '../../core/runtime/process-env.ts'
import { requireVaultConsent } from '../../core/runtime/vault-consent.ts'
import { type FoundEntry, ImportError, type Reading, sopsFileOf, type TextFile } from '../../sources/read/index.ts'
import { openText } from './files.ts'
import type { ImportOptions } from './options.ts'
import { reading } from './reading.ts'

export const STANDARD_INPUT = '-'

export interface UneditedFile extends TextFile {
  /** Instructions for removing a value from this input manually. */
  readonly instruction: string
}

/**
 * Opens the pipes and SOPS-encrypted files among `paths`. Returns them keyed by absolute path.
 * @throws {ImportError}
 */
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

/**
 * Checks whether the path is standard input or a pipe such as `<(…)`, which can be read only once.
 * @throws {ImportError}
 */
export function isPipe(path: string): boolean {
  return path === STANDARD_INPUT || reading(path, () => statSync(path)).isFIFO()
}

function piped(path: string, { input }: ImportOptions): UneditedFile {
  const shown = path === STANDARD_INPUT ? 'stdin' : path
  const bytes = path === STANDARD_INPUT ? (input?.reveal() ?? Buffer.alloc(0)) : openText(path).bytes
  if (bytes.toString().trim() === '')
    throw new ImportError('import-nothing-found', `${shown} is empty`, {
      hint: 'check whether the command that produces the piped input failed',
    })
  const instruction =
    "once Airflow reads Vault, remove the value manually: first from the pods' configuration, then from the Secret or file that you piped in"
  return { shown, path: resolve(path), bytes, instruction }
}

/** The timeout for `sops`. It is long because a key service may wait for a login or a touch on a hardware key. */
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
  const program = findProgramOutside('sops', realpathSync('.'), env)
  if (program === undefined)
    throw new ImportError(
      'import-sops',
      `${path} is encrypted with SOPS, but sops was not found on PATH (programs in the current folder are ignored)`,
      {
        hint: 'install sops; nothing was imported',
      },
    )
  const args = ['--decrypt', '--input-type', format, '--output-type', format, file.path]
  const { failure, status, stdout } = await run(program, args, { env, timeoutMs: TIMEOUT_MS, signal })
  if (failure !== undefined)
    throw new ImportError('import-sops', `cannot decrypt ${path}: ${REASONS.get(status) ?? `sops ${failure}`}`, {
      hint: `run \`sops decrypt ${shellQuote(path)} > /dev/null\` to see the error; nothing was imported`,
    })
  const instruction = `once Airflow reads Vault, remove any references to the value, then remove the value with \`sops edit ${shellQuote(path)}\` (Plenum does not edit encrypted files)`
  return { ...file, bytes: Buffer.from(stdout), isSopsDotenv: format === 'dotenv', instruction }
}

/**
 * Failure reasons by `sops` exit status. The messages of `sops` itself are not shown, because they may quote the file.
 */
const REASONS: ReadonlyMap<number | null, string> = new Map([
  [128, "sops cannot access any of the file's keys"],
  [51, 'the file was modified after it was encrypted'],
])

/** Marks the entries found in `files` as not editable, and attaches the instructions for cleaning them up manually. */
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
