/** The names that a project's committed compose file and Plenum share. */

export const VAULT_SERVICE = 'openbao'

/**
 * The file in `.plenum/compose` that the service extends. If the file is missing, Compose prints only its name, so the
 * name says what to do.
 */
export const COMPOSE_SERVICE_FILE: string = `${VAULT_SERVICE} (run plenum up, or on a server plenum credentials join).yaml`

/** The file in `.plenum/compose`, and the service in it, that Airflow's API server extends. */
export const API_SERVER_BASE = { file: 'api-server (run plenum up).yaml', service: 'api-server' } as const

/** The file in `.plenum` that defines an environment's service. `COMPOSE_SERVICE_FILE` links to it. */
export function serviceFileName(environment: string): string {
  return `${VAULT_SERVICE}.${environment} (run plenum up to create it).yaml`
}

/** The ports inside the container. Only `host` is published, and only on loopback. */
export const SERVICE_PORTS = { containers: 8200, cluster: 8201, host: 8210 } as const

export const SERVICE_ADDRESS: string = `https://${VAULT_SERVICE}:${SERVICE_PORTS.containers}`

/** The static seal rejects even the right key under another ID, so backups depend on this one. */
export const SEAL_KEY_ID = 'plenum'
export { MACHINE_LOGIN } from '../../../hub/local-vault.ts'
