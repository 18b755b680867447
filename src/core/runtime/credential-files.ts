/**
 * Reads and writes one role's credentials as files: `role_id` and `secret_id`, with mode 0600 in a folder with mode
 * 0700. Services read these files directly (the names are those of Vault Agent), so each holds its value and nothing
 * else.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { MAX_RECORD_SIZE, readWithinLimit } from '../../base/text/index.ts'

export interface CredentialFiles {
  readonly folder: string
  readonly roleId: string
  readonly secretId: string
  /** Only for Airflow's roles: its settings, as environment variables. */
  readonly settings: string
  /** Only for Airflow's roles: the whole backend_kwargs as JSON. */
  readonly kwargs: string
  /** The same for an Airflow in a container. Only there if the embedded server listens for containers. */
  readonly containerKwargs: string
  /** Only with `containers: true`: the folder that Airflow's containers mount. */
  readonly mounted: string
  /** Only after `plenum airflow config helm` or `patch`: the files of the role's Kubernetes Secret. */
  readonly pod: string
  /** The authorities that vouch for Vault, in the single PEM file that Python needs. */
  readonly authority: string
  /** Airflow's client certificate with its key in one PEM file, if Vault asks for one. */
  readonly certificate: string
}

export interface Credentials {
  readonly roleId: string
  readonly secretId: Sensitive<string>
}

export function credentialFiles(folder: string): CredentialFiles {
  return {
    folder,
    roleId: join(folder, 'role_id'),
    secretId: join(folder, 'secret_id'),
    settings: join(folder, 'airflow.env'),
    kwargs: join(folder, 'backend_kwargs.json'),
    containerKwargs: join(folder, 'container_kwargs.json'),
    mounted: join(folder, 'container'),
    pod: join(folder, 'pod'),
    authority: join(folder, 'ca.pem'),
    certificate: join(folder, 'client.pem'),
  }
}

/** `undefined` if one of the two files is missing or empty. */
export function readCredentials(files: CredentialFiles): Credentials | undefined {
  if (!existsSync(files.roleId) || !existsSync(files.secretId)) return undefined
  const roleId = readWithinLimit(files.roleId, MAX_RECORD_SIZE).toString().trim()
  const secretId = readWithinLimit(files.secretId, MAX_RECORD_SIZE).toString().trim()
  return roleId === '' || secretId === '' ? undefined : { roleId, secretId: sensitive(secretId) }
}

/**
 * Writes `secret_id` first: a crash in between must not leave a new `role_id` without its `secret_id`, which would look
 * like credentials that do not work.
 */
export function writeCredentials(files: CredentialFiles, { roleId, secretId }: Credentials): void {
  makePrivateFolder(files.folder)
  writePrivateFile(files.secretId, secretId.reveal())
  writePrivateFile(files.roleId, roleId)
}

/** The key in a secret-id's metadata that marks it as issued by Plenum. Its value is `plenum`. */
export const ISSUED_BY = 'issued-by'
