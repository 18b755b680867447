/**
 * Reads a service's credential folder, which contains `role_id`, `secret_id` and `service.json`.
 *
 * `service.json` holds Vault's address and the names of the secrets to read, but no secret values. The service needs
 * these names because its role has no permission to list secrets in Vault.
 */
import { join } from 'node:path'
import { sensitive } from '../base/sensitive/index.ts'
import { readBytes, decodeText, NotTextError } from '../base/text/index.ts'
import { readCertificates } from './certificates.ts'
import type { VaultClientOptions } from './client-options.ts'
import { VaultClient } from './client.ts'
import { readVaultEnvironment } from './environment.ts'
import { VaultUsageError } from './errors.ts'
import { refusalFolderOf } from './login-guard.ts'
import { afterCheck, appRoleToken } from './token-providers.ts'
import { clusterIdsAt, readClusterId } from './cluster-id.ts'
import { isListedVariable, type ListedVariable } from './listed-variables.ts'
import { mayBeOwnServer, proxySettings } from './proxy.ts'
import { plenum } from '../base/findings/command-line.ts'

export const SERVICE_FILE = 'service.json'

/** How to connect to the Vault that a credential folder belongs to. */
export interface FolderVault {
  /** The addresses of the Vault cluster's nodes. */
  readonly addresses: readonly string[]
  readonly namespace?: string | undefined
  /** The name of the CA certificate file (PEM) in the folder. */
  readonly authority?: string | undefined
}

export interface ServiceFile extends FolderVault {
  readonly format: 1
  /** The cluster ID of the Vault that issued the credentials. Missing in folders written by older releases. */
  readonly clusterId?: string | undefined
  readonly mount: string
  /** The folder that contains the secrets, relative to the mount. */
  readonly path: string
  readonly secrets: readonly string[]
  /** The fields that contain base64-encoded binary data, each as `secret.field`. */
  readonly binary: readonly string[]
  /** The project's `env_vars`, if it has any. */
  readonly envVars?: readonly ListedVariable[] | undefined
  /**
   * The names of the environment variables that Plenum itself uses to log in to Vault. These variables are not passed
   * on to the service.
   */
  readonly withheld: readonly string[]
  /** The files that `service.json` was generated from. `stamp` records their modification times. */
  readonly sources: readonly string[]
  readonly stamp: string
  /** True if this is the hub's only project. Commands then do not need to specify the project. */
  readonly isOnlyProject?: boolean
}

/**
 * Reads and validates `service.json` in a credential folder.
 * @throws {VaultUsageError}
 */
export function readServiceFile(folder: string): ServiceFile {
  const text = readIn(folder, SERVICE_FILE)
  let file: Partial<ServiceFile>
  try {
    file = { ...JSON.parse(text) }
  } catch {
    throw unusable(folder, SERVICE_FILE, 'is not valid JSON')
  }
  if (file.format !== 1)
    throw unusable(folder, SERVICE_FILE, 'has a format that this version of Plenum does not support')
  if (!isServiceFile(file)) throw unusable(folder, SERVICE_FILE, 'is corrupted')
  return file
}

export function isServiceFile(file: Partial<Record<keyof ServiceFile, unknown>>): file is ServiceFile {
  const texts = [file.mount, file.path, file.stamp, file.namespace ?? '', file.authority ?? '', file.clusterId ?? '']
  const lists = [texts, file.addresses, file.secrets, file.binary, file.withheld, file.sources]
  const { envVars = [] } = file
  if (!Array.isArray(envVars) || !envVars.every(isListedVariable)) return false
  return file.format === 1 && lists.every((list) => Array.isArray(list) && list.every((one) => typeof one === 'string'))
}

/**
 * Returns the client options for the Vault settings in a credential folder. `name` is the file that the settings come
 * from. `VAULT_*` environment variables override these settings. VAULT_TOKEN is ignored.
 */
export async function folderConnection(
  folder: string,
  name: string,
  file: FolderVault,
  env: NodeJS.ProcessEnv,
): Promise<Omit<VaultClientOptions, 'tokens'>> {
  const given = readVaultEnvironment(env)
  const { tlsServerName, skipVerify, timeoutMs, maxRetries } = given
  const [address = '', ...otherAddresses] = given.address === undefined ? file.addresses : [given.address]
  const certificates = await readCertificates(given)
  return {
    address,
    otherAddresses,
    addressFrom: given.address === undefined ? `the address in ${join(folder, name)}` : 'VAULT_ADDR',
    namespace: given.namespace ?? file.namespace,
    ...certificates,
    caCert: certificates.caCert ?? (file.authority === undefined ? undefined : readIn(folder, file.authority)),
    tlsServerName,
    skipVerify,
    timeoutMs,
    maxRetries,
    ...(!mayBeOwnServer(address) && proxySettings(address, env)),
  }
}

/** Creates a client that logs in with the folder's AppRole credentials. */
export async function serviceClient(folder: string, env: NodeJS.ProcessEnv): Promise<VaultClient> {
  const file = readServiceFile(folder)
  const connection = await folderConnection(folder, SERVICE_FILE, file, env)
  // The files are read again at each login, so replacing the secret ID does not require a restart.
  const tokens = appRoleToken({
    mount: 'approle',
    now: Date.now,
    refusalFolder: refusalFolderOf(env),
    get roleId() {
      return sensitive(readIn(folder, 'role_id'))
    },
    get secretId() {
      return sensitive(readIn(folder, 'secret_id'))
    },
  })
  return new VaultClient({ ...connection, tokens: afterCheck(() => assertIssuingVault(folder, connection), tokens) })
}

/**
 * Throws if VAULT_ADDR points to a different Vault than the one that issued the folder's credentials. The check
 * compares cluster IDs.
 *
 * A folder from an older release has Vault's addresses but no cluster ID, so the expected ID is requested from those
 * addresses. If none of them responds, the check is skipped. This lets a container keep working after a Plenum upgrade,
 * even if it can reach Vault only through VAULT_ADDR.
 */
async function assertIssuingVault(folder: string, connection: Omit<VaultClientOptions, 'tokens'>): Promise<void> {
  const { addresses, clusterId } = readServiceFile(folder)
  if (connection.addressFrom !== 'VAULT_ADDR' || addresses.includes(connection.address)) return
  const known = clusterId === undefined ? await clusterIdsAt(addresses, connection) : [clusterId]
  if (known.length === 0 || known.includes((await readClusterId(connection)) ?? '')) return
  const message = `cannot confirm that the Vault at VAULT_ADDR issued the credentials in ${folder}: it is a different Vault, or sys/seal-status is blocked; unset or correct VAULT_ADDR`
  throw new VaultUsageError('vault-setting', 'VAULT_ADDR', message)
}

/** Returns the trimmed contents of a file in the folder. @throws {VaultUsageError} */
export function readIn(folder: string, name: string): string {
  try {
    return decodeText({ bytes: readBytes(join(folder, name)), shown: name }).trim()
  } catch (cause) {
    if (cause instanceof NotTextError) throw unusable(folder, name, 'is not valid UTF-8', cause)
    throw unusable(folder, name, 'is missing or not readable by the current user', cause)
  }
}

function unusable(folder: string, name: string, why: string, cause?: unknown): VaultUsageError {
  const path = join(folder, name)
  return new VaultUsageError(
    'vault-setting',
    path,
    `${path} ${why}; run ${plenum('up')} to generate this file for each project`,
    cause,
  )
}
