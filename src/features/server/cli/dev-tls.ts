/**
 * Generates the TLS files for `plenum server --dev-tls`, using the same names as `vault server -dev-tls`:
 * `vault-ca.pem` for clients, and `vault-cert.pem` and `vault-key.pem` for the server. The files are created on every
 * start and removed when the server stops.
 *
 * Invariants: only the current user can read the key. Files that existed before the start are never overwritten or
 * removed.
 */
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmdirSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { CommandError } from '../../../base/findings/failure.ts'

export interface DevTls {
  readonly caFile: string
  readonly certificateFile: string
  readonly keyFile: string
  remove(): void
}

export interface DevTlsOptions {
  /** The output folder, which is created if needed and never removed. Default: a new temporary folder. */
  readonly folder: string | undefined
  /** Subject alternative names to add to the certificate, besides this machine's own names. */
  readonly names: readonly string[]
}

/** @throws {CommandError} if one of the files already exists. Other write errors are rethrown unchanged. */
export async function createDevTls({ folder, names }: DevTlsOptions): Promise<DevTls> {
  // Imported lazily because loading it takes about 250 ms, and only --dev-tls needs it.
  const { issueDevPair } = await import('../../../base/system/issue-certificate.ts')
  const commonName = hostname()
  const pair = await issueDevPair({
    names: namesFor(commonName, names),
    commonName,
    now: Date.now(),
    random: randomBytes,
  })
  const certDir = folder === undefined ? mkdtempSync(join(tmpdir(), 'vault-tls')) : resolve(folder)
  if (folder !== undefined) mkdirSync(certDir, { recursive: true, mode: 0o700 })
  const files = {
    caFile: join(certDir, 'vault-ca.pem'),
    certificateFile: join(certDir, 'vault-cert.pem'),
    keyFile: join(certDir, 'vault-key.pem'),
  }
  const written: string[] = []
  const write = (file: string, text: string, mode: number): void => {
    writeFileSync(file, text, { mode, flag: 'wx' })
    written.push(file)
  }
  const remove = (): void => {
    for (const file of written) rmSync(file, { force: true })
    if (folder === undefined) rmdirSync(certDir)
  }
  try {
    write(files.caFile, pair.authority, 0o644)
    write(files.certificateFile, pair.certificate, 0o644)
    write(files.keyFile, pair.key, 0o600)
  } catch (error) {
    remove()
    if (error instanceof Error && 'code' in error && error.code === 'EEXIST')
      throw devTlsFilesExistError(error, certDir)
    throw error
  }
  return { ...files, remove }
}

function devTlsFilesExistError(cause: Error, folder: string): CommandError {
  return new CommandError(
    'server-dev-tls',
    `${folder} already contains vault-ca.pem, vault-cert.pem or vault-key.pem`,
    {
      hint: 'delete the files if a killed server left them behind, or choose another folder with --dev-tls-cert-dir',
      cause,
    },
  )
}

function namesFor(host: string, more: readonly string[]): string[] {
  const local = ['localhost', 'localhost4', 'localhost6', 'localhost.localdomain', '127.0.0.1', '::1']
  return [...new Set([...local, ...(host === '' ? [] : [host]), ...more])]
}
