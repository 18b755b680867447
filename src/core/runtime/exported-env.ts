/** Remembers the files that `plenum env --out` wrote, without their values, and finds the outdated ones. */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import { parseRecord } from '../../base/json/record.ts'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { shellQuote } from '../../base/text/shell-quote.ts'
import type { VaultClient } from '../../vault/index.ts'
import { readServiceFields } from '../../vault/service.ts'
import { declaredSecrets } from '../env-files/declared.ts'
import { type OpenHub, shown } from './open-hub.ts'
import { outsideFolder } from './served.ts'
import { ENV_HEAD, ENV_LINES, type EnvFormat } from '../env-files/env-text.ts'
import { variablesOf } from '../env-files/variables.ts'
import { readStoredFile } from '../../base/text/index.ts'
import { isReadable } from './role-files.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface ExportedFile {
  /** Absolute. */
  readonly path: string
  readonly environment: string
  readonly project: string
  readonly format: EnvFormat
  readonly prefix?: string | undefined
  readonly secrets?: readonly string[] | undefined
}

const recordsOf = ({ config, hub }: OpenHub): string => join(outsideFolder(config, hub.folder), 'exports')

export function rememberExport(open: OpenHub, file: ExportedFile): void {
  makePrivateFolder(recordsOf(open))
  const name = `${createHash('sha256').update(file.path).digest('hex')}.json`
  writePrivateFile(join(recordsOf(open), name), `${JSON.stringify({ version: 1, ...file }, undefined, 2)}\n`)
}

export const hasExports = (open: OpenHub): boolean => existsSync(recordsOf(open))

/** Returns the environment's files that this user can still read. @throws {CommandError} */
export function exportsOf(open: OpenHub): ExportedFile[] {
  return (hasExports(open) ? readdirSync(recordsOf(open)) : [])
    .filter((name) => name.endsWith('.json'))
    .map((name) => readRecord(join(recordsOf(open), name)))
    .filter(
      ({ environment, path }) =>
        environment === open.environment && isReadable(path) && readStoredFile(path).indexOf(ENV_HEAD) === 0,
    )
}

function readRecord(file: string): ExportedFile {
  const record: Partial<ExportedFile & { version: number }> = parseRecord(readStoredFile(file).toString()) ?? {}
  const { version, path, environment, project, format } = record
  if (version === 1 && path && environment && project && format)
    return { ...record, path, environment, project, format }
  throw new CommandError('record-damaged', `${file} is damaged or was written by a newer version of Plenum`, {
    hint: 'upgrade Plenum, or delete the file',
  })
}

/** Returns undefined if the file has Vault's current values. @throws {CommandError | VaultError} */
export async function describeOutdated(
  session: OpenHub & { readonly client: VaultClient; readonly signal: AbortSignal },
  { path, project, format, prefix, secrets }: ExportedFile,
): Promise<{ readonly message: string; readonly hint: string } | undefined> {
  const { hub, client, signal } = session
  const fields = await readServiceFields({ client, describe: () => declaredSecrets(hub, project) }, secrets, signal)
  const text = `\n${readStoredFile(path).toString()}`
  const names = variablesOf(fields, prefix).flatMap(({ name, value, isFile }) =>
    isFile || text.includes(`\n${ENV_LINES[format](name, value.reveal())}\n`) ? [] : name,
  )
  if (names.length === 0) return undefined
  const flags = [
    ['--project', project],
    (secrets ?? []).flatMap((name) => ['--secret', name]),
    prefix ? ['--prefix', prefix] : [],
    ['--format', format, '--out', shown(path)],
  ].flat()
  return {
    message: `${shown(path)} lacks the current value of ${names.join(', ')}`,
    hint: `run ${plenum(`env ${flags.map(shellQuote).join(' ')}`, session.environment)} and restart its reader, or delete the file`,
  }
}
