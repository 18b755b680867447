/** Reads from this machine what `filesOfRole` needs to compute a role's files. */
import { existsSync } from 'node:fs'
import { roleName } from '../../hub/access/access.ts'
import { centralReader, type HubRole, isReader, shortRoleName } from '../../hub/index.ts'
import { readCredentials, WRITER } from '../runtime/credential-files.ts'
import { embeddedEndpoint, type Endpoint, isDeclared } from '../runtime/endpoint.ts'
import { requireCurrentWiring } from '../runtime/old-wiring.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { addressAt, readPort } from '../runtime/embedded/ports.ts'
import { requireCredentials } from '../runtime/role-files.ts'
import { readServerFile } from '../runtime/embedded/server-file.ts'
import { agentTokenOf } from './agent-token.ts'
import { airflowCredentialFiles, type AirflowEndpoint, servesPage, settingsOptions } from './airflow-files.ts'
import { servicesOf } from './managed-files.ts'
import { pluginSettings } from './plugin-files.ts'
import type { Plugin, RoleFolder, RoleLogin } from './role-folder.ts'
import { declaredService } from './service-file.ts'
import { envVarSource } from './env-vars-files.ts'

/**
 * `clusterId` identifies the Vault that issued a service's credentials.
 * @throws {CommandError} if the role uses AppRole and this machine lacks its credentials
 */
export function readRoleFolder(
  hub: OpenHub,
  role: HubRole,
  endpoint: AirflowEndpoint & Partial<Pick<Endpoint, 'storeId'>>,
  clusterId?: string,
): RoleFolder {
  requireCurrentWiring(hub)
  const { purpose } = role
  const files = airflowCredentialFiles(hub, role)
  const isAirflow = isReader(purpose)
  const isCentral = purpose.kind === centralReader(hub.hub).kind
  const hasLogin = isAirflow && role.login === undefined
  return {
    role,
    files,
    environment: hub.environment,
    target: hub.target,
    mount: hub.hub.vault.mount,
    endpoint,
    login: hasLogin ? { role: role.name, ...requireCredentials(hub, role, endpoint.storeId) } : undefined,
    service: purpose.kind === 'project' ? { clusterId, ...declaredService(hub.hub, purpose.project) } : undefined,
    options: isAirflow ? settingsOptions(hub, role, endpoint) : undefined,
    envVars: isAirflow ? envVarSource(hub.hub, purpose) : {},
    settingsFiles: [files.settings, ...(isCentral ? [hub.run.airflowEnv(hub.environment)] : [])],
    plugin: readPlugin(hub, servesPage(hub, role)),
    agentToken: hub.target.agent && agentTokenOf(files),
    hasPod: isAirflow && existsSync(files.pod),
    services: isAirflow ? servicesOf(files) : [],
  }
}

/** `isServer`: whether the plugin is for an Airflow with the pages, rather than for a team's own processes. */
export function readPlugin(hub: OpenHub, isServer: boolean): Plugin {
  const settings = pluginSettings(hub, isServer)
  if (!isServer) return { settings, pageLogin: undefined }
  const login = settings.writer && readLogin(hub, { kind: 'writer' })
  const writing = login && { login, folder: hub.run.credentials(hub.environment, WRITER).mounted }
  return { settings, pageLogin: readLogin(hub, { kind: 'page' }), writing }
}

function readLogin({ hub, run, environment }: OpenHub, purpose: HubRole['purpose']): RoleLogin | undefined {
  const credentials = readCredentials(run.credentials(environment, shortRoleName({ purpose })))
  return credentials && { role: roleName(hub, purpose), ...credentials }
}

/**
 * Returns where clients find Vault. This command's own endpoint may be temporary: a port-forward in VAULT_ADDR, or an
 * in-memory copy of the embedded store.
 */
export function endpointForClients(hub: OpenHub, endpoint: Endpoint): Endpoint {
  const { target, run } = hub
  if (target.kind === 'remote') {
    if (isDeclared(hub, endpoint)) return endpoint
    const { address, airflowAddress, otherAddresses } = target
    return { ...endpoint, address, airflowAddress, connection: { ...endpoint.connection, otherAddresses } }
  }
  if (target.kind === 'service') return endpoint
  const running = endpoint.kind === 'embedded' ? undefined : readServerFile(run)
  const port = readPort(run)
  return {
    ...(running === undefined ? endpoint : embeddedEndpoint(running)),
    ...(port !== undefined && { airflowAddress: addressAt(port) }),
  }
}
