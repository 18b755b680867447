/**
 * Makes the files for `plenum server --dev-tls`, with the names that `vault server -dev-tls` uses: `vault-ca.pem` for
 * clients, `vault-cert.pem` and `vault-key.pem` for the server. They are made anew at each start, and removed when the
 * server ends.
 *
 * Invariants: only this user can read the key; a file that was there before is neither overwritten nor removed.
 */
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmdirSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { CommandError } from '../../../base/findings/failure.ts'

export interface DevTls {
  readonly authorityFile: string
  readonly certificateFile: string
  readonly keyFile: string
  remove(): void
}

export interface DevTlsOptions {
  /** Created if it does not exist, and not removed. Default: a new folder among the system's temporary files. */
  readonly folder: string | undefined
  /** Names for the certificate, in addition to those of this machine. */
  readonly names: readonly string[]
}

/** @throws {CommandError} if one of the files exists already; the system's error if they cannot be written */
export async function makeDevTls({ folder, names }: DevTlsOptions): Promise<DevTls> {
  // Imported here because it takes a quarter of a second, which other servers need not wait for.
  const { issueDevPair } = await import('../../../base/system/issue-certificate.ts')
  const commonName = hostname()
  const pair = await issueDevPair({
    names: namesFor(commonName, names),
    commonName,
    now: Date.now(),
    random: randomBytes,
  })
  const place = folder === undefined ? mkdtempSync(join(tmpdir(), 'vault-tls')) : resolve(folder)
  if (folder !== undefined) mkdirSync(place, { recursive: true, mode: 0o700 })
  const files = {
    authorityFile: join(place, 'vault-ca.pem'),
    certificateFile: join(place, 'vault-cert.pem'),
    keyFile: join(place, 'vault-key.pem'),
  }
  const written: string[] = []
  const write = (file: string, text: string, mode: number): void => {
    writeFileSync(file, text, { mode, flag: 'wx' })
    written.push(file)
  }
  const remove = (): void => {
    for (const file of written) rmSync(file, { force: true })
    if (folder === undefined) rmdirSync(place)
  }
  try {
    write(files.authorityFile, pair.authority, 0o644)
    write(files.certificateFile, pair.certificate, 0o644)
    write(files.keyFile, pair.key, 0o600)
  } catch (error) {
    remove()
    if (error instanceof Error && 'code' in error && error.code === 'EEXIST') throw isThere(error, place)
    throw error
  }
  return { ...files, remove }
}

function isThere(cause: Error, folder: string): CommandError {
  return new CommandError('server-dev-tls', `${folder} holds a vault-ca.pem, vault-cert.pem or vault-key.pem already`, {
    hint: 'remove what a server that was killed left there, or choose another folder with --dev-tls-cert-dir',
    cause,
  })
}

function namesFor(host: string, more: readonly string[]): string[] {
  const local = ['localhost', 'localhost4', 'localhost6', 'localhost.localdomain', '127.0.0.1', '::1']
  return [...new Set([...local, ...(host === '' ? [] : [host]), ...more])]
}
