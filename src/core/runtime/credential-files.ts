/**
 * Reads and writes a role's credential files: `role_id` and `secret_id`, with mode 0600 in a folder with mode 0700. The
 * names match those of Vault Agent. Services read the files directly, so each contains only its value.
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
  /** Airflow's settings as environment variables. Only for Airflow's roles. */
  readonly settings: string
  /** The complete backend_kwargs as JSON. Only for Airflow's roles. */
  readonly kwargs: string
  /** The folder that Airflow's containers mount. Exists only with `vault: service` or `containers: true`. */
  readonly mounted: string
  /** The Python files alone, for an Airflow that reads through the agent and must not get the role's login. */
  readonly python: string
  /** The token that the agent requires of its clients. */
  readonly agentToken: string
  /** The clients' copy of that token. */
  readonly clientToken: string
  /** The files of the role's Kubernetes Secret. Written by `plenum airflow config helm` or `patch`. */
  readonly pod: string
  /** The CA certificates for verifying Vault, combined into the single PEM file that Python needs. */
  readonly caFile: string
  /** Airflow's client certificate and key in one PEM file, if Vault requires a client certificate. */
  readonly certificate: string
}

/**
 * The folder that Airflow's containers mount. It is world-readable, because a container may run as any user. Its
 * private parent keeps out the other users of this machine.
 */
export const MOUNTED = {
  /** The path of the folder in every container. */
  target: '/run/plenum',
  /** The folder with the writing login, which only the API server mounts. */
  writer: '/run/plenum-writer',
  kwargs: 'backend_kwargs.json',
  /** Has the name of the environment. */
  environment: 'environment',
  /** An env file that sets `AIRFLOW__SECRETS__BACKEND_KWARGS`, for Airflow versions that need the kwargs inline. */
  envFile: 'backend_kwargs.env',
} as const

/** The short name of the role with which Airflow's API server writes. Its files are never in the checkout. */
export const WRITER = 'airflow-writer'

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
    mounted: join(folder, 'container'),
    python: join(folder, 'python'),
    agentToken: join(folder, 'agent_token'),
    clientToken: join(folder, 'client_token'),
    pod: join(folder, 'pod'),
    caFile: join(folder, 'ca.pem'),
    certificate: join(folder, 'client.pem'),
  }
}

/** Reads a role's credentials. Returns undefined if either file is missing or empty. */
export function readCredentials(files: CredentialFiles): Credentials | undefined {
  if (!existsSync(files.roleId) || !existsSync(files.secretId)) return undefined
  const roleId = readWithinLimit(files.roleId, MAX_RECORD_SIZE).toString().trim()
  const secretId = readWithinLimit(files.secretId, MAX_RECORD_SIZE).toString().trim()
  return roleId === '' || secretId === '' ? undefined : { roleId, secretId: sensitive(secretId) }
}

/**
 * Writes a role's credentials, `secret_id` first. Otherwise a crash could leave a new `role_id` without its
 * `secret_id`, which would look like invalid credentials.
 */
export function writeCredentials(files: CredentialFiles, { roleId, secretId }: Credentials): void {
  makePrivateFolder(files.folder)
  writePrivateFile(files.secretId, secretId.reveal())
  writePrivateFile(files.roleId, roleId)
}

/** The metadata key that marks a secret ID as issued by Plenum. Its value is `plenum`. */
export const ISSUED_BY = 'issued-by'
