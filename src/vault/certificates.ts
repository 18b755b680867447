/**
 * Reads the PEM files specified by VAULT_CACERT, VAULT_CAPATH, VAULT_CLIENT_CERT and VAULT_CLIENT_KEY, for use in
 * `VaultClientOptions`. This module checks that the files look like PEM, but does not validate them further. Full
 * validation happens when the TLS connection is opened.
 */
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { readBytes, decodeLossy } from '../base/text/index.ts'
import type { VaultEnvironment } from './environment.ts'
import { VaultUsageError } from './errors.ts'

export interface ClientCertificates {
  readonly caCert: string | undefined
  readonly clientCert: string | undefined
  readonly clientKey: string | undefined
}

export type CertificateFiles = Pick<
  VaultEnvironment,
  'caCertFile' | 'caCertText' | 'caCertFolder' | 'clientCertFile' | 'clientKeyFile'
>

/**
 * For each certificate file, the name of the setting that points to it, such as `VAULT_CACERT`. Used in error messages.
 */
export interface CertificateNames {
  readonly caCertFile: string
  readonly clientCertFile: string
  readonly clientKeyFile: string
}

const VARIABLES: CertificateNames = {
  caCertFile: 'VAULT_CACERT',
  clientCertFile: 'VAULT_CLIENT_CERT',
  clientKeyFile: 'VAULT_CLIENT_KEY',
}

/**
 * Reads the TLS certificates. As in the Vault CLI, the CA comes from the first of these that is set: `caCertFile`,
 * `caCertText`, or all files under `caCertFolder`.
 */
export async function readCertificates(
  files: CertificateFiles,
  names: CertificateNames = VARIABLES,
): Promise<ClientCertificates> {
  const { clientCertFile, clientKeyFile } = files
  return {
    caCert: await readCaCertificates(files, names),
    clientCert: clientCertFile === undefined ? undefined : await readPem(names.clientCertFile, clientCertFile),
    clientKey: clientKeyFile === undefined ? undefined : await readPem(names.clientKeyFile, clientKeyFile),
  }
}

async function readCaCertificates(files: CertificateFiles, names: CertificateNames): Promise<string | undefined> {
  if (files.caCertFile !== undefined) return readPem(names.caCertFile, files.caCertFile)
  if (files.caCertText !== undefined) return files.caCertText
  if (files.caCertFolder === undefined) return undefined
  const folder = files.caCertFolder
  const found = await reading('VAULT_CAPATH', folder, () => readdir(folder, { recursive: true, withFileTypes: true }))
  const paths = found.filter((entry) => !entry.isDirectory()).map((entry) => join(entry.parentPath, entry.name))
  if (paths.length === 0) throw unusable('VAULT_CAPATH', folder, 'contains no files')
  const texts = await Promise.all(paths.sort().map((path) => readPem('VAULT_CAPATH', path)))
  return texts.join('\n')
}

async function readPem(variable: string, path: string): Promise<string> {
  const text = await reading(variable, path, () => Promise.resolve(decodeLossy({ bytes: readBytes(path) })))
  if (!text.includes('-----BEGIN ')) throw unusable(variable, path, 'is not a PEM file')
  return text
}

async function reading<T>(variable: string, path: string, read: () => Promise<T>): Promise<T> {
  try {
    return await read()
  } catch (error) {
    throw unusable(variable, path, 'cannot be read; check its path and permissions', error)
  }
}

function unusable(variable: string, path: string, why: string, cause?: unknown): VaultUsageError {
  return new VaultUsageError('vault-setting', variable, `${variable}: ${path} ${why}`, cause)
}
