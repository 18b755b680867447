/** Converts the settings of a shared Vault, as an environment writes them, into its `VaultTarget`. */
import { resolve } from 'node:path'
import { platformLogin, teamLogins } from './access/platform-login.ts'
import type { Reference, VaultAuth, VaultTarget } from './hub.ts'
import { readValue } from './value.ts'
import type { WrittenAuth, WrittenCredential, WrittenVaultTarget } from './written.ts'

export function remoteTarget(environment: string, written: WrittenVaultTarget, folder: string): VaultTarget {
  const pipelines = [
    ...(written.pipeline === undefined ? [] : [{ ...written.pipeline, environment }]),
    ...Object.entries(written.team_pipelines ?? {}).map(([project, one]) => ({ ...one, environment, project })),
  ]
  const inFolder = (path: string | undefined): string | undefined =>
    path === undefined ? undefined : resolve(folder, path)
  return {
    kind: 'remote',
    address: withoutSlash(written.address),
    otherAddresses: (written.other_addresses ?? []).map(withoutSlash),
    airflowAddress: written.airflow_address === undefined ? undefined : withoutSlash(written.airflow_address),
    airflowCredentialsDir: written.airflow_credentials_dir,
    namespace: written.namespace,
    ...(written.prefix !== undefined && { prefix: written.prefix }),
    caCert: inFolder(written.ca_cert),
    clientCert: inFolder(written.client_cert),
    clientKey: inFolder(written.client_key),
    auth: authOf(written.auth, folder),
    ...(written.confined && { confined: true }),
    airflowAuth:
      written.airflow_auth === 'external'
        ? { kind: 'external' }
        : written.airflow_auth && platformLogin(written.airflow_auth),
    teamAuth: written.team_auth && teamLogins(written.team_auth),
    ...(pipelines.length === 0 ? {} : { pipelines }),
  }
}

function withoutSlash(address: string): string {
  return address.replace(/\/+$/, '')
}

/**
 * Converts the `auth` settings. `rules/environments.ts` rejects an empty `auth`, or one with both token and approle.
 */
function authOf(written: WrittenAuth | undefined, folder: string): VaultAuth {
  if (written?.token !== undefined) return { kind: 'token', token: credential(written.token, folder) }
  if (written?.approle === undefined) return { kind: 'ambient' }
  const { mount, role_id: roleId, secret_id: secretId } = written.approle
  return { kind: 'approle', mount, roleId: credential(roleId, folder), secretId: credential(secretId, folder) }
}

function credential(written: WrittenCredential, folder: string): Reference {
  const reading = readValue(written, 'credential', folder)
  return reading.kind === 'reference' ? reading.reference : { kind: 'literal', value: written }
}
