/**
 * Reads a service's credential folder. Beside `role_id` and `secret_id` it has `service.json`, which says where Vault is
 * and which secrets to read, because a service's role may not list them. That file holds no secret.
 */
import { join } from 'node:path'
import { sensitive } from '../base/sensitive/index.ts'
import { readBytes, textWithGaps } from '../base/text/index.ts'
import { readCertificates } from './certificates.ts'
import type { VaultClientOptions } from './client-options.ts'
import { VaultClient } from './client.ts'
import { readVaultEnvironment } from './environment.ts'
import { VaultUsageError } from './errors.ts'
import { refusalFolderOf } from './login-guard.ts'
import { afterCheck, appRoleToken } from './token-providers.ts'
import { clusterIdsAt, readClusterId } from './cluster-id.ts'

export const SERVICE_FILE = 'service.json'

/** Where the Vault of a credential folder is. */
export interface FolderVault {
  /** The nodes of one Vault. */
  readonly addresses: readonly string[]
  readonly namespace?: string | undefined
  /** The name of a PEM file in the folder. */
  readonly authority?: string | undefined
}

export interface ServiceFile extends FolderVault {
  readonly format: 1
  /** Of the Vault that issued the credentials. Absent in the folders of older releases. */
  readonly clusterId?: string | undefined
  readonly mount: string
  /** The folder of the secrets, below the mount. */
  readonly path: string
  readonly secrets: readonly string[]
  /** The fields that hold bytes as base64, each as `secret.field`. */
  readonly binary: readonly string[]
  /** The variables that hold an operator's login. */
  readonly withheld: readonly string[]
  /** The files that this one was made from, and their times of change. */
  readonly sources: readonly string[]
  readonly stamp: string
  /** The hub has no other project, so this one need not be named. */
  readonly isOnlyProject?: boolean
}

/** @throws {VaultUsageError} */
export function readServiceFile(folder: string): ServiceFile {
  const text = readIn(folder, SERVICE_FILE)
  let file: Partial<ServiceFile>
  try {
    file = { ...JSON.parse(text) }
  } catch {
    throw unusable(folder, SERVICE_FILE, 'is no JSON')
  }
  if (file.format !== 1) throw unusable(folder, SERVICE_FILE, 'has a format that this version does not know')
  const texts = [file.mount, file.path, file.stamp, file.namespace ?? '', file.authority ?? '', file.clusterId ?? '']
  const lists = [texts, file.addresses, file.secrets, file.binary, file.withheld, file.sources]
  if (!lists.every((list) => Array.isArray(list) && list.every((one) => typeof one === 'string')))
    throw unusable(folder, SERVICE_FILE, 'is damaged')
  return file as ServiceFile
}

/** How to reach the Vault that the file `name` describes. The `VAULT_*` variables count before the folder, except for VAULT_TOKEN. */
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
  }
}

/** A client with the folder's role. */
export async function serviceClient(folder: string, env: NodeJS.ProcessEnv): Promise<VaultClient> {
  const file = readServiceFile(folder)
  const connection = await folderConnection(folder, SERVICE_FILE, file, env)
  // Each login reads the files again, so a replaced secret-id needs no restart.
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
  return new VaultClient({ ...connection, tokens: afterCheck(() => refuseOtherVault(folder, connection), tokens) })
}

/**
 * Refuses a VAULT_ADDR whose server has another cluster ID than the folder's Vault. An older folder whose addresses
 * are unreachable has no ID to compare, and logs in: an upgrade must not stop a container that relies on VAULT_ADDR.
 */
async function refuseOtherVault(folder: string, connection: Omit<VaultClientOptions, 'tokens'>): Promise<void> {
  const { addresses, clusterId } = readServiceFile(folder)
  if (connection.addressFrom !== 'VAULT_ADDR' || addresses.includes(connection.address)) return
  const known = clusterId === undefined ? await clusterIdsAt(addresses, connection) : [clusterId]
  if (known.length === 0 || known.includes((await readClusterId(connection)) ?? '')) return
  const message = `VAULT_ADDR leads to another Vault than the one that issued ${folder}, or hides sys/seal-status; unset or correct it`
  throw new VaultUsageError('vault-setting', 'VAULT_ADDR', message)
}

/** The text of one of the folder's files. @throws {VaultUsageError} */
export function readIn(folder: string, name: string): string {
  try {
    return textWithGaps({ bytes: readBytes(join(folder, name)) }).trim()
  } catch (cause) {
    throw unusable(folder, name, 'is missing, or this user may not read it', cause)
  }
}

function unusable(folder: string, name: string, why: string, cause?: unknown): VaultUsageError {
  const path = join(folder, name)
  return new VaultUsageError('vault-setting', path, `${path} ${why}; \`plenum up\` writes it for each project`, cause)
}
